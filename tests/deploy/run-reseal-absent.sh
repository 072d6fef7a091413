#!/bin/bash
# `quadhsm deploy reseal` while a gateway is off, and the commands that follow such a reseal. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

run hosts_make alpha beta gate1
describe alpha:east beta:east gate1:gateway
run sed -i '/^approvals:/d' "$file"
run cluster_deploy

host_off gate1
check_refused "the gateway is passed over, and the new secrets are named" 3 'hand out the new secrets' \
    deploy reseal "${recovery[@]}" --yes
check "no node keeps a key file" prints_no . find "$work/hosts" -name unlock.key
check "the cluster makes keys" key_make later
check_refused "the new secret begins another reseal" 3 'keep the old authority' \
    deploy reseal --recovery "$work/reseal-1/new/recovery.txt" --yes
check "so the master key has changed twice" prints '"reseals": 2' "$quadhsm" cluster status --json

run mv "$work/reseal-2/new" "$work/safe"
run host_on gate1
check "the rest needs no secret" prints 'only continued the last reseal' deploy reseal --yes
check "the gateway has the new authority" cmp "$work/safe/ca.crt" "$(find "$work/hosts/gate1" -name ca.crt)"
check "apply does not say to hand out the first secrets" prints_no 'hand out' deploy apply

run host_wipe alpha beta
check_refused "no restore brings the old master key back" 1 'from before a reseal' \
    deploy restore "$work/reseal-1/old.qhbackup" "${recovery[@]}" --yes
check_refused "a backup with the present one gets as far as the question" 2 'yes' \
    deploy restore "$work/safe/resealed.qhbackup" --recovery "$work/safe/recovery.txt"
finish
