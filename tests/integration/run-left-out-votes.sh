#!/bin/bash
# Outdated nodes help nobody. A stale node keeps the master key to itself, and a node that a recovery has left out gives no
# vote to a returning node, even if it is locked or a witness. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

logs() { grep -E "$2" "$work/$1.log"; } # NODE PATTERN
start_anew() { : >"$work/$1.log" && node_start "$1"; }

run cluster_pair --witness
run officer partition create apps
run officer partition rules apps --max-staleness 1h
run officer cluster unlock-shares --need 2 --of 2 --out "$work/shares"
run officer cluster unlock-policy --members allow
node_config gamma west hsm 'unlock: {method: member}'
node_config delta west hsm
run node_join gamma
run node_join delta
run soon prints 'healthy: 5 of 5' "$quadhsm" cluster status
run nodes_catch_up alpha beta gamma delta

# ---- a cold start, after which no node knows when it has last heard a majority
for node in alpha beta gamma delta omega; do
    node_kill $node
    rm -f "$work/$node/heard"
done
run node_start alpha
run node_start gamma
check "a stale node does not give the master key" soon logs gamma "locked: .*max-staleness"
check "so the other one stays locked" soon node_is gamma locked # It says "starting" until its next tick.
run node_start omega
check "until its vote helps to make a majority" soon node_is_ready gamma

# ---- a recovery
node_kill alpha gamma omega
run "$quadhsm" cluster recover --config "$work/alpha.yaml" --daemon "$bin/quadhsmd" --yes
run node_restart alpha
for node in gamma omega; do
    run node_start $node
    check "$node learns of the recovery without the master key" soon logs $node "this node is left out"
done
run node_stop alpha
for node in gamma omega; do
    node_kill $node
    run node_start $node
done
run start_anew beta
for node in gamma omega; do
    check "$node refuses an old peer after a restart" soon logs beta "refused by a peer: .*generation.* peer=$node"
done
check "which gets no connection" not logs beta "connected to a peer"
check "and does not take their word for it" not logs beta "this node is left out"
run node_start alpha
run soon logs beta "this node is left out"
run node_stop alpha
run start_anew delta
check "an unlocked node tells an old peer that cannot reach the survivor" soon logs delta "this node is left out"
check "without ever connecting" not logs delta "connected to a peer"
finish
