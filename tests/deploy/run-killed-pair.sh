#!/bin/bash
# A pair with shares loses a node. `quadhsm deploy recover`, `replace` and `restart` are killed at each step.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/kills.sh
. "$(dirname "$0")/kills.sh"

run hosts_make alpha beta
describe alpha:east beta:east
run cluster_deploy

host_off alpha
run soon is_cut_off beta
run survives_kills recover --keep beta --fenced alpha "${shares[@]}"
check "the survivor makes a key" key_make recovered
run signer_start

run host_on alpha
run survives_kills replace alpha --yes
check "the pair is whole" is_whole
run survives_kills restart --yes
check "no node is left down or drained" is_whole
check "the key is there" key show recovered
check "no signature has failed since the recovery" signer_is_content
finish
