#!/bin/bash
# A node of a quad dies for ever and is removed. A new node gets its name while another one is down. The
# removed node comes back and is told what to do. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

run cluster_quad
run app_prepare
run nodes_catch_up alpha beta gamma delta
app_start

node_kill delta
app_tell "delta dies"
check_refused "an unknown node cannot be removed" 1 "node list" officer node remove omega --yes
check "delta is removed" officer node remove delta --yes
cat "$work/check.out"
check "three voters are left" soon voters 3
app_tell "delta is removed"

node_kill gamma
mv "$work/delta" "$work/delta.old"
check "a new delta joins while gamma is down" node_join delta
check "it is ready" soon node_is_ready delta
app_tell "a new delta joins while gamma is down"
run node_restart gamma
check "the quad is whole again" soon voters 4

node_stop delta
mv "$work/delta" "$work/delta.new"
mv "$work/delta.old" "$work/delta"
node_start delta
check "the removed node is told what to do" soon grep -q "was removed from the cluster" "$work/delta.log"
app_tell "the removed node comes back"

find_leader() { leading=$(leader) && [ -n "$leading" ]; }
run soon find_leader
check "the leader can be removed" officer node remove "$leading" --yes
app_tell "the leader is removed"
app_finish
finish
