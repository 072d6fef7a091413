#!/bin/bash
# quadhsm-chaos and what is around the processes of five local nodes: their network, DNS, disks and clocks, and who leads.
# Every fault is measured while it lasts, and is gone afterwards. Needs root, iptables and libfaketime. Ends with
# "N passed, N failed".
set -u
# shellcheck source=tests/chaos/lib.sh
. "$(dirname "$0")/lib.sh"
need iptables mkfs.ext4

small=$work/delta
mkdir "$small"
mount -t tmpfs -o size=400m,mode=700 tmpfs "$small" 2>/dev/null || skip "no file system can be mounted here"
small_end() { umount -l "$small"; }
at_end small_end

disks_make alpha
names_use
cluster_apart
sed -i "s|^test: true|&\npassword_file: $so_password|" "$plan"
run "$chaos" check "$plan"
sed 's/^/    /' "$work/run.out"

round_trip() { # NODE, in milliseconds
    "$quadhsm" cluster status --json | python3 -c 'import json, sys
print(next(int(node["round_trip_ms"] or 0) for node in json.load(sys.stdin)["nodes"] if node["node"] == sys.argv[1]))' "$1"
}
is_far() { [ "$(round_trip "$1")" -ge "$2" ]; }
is_near() { [ "$(round_trip "$1")" -lt 50 ]; }
drops() { # NODE in|out|old: has a rule of this chain dropped packets?
    in_network "$1" iptables -t mangle -nvL >"$work/rules" || return 2
    awk -v chain="-$2 " '
        /^Chain/ { here = index($0, "QHC") && index($0, chain) }
        here && $3 == "DROP" && $1 > 0 { found = 1 }
        END { exit !found }' "$work/rules"
}

# ---- the network

check "two nodes reach each other" soon connects beta alpha
check "one node is cut off" "$chaos" fault "$plan" cut omega --for 1h --background
check "and another one" "$chaos" fault "$plan" cut beta --for 1h --background
check_refused "a third one is not, even before the cluster notices" 1 'can lose 0' production_fault cut gamma
check "both cuts are healed" prints '2 faults undone' "$chaos" undo "$plan"
check "the cluster is healthy without cuts" soon is_healthy
check "alpha is cut off" "$chaos" fault "$plan" cut alpha --for 1h --background
check "nobody reaches alpha" times_out beta alpha
check "alpha reaches nobody" times_out alpha gamma
check "the others reach each other" soon connects beta gamma
check "the cluster notices it" soon status_says 'alpha (unreachable|not connected)|4 of 5'
check_refused "the same fault is not done twice" 1 'such a fault lasts already' \
    "$chaos" fault "$plan" cut alpha --allow-loss
check "undo heals the cut" "$chaos" undo "$plan"
check "alpha is reached again" soon connects beta alpha
check "no rule is left" has_no_rules alpha
check "the cluster is healthy again" soon is_healthy

process_start cut "$chaos" fault "$plan" cut beta --to west --direction in --for 1h
check "packets from the other region are dropped" soon drops beta in
check "and none that beta sends" not drops beta out
check "its own region reaches beta" soon connects alpha beta
check "the other region does not" times_out gamma beta
process_stop cut KILL
check "the cut ends when the controller is killed" soon has_no_rules beta
check "the cluster is healthy after that" soon is_free beta

process_start delay "$chaos" fault "$plan" delay gamma --by 60ms --clients --for 1h
check "gamma is far away" soon grep 'delay gamma' "$work/delay.log"
check "the status shows the round trip" soon is_far gamma 120
check "other nodes are near" soon is_near alpha
kill_both delay gamma
check "without its agent nothing is delayed" soon is_near gamma
check "undo removes the rules" "$chaos" undo "$plan"
check "no rule is left at gamma" has_no_rules gamma
run soon is_healthy

process_start loss "$chaos" fault "$plan" loss delta --by 30% --for 1h
check "packets are lost" soon drops delta out
process_stop loss TERM
check "no rule is left at delta" has_no_rules delta
check "the cluster is healthy without losses" soon is_healthy

process_start fade "$chaos" fault "$plan" fade delta --by 1% --for 7s
check "a line that has faded is cut" soon times_out delta beta
check "the fault ends by itself" process_wait fade
check "and leaves no rule" has_no_rules delta
run soon is_healthy

check "one link is cut" prints '^cut-link beta to gamma' "$chaos" fault "$plan" cut-link beta --to gamma --for 1h --background
check "its nodes do not reach each other" times_out gamma beta
check "beta reaches the rest of that region" soon connects beta delta
check "and gamma the rest of beta's region" soon connects gamma alpha
check_refused "the link costs the cluster a node" 1 'kill of west would take' production_fault kill west
check "a limit is added" "$chaos" fault "$plan" bandwidth beta --by 100Mbit --for 1h --background
check "it does not let the link's packets through" times_out gamma beta
check "undo heals the link" "$chaos" undo "$plan"
check "the link is written down" soon grep '"fault":"cut-link","target":"beta","to":"gamma"}$' "$faults"
check_refused "a region is no end of a link" 1 'two different nodes' "$chaos" fault "$plan" cut-link west
check "the cluster is healthy with the link" soon is_healthy

# An echo server on gamma's host has the port of the cluster's clients, and port 22.
in_network gamma ip address add "$net.103" dev wire
run ip route add "$net.103" dev to-gamma
process_start echo nsenter --net="/proc/${process_pid[net-gamma]}/ns/net" "$(command -v python3)" \
    "$top_srcdir/tests/chaos/echo.py" "$net.103" 7600 22
run process_soon echo grep ready "$work/echo.log"
echoes() { # DESCRIPTOR SECONDS
    echo word >&"$1" && read -r -t "$2" -u "$1"
}
is_silent() { # DESCRIPTOR: the time runs out, and the connection is not reset
    echoes "$1" 0.5
    [ $? -gt 128 ]
}
echo_takes() { # BYTES MS: at least
    local line begin=${EPOCHREALTIME/./}

    exec {line}<>"/dev/tcp/$net.103/7600" && head -c "$1" /dev/zero >&"$line" &&
        [ "$(timeout 60 head -c "$1" <&"$line" | wc -c)" = "$1" ] && [ $((${EPOCHREALTIME/./} - begin)) -ge $(($2 * 1000)) ]
}

exec {old}<>"/dev/tcp/$net.103/7600" {login}<>"/dev/tcp/$net.103/22"
run echoes "$old" 60
check "a firewall forgets its connections" "$chaos" fault "$plan" forget gamma --clients --for 1h --background
check "an old connection is silent" is_silent "$old"
exec {new}<>"/dev/tcp/$net.103/7600"
check "a new connection works" echoes "$new" 60
check "a connection to another port goes on" echoes "$login" 60
check "undo ends that" "$chaos" undo "$plan"
check "the old connection goes on" echoes "$old" 60
check "no rule is left of the old connections" has_no_rules gamma
check "the cluster is healthy with its connections" soon is_healthy
process_start forget "$chaos" fault "$plan" forget gamma --for 1h
check "connections between nodes are forgotten" soon drops gamma old
check "a node can connect again" soon connects alpha gamma
process_stop forget KILL
check "that ends when the controller is killed" soon has_no_rules gamma
run soon is_free gamma

check "a line is narrow" "$chaos" fault "$plan" bandwidth gamma --by 800kbit --clients --for 1h --background
check "100 kB arrive, and take a second" echo_takes 100000 1000
kill -9 "$(agent_of gamma)"
check "the limit ends when its agent is killed" soon has_no_rules gamma
check "the cluster is healthy with the whole line" soon is_healthy

# ---- DNS

looks_up() { # NODE SECONDS STATUS [USER]: 0 is an answer, 2 a failure, 124 no answer in that time
    in_network "$1" setpriv --reuid "${4:-0}" timeout "$2" getent ahostsv4 dns.test
    [ $? -eq "$3" ]
}
chmod 644 "$work/resolv.conf"
check "DNS hangs in a region" "$chaos" fault "$plan" dns-hang east --for 1h --background
check "a query of the node's user gets no answer" looks_up alpha 1 124
check "another user of that host gets one" looks_up alpha 60 0 65534
check "so does another node" looks_up gamma 60 0
check_refused "DNS has one fault at a time" 1 'such a fault lasts already' "$chaos" fault "$plan" dns-fail alpha
# Once the nodes notice that their lookups hang, the cluster is degraded and no longer healthy.
has_all_voters() { status_says '5 of 5 voters.*can lose 2 more'; }
run soon has_all_voters
check "the cluster can still lose two nodes" production_fault cut west --to alpha --clients --for 1s
run soon has_all_voters
check "a node without DNS can be cut off" "$chaos" fault "$plan" cut alpha --allow-loss --for 1s
check "undo brings DNS back" prints '2 faults undone' "$chaos" undo "$plan"
check "the query is answered again" looks_up alpha 60 0

process_start dns-fail "$chaos" fault "$plan" dns-fail beta --for 1h
check "DNS fails" soon grep 'dns-fail beta' "$work/dns-fail.log"
# The resolver would wait for longer than this if nothing refused its query.
RES_OPTIONS=timeout:30 check "a query fails without waiting" looks_up beta 25 2
RES_OPTIONS=use-vc check "also over TCP" looks_up beta 25 2
check "another user's query does not fail" looks_up beta 60 0 65534
kill_both dns-fail beta
check "undo needs neither the controller nor the agent" prints '1 fault undone' "$chaos" undo "$plan"
check "no rule of DNS is left" has_no_rules beta
check "a user that other programs of the host have keeps its DNS" prints "no dns-hang: process [0-9]+ has the node's user" \
    in_network beta "$chaos" check "$plan"
check "the cluster is healthy with DNS" soon is_healthy

# ---- the disk

free_blocks() { stat -f -c %f "$small"; }
is_full() { [ "$(free_blocks)" -lt 10 ]; }
delta_before=$(cat "$work/delta.pid")
check "a disk is filled" "$chaos" fault "$plan" full-disk delta --for 1h --background
check "it has no space" is_full
check "the status names it" soon status_says 'delta has (a full|an almost full) disk'
check "undo empties it" "$chaos" undo "$plan"
check "it has space again" not is_full
check "delta runs" soon is_awake delta
check "in the same process" test "$(cat "$work/delta.pid")" = "$delta_before"
check_refused "the system's own disk is not filled by accident" 1 'root-disk' "$chaos" fault "$plan" full-disk beta
check "the cluster is healthy with the disk" soon is_healthy

group_of() { # NODE: the control group of its fault
    local name

    name=$(grep -o 'quadhsm-chaos-.*' "/proc/$(cat "$work/$1.pid")/cgroup") &&
        find /sys/fs/cgroup /sys/fs/cgroup/blkio -maxdepth 1 -name "$name" 2>/dev/null | grep .
}
slowed() { # Does the kernel limit the operations of alpha?
    local group

    group=$(group_of alpha) && grep -qs '10$' "$group/blkio.throttle.write_iops_device" "$group/io.max"
}
# Followed by GROUP FILE COUNT: writes that the kernel counts as those of the node in GROUP.
# shellcheck disable=SC2016 # the inner shell expands it
write_as_alpha=(sh -c 'echo $$ >"$1/cgroup.procs" && exec dd if=/dev/zero of="$2" bs=4k count="$3" oflag=direct' -)
writes_are_slow() { # Ten are allowed in a second.
    local begin=${EPOCHREALTIME/./}

    "${write_as_alpha[@]}" "$(group_of alpha)" "$work/alpha/probe" 6 && rm "$work/alpha/probe" &&
        [ $((${EPOCHREALTIME/./} - begin)) -ge 400000 ]
}
waits_for_disk() { grep '^State:.D' "/proc/${process_pid[$1]}/status"; } # NAME
if [ ${#disks[@]} = 0 ] || "$chaos" check "$plan" | sed -n '/ alpha /,/ beta /p' | grep -q 'no slow-disk'; then
    skip_part "the faults of slow disks" "there is no loop device that a control group can limit"
else
    check "a disk is slow" "$chaos" fault "$plan" slow-disk alpha --by 100ms --for 1h --background
    check "the kernel limits its operations" slowed
    check "they take longer" writes_are_slow
    check "undo makes it fast" "$chaos" undo "$plan"
    check "there is no limit any more" not slowed

    run soon is_healthy
    run "$chaos" fault "$plan" transfer beta
    process_start hung "$chaos" fault "$plan" hung-disk alpha --for 1h
    check "a disk hangs" soon grep 'hung-disk alpha' "$work/hung.log"
    process_start write "${write_as_alpha[@]}" "$(group_of alpha)" "$work/alpha/probe" 1
    check "the writes of other programs finish" dd if=/dev/zero of="$work/alpha/other" bs=4k count=1 oflag=direct
    check_refused "the node counts as lost" 1 'kill of west would take' production_fault kill west
    check_refused "a disk has one limit at a time" 1 'such a fault lasts already' "$chaos" fault "$plan" slow-disk alpha
    run officer partition create stalled
    check "the status names the disk" soon status_says 'alpha has (a stalled disk|stalled)'
    check "a write of the node does not finish" soon waits_for_disk write
    kill -9 "$(agent_of alpha)"
    check "it finishes when the agent is killed" process_wait write
    process_wait hung
    check "the node has left the control group" not grep quadhsm-chaos "/proc/$(cat "$work/alpha.pid")/cgroup"
    rm "$work/alpha/probe" "$work/alpha/other"
    check "the cluster is healthy with all disks" soon is_healthy
fi
# What `check` says about hung-disk if delta has its data in this folder.
hung_disk_at() { # FOLDER
    sed "s|^data: .*|data: $1|" "$work/delta.yaml" >"$work/moved.yaml"
    sed 's/config: delta.yaml/config: moved.yaml/' "$plan" >"$work/moved-plan.yaml"
    "$chaos" check "$work/moved-plan.yaml" | sed -n '/ delta /,/ omega /p'
}
run mkdir -p "$small/nested/data"
check "a file system with other files never hangs" prints "no hung-disk: .* other files in $small," hung_disk_at "$small/nested/data"
run rm -r "$small/nested"
check_refused "a disk that the system uses never hangs" 1 'a file system of its own' "$chaos" fault "$plan" hung-disk beta
check_refused "nor does a file system in memory" 1 'no block device' "$chaos" fault "$plan" hung-disk delta

# ---- the clock and the leader

check "a clock is wrong" "$chaos" fault "$plan" clock beta --by 2h --for 1h --background
check "the cluster tells how much" soon status_says 'beta is (7200|7199|7201) s ahead'
check "undo sets it right" "$chaos" undo "$plan"
check "the cluster is healthy with the right clock" soon is_healthy
check "and tells of no clock" soon prints_no ahead "$quadhsm" cluster status

check "beta is made to lead" "$chaos" fault "$plan" transfer beta
check "it leads" soon node_leads beta
check "another node is made to lead" "$chaos" fault "$plan" transfer leader
check "beta leads no more" soon prints '"leading": *false' node_status beta
check "it is written down" logged transfer beta

# ---- a new node

run sed -i 's/^role: hsm/role: replica/' "$work/gamma.yaml" # as if a repair had given it its vote
check "gamma loses its data, and a new gamma takes its place" prints '^replace gamma \.\.\. ' "$chaos" fault "$plan" replace gamma
check "the cluster is healthy with the new node" soon is_healthy
check "the old data is gone" not test -e "$work/gamma.before-chaos"
sed '/^password_file/d' "$plan" >"$work/without.yaml"
check_refused "without the officer no node is replaced" 1 'write password_file' \
    "$chaos" fault "$work/without.yaml" replace beta
check "beta has its old data again" soon is_healthy
check_refused "one node is replaced at a time" 1 'one node at a time' "$chaos" fault "$plan" replace east
check_refused "no recovery loses changes by accident" 1 'give --allow-loss' "$chaos" fault "$plan" recover beta
check_refused "a witness is no survivor" 1 'witness has no keys' "$chaos" fault "$plan" recover omega --allow-loss
check_refused "a restore needs its secret" 1 'write recovery_file' "$chaos" fault "$plan" restore beta --allow-loss
finish
