#!/bin/bash
# A node behind a narrow link joins, and later returns. It is sent what it lacks, and is not ready before it has that.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"

store() { # COUNT
    "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --threads 1 --count "$1" --data 30000
}
store_size() {
    "$quadhsm" cluster status --json | sed -nE 's/.*"store_bytes": *([0-9]+).*/\1/p'
}
has_snapshot() { # NAME
    compgen -G "$work/$1/raft/snapshot-*.meta"
}
count_from_now() {
    before=$(wan_sent east gamma) resent_before=$(wan_resent east gamma)
}
was_sent() { # BYTES
    [ $(($(wan_sent east gamma) - before)) -ge "$1" ]
}
# The leader has no say in what TCP repeats, which grows whenever the router waits for a processor.
was_sent_at_most() { # BYTES
    local resent=$(($(wan_resent east gamma) - resent_before))
    local sent=$(($(wan_sent east gamma) - before))

    echo "    sent: $sent, of which TCP repeated $resent; allowed without these: $1"
    [ $((sent - resent)) -lt "$1" ]
}
has_joined() {
    [ -s "$work/join.status" ]
}
join_in_background() {
    node_control join gamma --token-file "$work/gamma.token" >"$work/join.out" 2>&1
    echo $? >"$work/join.status"
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm
node_config delta west hsm
run cluster_make alpha
run partition_make apps
run client_make app apps
run wan_client app west
run key generate --type ec:P-256 --label first
run store 340
run soon has_snapshot alpha
run node_join beta
# The leader is not in the configuration of the snapshot that it sends.
given_leader beta
size=$(store_size)

run wan_link east west 40 0 20000
run wan_link east gamma 40 0 2000
run node_start gamma
run officer cluster token --out "$work/gamma.token"
count_from_now
join_in_background &
run wait_for 60 was_sent $((size / 50))
check "a node that joins is not ready" node_is gamma starting
check "the status shows its progress" soon prints 'degraded: .*gamma catching up \([0-9]+ %, about [0-9ms]+ left\)' \
    "$quadhsm" cluster status
check "and so does the command, with the remaining time" \
    soon grep -Eq 'copying the records: [0-9]+ %, about [0-9]+ (s|min) left' "$work/join.out"
run wan_link east gamma 40 0 8000
run wait_for 60 was_sent $((size * 2 / 5))
run wan_cut east gamma
run wait_for 60 grep -q 'lost the connection.*peer=gamma' "$work/beta.log"
run wan_unlink east gamma
check "it continues after its connections are lost" wait_for 90 has_joined
wait $!
check "the command succeeds" prints '^0$' cat "$work/join.status"
check "the node is ready then" soon node_is_ready gamma
check "it got a snapshot" has_snapshot gamma
check "it was sent at most 1.3 times the records" was_sent_at_most $((size * 13 / 10))
cat "$work/check.out"

run soon as_client app key show first
run nodes_catch_up alpha beta gamma
run node_stop gamma
size=$(store_size)
run store 80
run nodes_catch_up alpha beta
size=$(($(store_size) - size))
run wan_link east gamma 40 0 1000
run wan_cut east app
count_from_now
run node_start gamma
run wait_for 60 grep -q 'catching up: .* applied=[1-9]' "$work/gamma.log"
check "a node that returns is not ready while it is far behind" soon node_is gamma starting
check "a client that reaches no other node uses it" as_client app key show first
check "it is still behind then" node_is gamma starting
run wan_cut east gamma
check "without a leader it is ready" wait_for 30 node_is_ready gamma
run wan_unlink east gamma
check "it catches up" wait_for 60 node_has gamma "$(node_revision alpha)"
check "it is ready then" soon node_is_ready gamma
check "it was sent at most 1.3 times what it had missed" was_sent_at_most $((size * 13 / 10))
cat "$work/check.out"

run wan_link east delta 0 0 100
run node_start delta
run officer cluster token --out "$work/delta.token"
given_leader beta
run wan_cut beta delta
disk_stall delta
process_start join "$quadhsm" node join --control "$(socket delta)" --token-file "$work/delta.token"
check "a join on a disk that hangs names the disk" soon grep -qx "waiting for the disk of $work/delta" "$work/join.log"
check "and so does the node's log" soon grep -q "error disk stalled: .* dir=$work/delta;" "$work/delta.log"
disk_mend delta
check "a cut between a node that joins and the leader is named" \
    wait_for 60 prints '^the link between delta and the leader beta is cut' "$quadhsm" cluster status
check "and the node does not count as down" not grep 'start quadhsmd there' "$work/printed"
run wan_unlink beta delta
run soon grep -q 'making a node a voter: node=delta' "$work"/{alpha,beta,gamma}.log
run soon grep -q 'following:' "$work/delta.log"
disk_stall delta
check "the command names a disk that stalls during the copy" \
    wait_for 60 grep -q "has stalled: check the device of $work/delta" "$work/join.log"
disk_mend delta
run officer node remove delta --yes
check "a removal does not wait for a node that is joining" \
    soon grep -q 'a removed node has left the membership' "$work"/{alpha,beta,gamma}.log
finish
