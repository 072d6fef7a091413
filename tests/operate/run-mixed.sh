#!/bin/bash
# A cluster during an upgrade: the leader runs the release, which does not know how to remove nodes. The
# command either succeeds or says what to do, and the removal is complete once this build leads.
# Ends with "N passed, N failed".
#
# Not on production.sh: a node runs the first release, which knows no named officers, approvals or shares.
set -u
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
released_find || skip "$released"

remove_gamma() { officer node remove gamma --yes; }
gamma_is_gone() { prints '"beta"' "$quadhsm" cluster nodes --json && ! grep -q '"gamma"' "$work/printed"; }

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm
node_daemon[alpha]=$released/quadhsmd
node_command[alpha]=$released/quadhsm
run cluster_make alpha beta gamma
run app_prepare
app_start
given_leader alpha
check "the release leads" soon is_leader alpha

run nodes_catch_up alpha beta gamma
node_kill gamma
app_tell "gamma dies"
if remove_gamma >"$work/removed.out" 2>&1; then
    check "gamma has left" soon gamma_is_gone
else
    cat "$work/removed.out"
    check "the command says what to do" grep -q "older build" "$work/removed.out"
fi
check "changes are made meanwhile" key generate --type ec:P-256 --label second
app_tell "the release leads"

node_stop alpha
unset "node_daemon[alpha]" "node_command[alpha]"
run node_start alpha
check "the upgraded cluster leads again" soon key generate --type ec:P-256 --label third
gamma_is_gone || remove_gamma >"$work/remove.log" 2>&1 # the new leader may be faster
check "gamma is removed" soon gamma_is_gone
check "both voters are left" soon voters 2
app_tell "all nodes are upgraded"
app_finish
finish
