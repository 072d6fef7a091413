#!/bin/bash
# A node of a pair with a witness loses its disk, and the same machine takes its place. Then the witness's host
# dies, and another machine with another address does. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

replace() { # NAME
    rm -f "$work/$1.token"
    officer node replace "$1" --yes --out "$work/$1.token"
}

run cluster_pair --witness
run app_prepare
run nodes_catch_up alpha beta
app_start

check_refused "a running node is not replaced" 1 "stop it first" replace beta
check_refused "and a program is told the reason" 1 '"node_running"' officer node replace beta --yes --json
disk_lose beta
app_tell "the disk of beta is lost"
check "beta is replaced" replace beta
cat "$work/check.out"
check_refused "one data node gets no second witness" 1 "first remove a witness" officer_alone cluster token --witness
run node_start beta
node_config gamma east hsm
run node_start gamma
check_refused "the token is for no other name" 1 "is for another node" \
    node_control join gamma --token-file "$work/beta.token"
node_stop gamma
check "a new beta joins" node_control join beta --token-file "$work/beta.token"
check "all three vote" soon voters 3
check "the new beta is ready" soon node_is_ready beta
app_tell "a new beta joins"

node_kill omega
mv "$work/omega" "$work/omega.old"
check "the witness is replaced" replace omega
run node_move omega 103
run node_start omega
check "a witness joins on another host" node_control join omega --token-file "$work/omega.token"
check "all three vote again" soon voters 3
app_tell "the witness has another host"

cp "$work/omega.yaml" "$work/returned.yaml"
sed -i -E "s/(listen: .*)\.[0-9]+:/\1.104:/; s|^data: .*|data: $work/omega.old|" "$work/returned.yaml"
process_start returned "$bin/quadhsmd" --config "$work/returned.yaml"
check "the old witness is told that it was removed" soon grep -q "was removed from the cluster" "$work/returned.log"
process_wait returned
check "and ends with a status that systemd does not restart" test $? = 70
check "all three still vote" soon voters 3
app_tell "the old witness comes back"

node_kill alpha
check "changes are made without the old nodes" soon key generate --type ec:P-256 --label second
app_tell "the last old node dies"
app_finish
finish
