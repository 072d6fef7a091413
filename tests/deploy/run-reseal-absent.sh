#!/bin/bash
# `quadhsm deploy reseal` while a gateway is off, and the commands that follow such a reseal. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

run hosts_make alpha beta gate1
describe alpha:east beta:east gate1:gateway
run sed -i '/^approvals:/d' "$file"
run cluster_deploy

check_refused "two reseals never run at once" 1 'another reseal' flock "$work" "$quadhsm" deploy reseal "$file"

run "$quadhsm" backup create "$work/early.qhbackup"
run "$quadhsm" user add dora --role so --key "$work/gateway.crt" "${login[@]}"
run "$quadhsm" backup secret --replace --out "$work/second.txt" "${login[@]}"
check_refused "an earlier backup opens with its own secret, and must know the officer" 1 'present key of dora' \
    "$quadhsm" deploy reseal "$file" --backup "$work/early.qhbackup" "${recovery[@]}" --user dora --user-key "$work/gateway.key"
recovery=(--recovery "$work/second.txt")

host_off gate1
check_refused "the gateway is passed over, and the new secrets are named" 3 'hand out the new secrets' \
    deploy reseal "${recovery[@]}" --yes
check "no node keeps a key file" prints_no . find "$work/hosts" -name unlock.key
check "the cluster makes keys" key_make later
check_refused "the new secret begins another reseal" 3 'keep the old authority' \
    deploy reseal --recovery "$work/reseal-1/new/recovery.txt" --yes
check "so the master key has changed twice" prints '"reseals": 2' "$quadhsm" cluster status --json

echo 'a password of my own' >"$work/own"
run "$quadhsm" role passwd --role so --yes --password-file "$work/reseal-2/new/so-password" --new-password-file "$work/own"
check_refused "a changed password counts" 3 'keep the old authority' "$quadhsm" deploy reseal "$file" --continue --yes \
    --password-file "$work/own"

run mv "$work/reseal-2/new" "$work/safe"
run host_on gate1
check_refused "without a secret, the command does not guess which reseal is meant" 2 secret deploy reseal --yes
check "the rest needs no secret" prints 'only continued the last reseal' deploy reseal --continue --yes
check_refused "a repetition drops no option" 1 'without some of these' deploy reseal --continue --backup "$work/early.qhbackup"
check "the gateway has the new authority" cmp "$work/safe/ca.crt" "$(find "$work/hosts/gate1" -name ca.crt)"
check "apply does not say to hand out the first secrets" prints_no 'hand out' deploy apply

run host_wipe alpha beta
check_refused "no restore brings the old master key back" 1 'from before a reseal' \
    deploy restore "$work/reseal-1/old.qhbackup" "${recovery[@]}" --yes
check_refused "a backup with the present one gets as far as the question" 2 'yes' \
    deploy restore "$work/safe/resealed.qhbackup" --recovery "$work/safe/recovery.txt"
finish
