#!/bin/bash
# `quadhsm deploy recover`, `replace` and `restart` are killed at each step on a plain quad, while a program signs.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/kills.sh
. "$(dirname "$0")/kills.sh"

run hosts_make alpha beta gamma delta gate1
describe alpha:east beta:east gamma:west delta:west gate1:gateway
run cluster_deploy
run shop_prepare
run signer_start

host_off gamma delta gate1
run soon is_cut_off alpha
run soon is_cut_off beta
run survives_kills recover --keep east --fenced gamma,delta "${shares[@]}"
check "both survivors vote" voters 2
check "a key can be made" key_make recovered
check "no signature has failed in the recovery" signer_is_content

run host_on gamma
run host_wipe delta gate1
run survives_kills replace gamma delta gate1 --yes "${consent[@]}"
check "the quad is whole" soon is_whole
check "the old data is kept" remote gamma '[ "$(find /var/lib -name identity | wc -l)" -ge 2 ]'
check "the gateway has its user back" programs_work

declare -A stops=()
for name in "${nodes[@]}"; do
    stops[$name]=$(node_stops "$name")
done
run survives_kills restart --yes
for name in "${nodes[@]}"; do
    check "$name has restarted" test "$(node_stops "$name")" -gt "${stops[$name]}"
done
check "no node is left down or drained" is_whole
check "no signature has failed" signer_is_content
finish
