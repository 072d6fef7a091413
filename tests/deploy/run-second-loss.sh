#!/bin/bash
# The recovered node of a quad is lost while the second survivor, whose data is set aside, waits for the officers.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

run hosts_make alpha beta gamma delta
describe alpha:east beta:east gamma:west delta:west
run cluster_deploy
run "$quadhsm" backup create "$work/older.qhbackup"
run key_make late
run nodes_catch_up "${nodes[@]}"

host_off gamma delta
run soon is_cut_off alpha
run soon is_cut_off beta
check_refused "the recovery waits" 1 'must approve' deploy recover --keep east --fenced gamma,delta "${shares[@]}"
first=alpha second=beta
is_leader alpha || first=beta second=alpha

host_off "$first"
check_refused "no older backup is restored" 1 "$second has data that was set aside" \
    deploy restore "$work/older.qhbackup" "${recovery[@]}" --yes
run remote "$second" 'rm -f /var/lib/quadhsm/set-aside-1/left-out*' # as if it had never heard of the recovery
check_refused "a recovery asks first" 2 fenced deploy recover --keep east
check "the old data serves nobody meanwhile" prints '"left_out": true' node_status "$second"
check "the second survivor is recovered" deploy recover --keep east --fenced "$first,gamma,delta" "${shares[@]}"
check "it has the key that the backup lacks" key show late
check "and makes another" key_make later
finish
