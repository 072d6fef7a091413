#!/bin/bash
# A pair without a witness makes keys while its leader is in maintenance. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/replicas.sh
. "$(dirname "$0")/replicas.sh"

node_config alpha east hsm
node_config beta east hsm
run cluster_make alpha beta
run app_prepare
run nodes_catch_up alpha beta
app_start

check "a plain drain names the option" prints "node drain beta --move-vote" as_officer ben node drain beta
check "and moves no vote" voters 2
run as_officer ben node undrain beta
run node_await_ready beta
given_leader alpha

check_refused "one officer takes no vote" 1 "must approve" as_officer ben node drain alpha --move-vote
check "the leader is drained with a warning" prints "rest on one disk" officer node drain alpha --move-vote
check "the other node is the only voter" voters 1
check "a repetition needs no approval" prints "has no vote.* beta leads" as_officer ben node drain alpha --move-vote
check "a plain drain keeps the mark" prints '"vote_moved": true' as_officer ben node drain alpha --json
run node_stop alpha
check "a key is made while the node is stopped" key generate --type ec:P-256 --label meanwhile
check "the status names the risk" prints "rest on one disk.*undrain alpha" "$quadhsm" cluster status
check_refused "a stopped node gets no vote" 1 "does not answer" officer node undrain alpha
run node_start alpha
run soon node_is alpha drained
run node_settle alpha
check_refused "one officer gives no vote" 1 "must approve" as_officer ben node undrain alpha
check "the end of the drain gives the vote back" prints "has its vote back" officer node undrain alpha
check "both nodes vote" voters 2
check "the node has the new key" soon at alpha sign meanwhile
check "the trail has the drain" prints 'node_drain .*"alpha", move_vote' officer audit list
check "and its end" prints 'node_drain .*undo.*move_vote' officer audit list

run soon officer node drain beta --move-vote
run officer node demote beta --yes
check "a demotion outlasts the drain" prints "as a replica" as_officer ben node undrain beta
run as_officer ben node drain beta --move-vote
check "a replica gains no vote by a drain" prints "as a replica" as_officer ben node undrain beta

run officer node promote beta --yes
run officer node drain beta --move-vote
node_kill beta
check "a node that dies in maintenance is replaced by a voter" prints "role: hsm" \
    officer node replace beta --yes --out "$work/successor.token"
app_tell "votes have moved"
app_finish
finish
