#!/bin/bash
# A cluster is recovered on one node while other nodes still run, and even have a majority. They are named as left
# out and serve no clients, also after a restart, until they are replaced. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

recover() { "$quadhsm" cluster recover --config "$work/$1.yaml" --daemon "$bin/quadhsmd" --yes; }
generation_of() { "$quadhsm" cluster recover --config "$work/$1.yaml" --daemon "$bin/quadhsmd" --show | sed -nE '1s/.*generation ([0-9]+),.*/\1/p'; }
is_left_out() { prints '"left_out": true' node_status "$1"; }

run cluster_pair --witness
run officer partition create old
run officer backup secret --out "$work/recovery"
run nodes_catch_up alpha beta
run soon client_knows beta
run node_stop alpha
run recover alpha
run node_restart alpha
for node in beta omega; do
    check "$node learns that it is left out" soon is_left_out "$node"
done
check "its status says what to do" prints "left out: .*node replace beta" node_control status beta
check "its backup is not confirmed" prints '"confirmed": false' \
    "$quadhsm" backup create "$work/old.qhbackup" --control "$(socket beta)" --json
check "the cluster's status names it" soon prints "beta is left out.*recovered without it: stop that node" "$quadhsm" cluster status
check "and not as joining" not grep -E "joining|not a voter" "$work/printed"
check_refused "so does the check" 1 "beta is left out" "$quadhsm" cluster check
run soon officer partition create new
check "clients get the new state" prints new "$quadhsm" partition list

run node_stop alpha
run node_stop beta
run node_start beta
check "beta remembers it after a restart" is_left_out beta
echo "timeout_ms: 500" | cat "$work/admin/client.yaml" - >"$work/admin/hasty.yaml"
check_refused "and does not serve the old state" 1 "beta: the cluster was recovered without this node" \
    "$quadhsm" partition list --config "$work/admin/hasty.yaml"
run node_restart alpha
run soon officer cluster token --out "$work/again.token"
check_refused "it cannot join with its old directory" 1 "move its data directory away" \
    node_control join beta --token-file "$work/again.token"

run node_stop beta
mv "$work/beta" "$work/beta.old"
run officer node replace beta --yes --out "$work/beta.token"
run node_start beta
check "a new node takes its place" node_control join beta --token-file "$work/beta.token"
run node_stop beta
check "and is only missing when it stops" soon fails_with 2 "beta does not answer" "$quadhsm" cluster check

run node_stop alpha
rm -r "$work/beta"
mv "$work/beta.old" "$work/beta"
check "a node that was left out can still be recovered" recover beta
check "and outranks that recovery" test "$(generation_of beta)" -gt "$(generation_of alpha)"
check "and serves again" node_restart beta

# --- an old majority comes back after it was removed, so nobody dials it
for node in alpha beta omega; do
    node_kill "$node"
    rm -rf "${work:?}/$node" "$work/$node".{key,counters,tls-key}
done
rm -r "$work/admin"
run cluster_pair --witness
run soon client_knows beta
node_kill alpha beta omega
run recover alpha
run node_restart alpha
run soon officer node remove beta --yes
run soon officer node remove omega --yes
run node_stop alpha
run node_start omega
run node_restart beta
run soon prints '"leader": "' node_status beta
run node_start alpha
check "a removed node with a leader ends when it meets the recovered cluster" soon grep -q "was removed from the cluster" "$work/beta.log"

# --- both nodes of a pair are recovered, each without knowing of the other
for node in alpha beta omega; do
    node_kill "$node"
    rm -rf "${work:?}/$node" "$work/$node".{key,counters,tls-key}
done
rm -r "$work/admin"
run cluster_pair
run soon client_knows beta
run node_stop alpha
run node_stop beta
run recover alpha
run recover beta
run node_start alpha
run node_start beta
check "of two recoveries one is left out" soon is_left_out alpha
check "and the other one makes changes" soon officer partition create after
run node_stop alpha
check "the operator can choose the other one instead" recover alpha
run node_restart alpha
check "which leaves the first choice out" soon is_left_out beta
finish
