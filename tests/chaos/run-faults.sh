#!/bin/bash
# quadhsm-chaos and what is around the processes of five local nodes: their network, disks and clocks, and who leads.
# Every fault is measured while it lasts, and is gone afterwards. Needs root, iptables and libfaketime. Ends with
# "N passed, N failed".
set -u
# shellcheck source=tests/chaos/lib.sh
. "$(dirname "$0")/lib.sh"
need iptables

small=$work/delta
mkdir "$small"
mount -t tmpfs -o size=400m,mode=700 tmpfs "$small" 2>/dev/null || skip "no file system can be mounted here"
small_end() { umount -l "$small"; }
at_end small_end

cluster_apart
sed -i "s|^test: true|&\npassword_file: $so_password|" "$plan"
run "$chaos" check "$plan"
sed 's/^/    /' "$work/run.out"
run soon is_healthy

connects() { # FROM NODE: to its peer port
    in_network "$1" timeout 1 bash -c "exec 3<>/dev/tcp/$net.${node_number[$2]}/7601"
}
round_trip() { # NODE, in milliseconds
    "$quadhsm" cluster status --json | python3 -c 'import json, sys
print(next(int(node["round_trip_ms"] or 0) for node in json.load(sys.stdin)["nodes"] if node["node"] == sys.argv[1]))' "$1"
}
is_far() { [ "$(round_trip "$1")" -ge "$2" ]; }
is_near() { [ "$(round_trip "$1")" -lt 50 ]; }
has_no_rules() { ! in_network "$1" iptables -t mangle -S | grep -q QHC; }
drops() { # NODE in|out: has a rule dropped packets of this direction?
    in_network "$1" iptables -t mangle -nvL | awk -v chain="-$2 " '
        /^Chain/ { here = index($0, "QHC") && index($0, chain) }
        here && $3 == "DROP" && $1 > 0 { found = 1 }
        END { exit !found }'
}
leads() { "$quadhsm" cluster status --json | grep -A12 "\"node\": \"$1\"" | grep -q '"leader": true'; }

# ---- the network

check "two nodes reach each other" connects beta alpha
check "one node is cut off" "$chaos" fault "$plan" cut omega --for 1h --background
check "and another one" "$chaos" fault "$plan" cut beta --for 1h --background
check_refused "a third one is not, even before the cluster notices" 1 'can lose 0' "$chaos" fault "$plan" cut gamma
check "both cuts are healed" prints '2 faults undone' "$chaos" undo "$plan"
check "the cluster is healthy without cuts" soon is_healthy
check "alpha is cut off" "$chaos" fault "$plan" cut alpha --for 1h --background
check_not "nobody reaches alpha" connects beta alpha
check_not "alpha reaches nobody" connects alpha gamma
check "the others reach each other" connects beta gamma
check "the cluster notices it" soon status_says 'alpha (unreachable|not connected)|4 of 5'
check_refused "the same fault is not done twice" 1 'such a fault lasts already' \
    "$chaos" fault "$plan" cut alpha --allow-loss
check "undo heals the cut" "$chaos" undo "$plan"
check "alpha is reached again" connects beta alpha
check "no rule is left" has_no_rules alpha
check "the cluster is healthy again" soon is_healthy

process_start cut "$chaos" fault "$plan" cut beta --to west --direction in --for 1h
check "packets from the other region are dropped" soon drops beta in
check_not "and none that beta sends" drops beta out
check "its own region reaches beta" connects alpha beta
check_not "the other region does not" connects gamma beta
process_stop cut KILL
check "the cut ends when the controller is killed" soon has_no_rules beta
check "the cluster is healthy after that" soon is_healthy

check "gamma is far away" "$chaos" fault "$plan" delay gamma --by 60ms --clients --for 1h --background
check "the status shows the round trip" soon is_far gamma 120
check "other nodes are near" is_near alpha
# Other scenarios have agents there, too.
agent=$(grep -l "\"config\":\"$work/gamma.yaml\"" /run/quadhsm-chaos/*.json | sed 's|.*/||; s|\..*||')
kill -9 "$agent"
check "without its agent nothing is delayed" soon is_near gamma
check "undo removes the rules" "$chaos" undo "$plan"
check "no rule is left at gamma" has_no_rules gamma

process_start loss "$chaos" fault "$plan" loss delta --by 30% --for 1h
check "packets are lost" soon drops delta out
process_stop loss TERM
check "no rule is left at delta" has_no_rules delta
check "the cluster is healthy without losses" soon is_healthy

# ---- the disk

free_blocks() { stat -f -c %f "$small"; }
is_full() { [ "$(free_blocks)" -lt 10 ]; }
check "a disk is filled" "$chaos" fault "$plan" full-disk delta --for 1h --background
check "it has no space" is_full
check "undo empties it" "$chaos" undo "$plan"
check_not "it has space again" is_full
check "delta runs" soon is_awake delta
check_refused "the system's own disk is not filled by accident" 1 'root-disk' "$chaos" fault "$plan" full-disk alpha
check "the cluster is healthy with the disk" soon is_healthy

slowed() { # Does the kernel limit the operations of alpha?
    grep -qs 'quadhsm-chaos-' "/proc/$(cat "$work/alpha.pid")/cgroup" &&
        cat /sys/fs/cgroup/blkio/quadhsm-chaos-*/blkio.throttle.write_iops_device \
            /sys/fs/cgroup/quadhsm-chaos-*/io.max 2>/dev/null | grep -q '10$'
}
# Six writes that the kernel counts as those of alpha, ten of which are allowed in a second.
writes_are_slow() {
    local group begin=${EPOCHREALTIME/./}

    group=$(find /sys/fs/cgroup /sys/fs/cgroup/blkio -maxdepth 1 -name 'quadhsm-chaos-*' | head -n 1)
    # shellcheck disable=SC2016 # the inner shell expands it
    sh -c 'echo $$ >"$1/cgroup.procs" && exec dd if=/dev/zero of="$2" bs=4k count=6 oflag=direct' - \
        "$group" "$work/alpha/probe" && rm "$work/alpha/probe" && [ $((${EPOCHREALTIME/./} - begin)) -ge 400000 ]
}
if "$chaos" check "$plan" | sed -n '/ alpha /,/ beta /p' | grep -q 'no slow-disk'; then
    echo "    there is no disk here that could be slow"
else
    check "a disk is slow" "$chaos" fault "$plan" slow-disk alpha --by 100ms --for 1h --background
    check "the kernel limits its operations" slowed
    check "they take longer" writes_are_slow
    check "undo makes it fast" "$chaos" undo "$plan"
    check_not "there is no limit any more" slowed
fi

# ---- the clock and the leader

clock_is() { # PATTERN
    prints "$1" "$quadhsm" cluster status
}
check "a clock is wrong" "$chaos" fault "$plan" clock beta --by 2h --for 1h --background
check "the cluster tells how much" soon clock_is 'beta is (7200|7199|7201) s ahead'
check "undo sets it right" "$chaos" undo "$plan"
check "the cluster is healthy with the right clock" soon is_healthy
check "and tells of no clock" soon not clock_is ahead

check "beta is made to lead" "$chaos" fault "$plan" transfer beta
check "it leads" leads beta
check "another node is made to lead" "$chaos" fault "$plan" transfer leader
check_not "beta leads no more" leads beta
check "it is written down" logged transfer beta

# ---- a new node

check "gamma loses its data, and a new gamma takes its place" "$chaos" fault "$plan" replace gamma
check "the cluster is healthy with the new node" soon is_healthy
check_not "the old data is gone" test -e "$work/gamma.before-chaos"
sed '/^password_file/d' "$plan" >"$work/without.yaml"
check_refused "without the officer no node is replaced" 1 'write password_file' \
    "$chaos" fault "$work/without.yaml" replace beta
check "beta has its old data again" soon is_healthy
check_refused "one node is replaced at a time" 1 'one node at a time' "$chaos" fault "$plan" replace east
finish
