#!/bin/bash
# quadhsm-chaos on five local nodes: every fault is really there while it lasts, and is gone afterwards, also when the
# controller or the agent is killed. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/chaos/lib.sh
. "$(dirname "$0")/lib.sh"
need python3

cluster_apart
check "the file and its hosts are checked" soon prints 'marked as a test cluster: healthy: 5 of 5' "$chaos" check "$plan"
sed "s/^/    /" "$work/printed"

# ---- processes

has_ended() { ! grep -qs '^State:[[:space:]]*[^ZX[:space:]]' "/proc/$1/status"; } # PID
first=$(cat "$work/alpha.pid")
process_start kill "$chaos" fault "$plan" kill alpha --for 3s
check "alpha is killed" soon has_ended "$first"
check "the fault ends well" process_wait kill
check "alpha runs again" soon is_awake alpha
check "the fault is written down" logged kill alpha
check "the cluster is healthy again" soon is_healthy

process_start freeze "$chaos" fault "$plan" freeze beta --for 1h
check "beta is frozen" soon is_frozen beta
process_stop freeze TERM
check "an interrupted fault is undone" is_awake beta
check "and written down" logged freeze beta
run soon is_healthy

process_start freeze "$chaos" fault "$plan" freeze gamma --for 1h
check "gamma is frozen" soon is_frozen gamma
process_stop freeze KILL
check "it goes on when the controller is killed" soon is_awake gamma
run soon is_free gamma

# The command leads a terminal's session, as under "ssh -t", so its end hangs up its process group.
on_terminal() { # COMMAND...
    python3 -c 'import os, subprocess, sys
sys.exit(subprocess.call(["setsid", "--ctty", "--wait", *sys.argv[1:]], stdin=os.openpty()[1]))' "$@"
}
check "a fault continues in the background" on_terminal "$chaos" fault "$plan" freeze gamma --for 1h --background
check "gamma is frozen meanwhile" soon is_frozen gamma
check "the cluster notices it" soon status_says 'can lose 1 more'
check_refused "two more nodes may not be lost" 1 'would take 2 voting nodes.*can lose 1' \
    production_fault kill east
check "undo ends it" prints '1 fault undone' "$chaos" undo "$plan" freeze gamma
check "gamma goes on" is_awake gamma
run soon is_free gamma

process_start orphan "$chaos" fault "$plan" freeze west --for 1h --allow-loss
check "a region is frozen" soon is_frozen delta
run soon grep 'freeze west' "$work/orphan.log"
kill -9 "$(agent_of delta)"
process_wait orphan
check "the fault fails when an agent is killed" test $? = 1
check "the controller undoes that agent's part" is_awake delta
check "and the rest" is_awake gamma
check "and says so" grep 'delta: .*the fault was undone early' "$work/orphan.log"
run soon is_healthy

process_start both "$chaos" fault "$plan" freeze delta --for 1h
check "another fault begins" soon is_frozen delta
kill_both both delta
check "the fault stays when its agent and the controller are killed" is_frozen delta
check "undo ends it without the agent" prints '1 fault undone' "$chaos" undo "$plan"
check "delta goes on" is_awake delta
check "nothing is left to undo" prints '0 faults undone' "$chaos" undo "$plan"
check "the cluster is healthy" soon is_healthy

check "a node is restarted" "$chaos" fault "$plan" restart delta
check "the cluster is healthy after the restart" soon is_healthy
# The status counts a link for some seconds after its last message, also if it has not come back after the restart yet.
kill_west() {
    "$chaos" fault "$plan" kill west --for 1s >"$work/west" 2>&1
    echo $? >"$work/west.status"
    cat "$work/west" && not grep '^refused: .*link from' "$work/west"
}
run soon kill_west
check "a region is lost and comes back" test "$(cat "$work/west.status")" = 0
check "the cluster is healthy with the region" soon is_healthy
# Just after an election the new leader may not have heard from all voters yet.
refuses_all() {
    "$chaos" fault "$plan" power all >"$work/refusal" 2>&1
    [ $? -eq 1 ] && grep 'would take 5 voting nodes' "$work/refusal"
}
check "power is not lost everywhere by accident" soon refuses_all
check "no attempt has cut the power" not logged power all
check "it is if that is allowed" "$chaos" fault "$plan" power all --allow-loss --for 1s
check "the cluster survives that" soon is_healthy

# ---- plans and questions

sed 's/^test: true/test: false/' "$plan" >"$work/real.yaml"
check_refused "another cluster is not touched without a word" 1 'Type its name to go on: refused: nothing was touched' \
    "$chaos" fault "$work/real.yaml" kill alpha
restart_after() { # ANSWER
    "$chaos" fault "$work/real.yaml" restart alpha <<<"$1"
}
check_refused "nor after a wrong word" 1 'Type its name to go on: refused: nothing was touched' restart_after wrong
check "alpha still runs" is_awake alpha
run soon is_healthy
check "its name allows the fault" restart_after test
sed 's/^cluster: test/cluster: other/' "$plan" >"$work/other.yaml"
check_refused "the file of another cluster is refused" 1 'the cluster that answers is test' \
    "$chaos" fault "$work/other.yaml" kill alpha

cat >>"$plan" <<'END'
faults:
  - {fault: kill, target: leader, for: 1s, pause: 1s}
random: {rounds: 3, seed: 7, for: 1s, pause: 1s}
END
check "a plan is done" prints '4 faults, 0 refused, 0 failed' "$chaos" run "$plan"
sed "s/^/    /" "$work/printed"
sed -i 's/for: 1s, pause: 1s}$/for: 1h}/; s/fault: kill, target: leader/fault: freeze, target: delta/' "$plan"
process_start stopped "$chaos" run "$plan"
run soon grep -q '^freeze delta' "$work/stopped.log"
check_refused "a fault that a signal has ended is counted" 130 '^1 faults, 0 refused' process_result stopped TERM
run officer backup secret --out "$work/recovery.txt"
printf '%s\n' 'password_file: so.password' "recovery_file: $work/recovery.txt" >>"$plan"
check "all nodes are lost, and a backup is restored" "$chaos" fault "$plan" restore beta --allow-loss --for 1s
check "the cluster is healthy at the end" soon is_healthy
finish
