#!/bin/bash
# `quadhsm deploy restore` is killed at each step, first on the addresses of the lost hosts, and then on new ones.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/kills.sh
. "$(dirname "$0")/kills.sh"

layout=(alpha:east beta:east gamma:west delta:west gate1:gateway)
restore=(restore "$work/backup" "${recovery[@]}" "${consent[@]}" --yes)
run hosts_make "${layout[@]%:*}"
describe "${layout[@]}"
run cluster_deploy
run shop_prepare
run "$quadhsm" backup create "$work/backup"

run host_wipe "${layout[@]%:*}"
run survives_kills "${restore[@]}"
check "the cluster is as the file says" soon is_whole
check "earlier clients, tokens and ciphertexts work" programs_work
check "no disk has a key that unlocks its node" prints_no . find "$work/hosts" -name unlock.key

former=${address[alpha]}
run hosts_make "${layout[@]%:*}"
describe "${layout[@]}"
run survives_kills "${restore[@]}"
check "the cluster is whole at new addresses" soon is_whole
run sed -i "s/$former:/${address[alpha]}:/" "$work/www/client.yaml"
check "a client needs only a new endpoint" programs_work
finish
