#!/bin/bash
# quadhsm-chaos and the scripts in scripts/chaos/ on a pair, where each fault takes the majority away. Also the faults flap,
# narrow and pause, which are measured while they last, and two full disks. Needs root and iptables. Ends with
# "N passed, N failed".
set -u
# shellcheck source=tests/chaos/lib.sh
. "$(dirname "$0")/lib.sh"
need iptables python3
scripts=$top_srcdir/scripts/chaos
export QH_CHAOS=$chaos
voters=(alpha gamma)
for name in "${voters[@]}"; do
    mkdir "$work/$name"
    mount -t tmpfs -o size=320m,mode=700 tmpfs "$work/$name" 2>/dev/null || skip "no file system can be mounted here"
done
small_end() { umount -l "$work/alpha" "$work/gamma"; }
at_end small_end
cluster_apart

# ---- the scripts

check "a script explains itself" prints '^usage: cut-region .*REGION' "$scripts/cut-region" --help
check_refused "a pair in production keeps its majority" 1 'Only a test cluster' production_fault freeze gamma
cp "$plan" "$work/plan.yml"
check "a script freezes the leader, with options" prints '^freeze .* for 5m' "$scripts/freeze-node" --for 5m "$work/plan.yml" leader
check_refused "the last node is not taken" 1 'No node would be left' "$scripts/kill-node" "$plan" all
check "another role thaws nothing" prints '^0 faults undone' "$scripts/thaw-node" "$plan" follower
check "the same role thaws it" prints '^1 fault undone' "$scripts/thaw-node" "$plan" leader
run soon is_healthy
check "the regions are moved apart" "$scripts/set-delay" "$plan" east west 35
check "and one is also cut off" "$scripts/cut-region" "$plan" west
check "both faults are undone" prints '^2 faults undone' "$chaos" undo "$plan"

# ---- a flapping line

process_start flap "$chaos" fault "$plan" flap gamma --by 1500ms --for 1h
check "a flapping line fails" soon times_out alpha gamma
check "returns" soon connects alpha gamma
check "and fails again" soon times_out alpha gamma
process_stop flap KILL
check "it leaves no rule when the controller is killed" soon has_no_rules gamma

# ---- a paused machine

process_start pause "$chaos" fault "$plan" pause gamma --for 1h
run process_soon pause grep 'pause gamma' "$work/pause.log"
check "a paused node is frozen" soon is_frozen gamma
check "its kernel answers no peer" times_out alpha gamma
check "and no client" times_out alpha gamma 7600
kill_both pause gamma
check "undo needs neither the controller nor the agent" prints '^1 fault undone' "$chaos" undo "$plan"
check "the node goes on" is_awake gamma
check "without rules" has_no_rules gamma
check "the pair is healthy again" soon is_healthy

# ---- full disks

check_refused "a pair in production keeps its space" 1 'Only a test cluster' production_fault full-disk all
process_start full "$chaos" fault "$plan" full-disk all --for 1h
check "both disks are full, and the status says so" soon status_says 'no space for changes|has a full disk'
run "$chaos" fault "$plan" restart gamma --allow-loss
check "a node that restarts names its disk" soon status_says 'gamma has (a full|an almost full) disk'
check "and nobody blames the network" not grep -E 'network|recover' "$work/printed"
process_stop alpha KILL
run "$chaos" undo "$plan"
check "the fault fails, because a node has ended" not process_wait full
check "it names that node" grep '^alpha: the node has ended while its disk was full' "$work/full.log"
check "but not the node that another fault has stopped" not grep '^gamma:' "$work/full.log"
check "the pair is healthy with room" soon is_healthy

run partition_make apps
run client_make signer apps
cp "$plan" "$work/plain.yaml"
cat >>"$plan" <<END
faults:
  - {fault: full-disk, target: all, for: 4s}
workload:
  partition: apps
  max_failed_signatures: 0
  clients:
    - {name: signer, config: signer/client.yaml, pin_file: $pins/co, threads: 2, rate: 20}
END
check "no signature fails while all disks are full, and the pair heals" game_day
mv "$work/plain.yaml" "$plan"

# ---- a narrow path

# An echo server on gamma's host has the port of the cluster's clients.
in_network gamma ip address add "$net.103" dev wire
run ip route add "$net.103" dev to-gamma
process_start echo nsenter --net="/proc/${process_pid[net-gamma]}/ns/net" python3 "$top_srcdir/tests/chaos/echo.py" "$net.103" 7600
run process_soon echo grep ready "$work/echo.log"
echoes() { # SEGMENT_BYTES SECONDS: a packet has 40 bytes more
    python3 -c 'import socket, sys
line = socket.socket()
line.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, int(sys.argv[2]))
line.settimeout(int(sys.argv[3]))
line.connect((sys.argv[1], 7600))
line.sendall(bytes(10000))
try:
    line.makefile("rb").read(10000)
except TimeoutError:
    sys.exit("no echo")' "$net.103" "$@"
}
check "a path is narrow" "$chaos" fault "$plan" narrow gamma --clients --for 1h --background
check "packets of 1,400 bytes pass, also many at a time" echoes 1360 60
check_refused "larger ones do not" 1 'no echo' echoes 1361 1
kill -9 "$(agent_of gamma)"
check "no rule is left when the agent is killed" soon has_no_rules gamma
check "large packets pass again" echoes 1460 60
finish
