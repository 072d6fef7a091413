#!/bin/bash
# What tests/lib/ promises to scenarios, so that they do not fail by chance: settled nodes, searches of files that are in
# use, and preconditions. Ends with "N passed, N failed".
# shellcheck disable=SC2016,SC2317 # the inner shells expand their variables, and check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

at_once() { soon_seconds=0 "$@"; }
has_all() { test "$(node_revision "$1")" -ge "$revision"; } # NODE
is_stopped() { grep '^State:.T' "/proc/${process_pid[$1]}/status"; } # NAME
follows() { prints "\"leader\": \"$2\"" node_status "$1"; } # NODE LEADER

# ---- nodes

run cluster_pair --witness
given_leader beta
check "the leader is the one that was asked for" follows omega beta
check_refused "a node that runs is not missed" 1 'is still connected to alpha' at_once node_await_missed alpha
node_kill alpha
check "one that was killed is" at_once node_await_missed alpha
run partition_make apps
revision=$(node_revision beta)
run node_restart alpha
check "a node that has restarted has the changes that it missed" has_all alpha
check "and knows the leader" follows alpha beta
node_freeze alpha
run node_await_missed alpha
run key generate --type ec:P-256 --label missed
revision=$(node_revision beta)
node_thaw alpha
check "so has one that has thawed" has_all alpha
check "and the leader counts on it" prints ': 3 of 3 voters' "$quadhsm" cluster status
# Settling does not wait for the links between followers.
check "the witness also hears it again" soon prints 'healthy: 3 of 3' "$quadhsm" cluster status
kill -s STOP "${process_pid[beta]}"
process_start waker sh -c 'sleep 0.2 && kill -s CONT "$0"' "${process_pid[beta]}"
check "a short pause of the leader from outside only delays the settling" node_settle alpha
check "a node can be asked for one of several states" node_is alpha 'locked|ready'
node_kill alpha beta omega
check "a node without a majority waits for no leader" node_restart alpha
echo 'no: node' >"$work/broken.yaml"
check_refused "the end of a node ends the wait for it" 1 'the node has ended' node_start broken

# ---- files

mkdir "$work/churn"
echo needle >"$work/churn/0"
process_start churn python3 -c 'import itertools, os, sys
os.chdir(sys.argv[1])
for number in itertools.count():
    os.rename(str(number), str(number + 1))' "$work/churn"
run soon test ! -e "$work/churn/0"
node_freeze alpha
finds_always() {
    local round

    for round in {1..10}; do
        files_have needle "$work/churn" && not files_have straw "$work/churn" || return
    done
}
check "a search finds a file that is renamed all the time" finds_always
check "the program goes on" not is_stopped churn
check "a frozen node stays frozen" is_stopped alpha
process_stop churn
check_refused "a path that is missing does not mean no" 2 'No such file' files_have needle "$work/gone"

# ---- preconditions

steps=0
step() { steps=$((steps + 1)) && false; }
took() { test "$steps" -ge "$1"; } # COUNT
given took 3 -- step
given took 2 -- step
check "a step is taken until the condition holds, and no longer" test "$steps" -eq 3
check_refused "a condition that never holds ends the scenario" 1 '^0 passed, 1 failed$' env -u QH_FAILURE_FOLDER TMPDIR="$work" \
    bash -c '. "$0/tests/lib/scenario.sh"; soon_seconds=0; given false -- true; check late true; finish' "$top_srcdir"
finish
