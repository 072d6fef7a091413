#!/bin/bash
# The leader of a pair with a witness is drained, patched, that is stopped and started, and undrained.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

run cluster_pair --witness
run app_prepare
run nodes_catch_up alpha beta
given_leader alpha
app_start

check "the leader is drained" officer node drain alpha
cat "$work/check.out"
check "beta leads" soon is_leader beta
check "its status says so" soon node_is alpha drained
check "the application uses beta" soon app_at beta
check_refused "the last node that serves is not drained" 1 "no other hsm node.* cut link" officer node drain beta
check_refused "nor does a drained one get the leadership" 1 "node undrain" officer cluster transfer alpha
check "an export has the uses of the drained node" officer audit export "$work/trail"
check "and is whole" prints 'uses of keys at node alpha' \
    "$quadhsm" audit verify "$work/trail" --public-key "$(officer audit key)"
app_tell "alpha is drained"

node_stop alpha
app_tell "alpha is stopped"
run node_start alpha
check "it is still drained after a restart" soon node_is alpha drained
check "and does not lead" soon is_leader beta
app_tell "alpha is back, and drained"

node_kill beta
check "a drained node serves clients if no other can" soon app_at alpha
app_tell "beta dies"
run node_restart beta
check "alpha is drained again" soon node_is alpha drained
app_tell "beta is back"

check "it is undrained" officer node undrain alpha
check "it is ready" soon node_is_ready alpha
check "it can lead" officer cluster transfer alpha
check "it leads" soon is_leader alpha
app_tell "alpha is undrained, and leads"
app_finish
app_kill

# The command runs while the drained node is frozen, so that node gets the request and the key at once.
run officer node drain alpha
run soon node_is alpha drained
run node_freeze alpha
run key generate --type aes:256 --label acknowledged
process_start backup "$quadhsm" backup create "$work/drained.qhbackup" --control "$(socket alpha)"
run soon has_socket "${process_pid[backup]}"
run node_thaw alpha
run process_wait backup
check "a backup at a drained node has each acknowledged key" prints acknowledged \
    "$quadhsm" backup contents "$work/drained.qhbackup" --recovery "$recovery_secret"
run officer node undrain alpha

# A locked node answers its peers, but can neither serve nor lead.
run officer cluster unlock-policy --members deny
run officer node drain alpha
run nodes_catch_up alpha beta
node_kill beta
run node_start beta
run soon node_is beta locked
check "a drained node serves clients while the other one is locked" soon key show key
check "and leads" soon key generate --type ec:P-256 --label meanwhile
check_refused "leadership does not go to the locked one" 1 "locked" officer cluster transfer beta
check "which gets its key from the drained node" soon officer cluster unlock-policy --members allow
check "and is ready" soon node_is_ready beta

# As through one forwarded port, the officer reaches only the drained node.
node_stop beta
sed -i "s|advertise: .*:7600|advertise: $net.99:7600|" "$work/beta.yaml"
run node_start beta
run node_await_ready beta
run soon prints "$net.99:7600" "$quadhsm" node list
run soon node_is alpha drained
rm -f "$work/admin/endpoints.cache"
check "a drained node tells an administrator the status" prints drained "$quadhsm" cluster status
check "and the approvals" "$quadhsm" approval list
check "and unlocks a role" "$quadhsm" role unlock --partition apps --role co --pin-file "$pins/po"
check "and ends its drain" officer node undrain alpha
finish
