#!/bin/bash
# Whoever owns a witness's disk deletes all partitions in its log, and the witness leads with it. The
# nodes with the key do not believe it. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
forge=$bin/tests/torture/qh-forge

stores_proofs() { prints 'format ([2-9]|[1-9][0-9])' "$quadhsm" cluster status; }
key_is_there() { key show "$1"; }
log_says() { grep -E "$2" "$work/$1.log"; } # NODE PATTERN

node_config alpha east hsm
node_config beta west hsm
node_config omega north witness
check "a pair" node_init alpha
check "its second node" node_join beta
check "a witness" node_join omega
check "a partition" partition_make apps
check "a key" key generate --type ec:P-256 --label first
check "the cluster proves its log" wait_for 30 stores_proofs

node_stop beta
check "a key is made without beta" wait_for 30 key generate --type ec:P-256 --label second
node_stop omega
node_kill alpha
check "somebody deletes the partitions on the witness's disk" "$forge" "$work/omega"
node_start omega
check "beta comes back, and the witness is the only other node" node_start beta
check "beta finds the forged entry" wait_for 30 log_says beta 'forged log entries refused.*leader=omega'
check "and says so" prints 'omega sent forged log entries' node_control status beta
check "its keys are there, and work" "$bin/tests/integration/qh-client" --partition apps --pin-file "$pins/cu" \
    --label first --once
check "the other node with the key comes back" node_start alpha
check "and the cluster works" wait_for 30 key generate --type ec:P-256 --label third
check "what was acknowledged before is there" key_is_there second
finish
