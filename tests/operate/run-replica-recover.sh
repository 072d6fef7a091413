#!/bin/bash
# A replica is the survivor of a recovery, while the old cluster still has its majority. Then its backup is restored on a
# machine with "role: replica", and that cluster moves to a later format. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/replicas.sh
. "$(dirname "$0")/replicas.sh"

offline() { "$quadhsm" "${@:2}" --config "$work/$1.yaml" --daemon "$bin/quadhsmd"; } # NODE ARGUMENT...
is_left_out() { grep -q 'this node is left out' "$work/$1.log" && node_is "$1" stale; }
format_is() { prints "format $1\b" "$quadhsm" cluster status; }

upgrade() { # NODE
    node_stop "$1"
    node_daemon[$1]=$bin/tests/integration/quadhsmd-next
    node_restart "$1"
}

run cluster_with_replicas
run officer cluster prefer east
run officer cluster repair --after 1h --yes
run key generate --type aes:256 --label doomed
check "a replica makes a backup, and records it" prints '"recorded": true' \
    "$quadhsm" backup create "$work/backup" --control "$(socket sigma)" --json
run nodes_catch_up alpha beta rho sigma
run soon client_knows sigma

# ---- recovery
run node_stop rho
check "changes do not wait for a replica" key generate --type ec:P-256 --label missed
check "so the command warns" prints "replica.* may lack acknowledged changes" offline rho cluster recover --show
check "a replica is recovered" prints '"replica": true' offline rho cluster recover --yes --json
lines=$(wc -l <"$work/rho.log")
run node_restart rho
check "the voters learn that they are left out" soon eval 'is_left_out alpha && is_left_out beta'
check "so does the other replica, although it has a leader" soon is_left_out sigma
check "the survivor is the only voter" soon voters 1
check "and an hsm node" soon has_role rho hsm
check "the status calls the other replica left out" soon prints "sigma is left out" "$quadhsm" cluster status
check "the log does not say that they join" \
    not grep -E '(making a node a voter|a node joined|a node became a [a-z]+): (node|peer)=(alpha|beta|sigma)' <(tail -n "+$lines" "$work/rho.log")
check "the audit trail says why" soon prints 'cluster_recover .*survivor=rho' officer audit list
check "it signs" sign
check_refused "it lacks the change that it has missed" 1 "not found" key show missed
check "a zeroization names the nodes that are left out" names_only "alpha beta sigma" \
    approved "$quadhsm" zeroize key doomed --partition apps --pin-file "$pins/co" --yes
for node in alpha beta sigma; do
    disk_lose $node
done
run officer node remove alpha --yes
run officer node remove beta --yes
check "the other replica is replaced" officer node replace sigma --yes --out "$work/sigma.token"
run node_start sigma
check "and joins" node_control join sigma --token-file "$work/sigma.token"
check "as a replica" has_role sigma replica
check "it signs" soon at sigma sign
check "it is promoted" officer node promote sigma --yes
run soon voters 2
check "and the survivor is demoted" officer node demote rho --yes
run soon voters 1
run nodes_catch_up rho sigma
check "an export still has the survivor's uses" prints 'uses of keys at node rho: events [0-9]' export_verify
run node_stop rho
check "the status does not call the stopped survivor left out" soon prints "rho does not answer: start" "$quadhsm" cluster status
run node_stop sigma
check "the command knows that a promoted node is no replica" prints '"replica": false' offline sigma cluster recover --show --json

# ---- restore
disk_lose rho
disk_lose sigma
check "the backup is restored on a replica's machine" offline sigma backup restore "$work/backup" --recovery "$recovery_secret" --yes
check "which is no replica any more" prints '"replica": false' offline sigma cluster recover --show --json
run node_start sigma
run node_unlock sigma
check "it signs" soon sign
check "it is an hsm node" has_role sigma hsm
check "the repair is still on" prints '"repair_after_s": 3600' "$quadhsm" cluster status --json
check "and so is the preference for a region" prints east "$quadhsm" cluster prefer
check "a replica joins" node_join rho
run node_await_ready rho

# ---- a later format
next=$(($(format_current) + 1))
run upgrade sigma
run soon prints "node=sigma format=$next" officer audit list
check "a replica holds the format version back" format_is "$(format_current)"
run upgrade rho
check "until it is upgraded" soon format_is "$next, which all nodes read"

node_kill rho
check "a voter zeroizes the cluster, and names the replica that is down" names_only rho officer zeroize cluster --confirm test
finish
