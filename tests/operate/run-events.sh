#!/bin/bash
# The log has one line for each event that changes what the cluster can lose, with fields for programs: a node and
# the majority are lost and come back, another node leads, a node is replaced. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

# How often does the log of a node have this event? With a field, it must have that value.
events() { # NODE EVENT [FIELD VALUE]
    grep -E "\"event\": ?\"$2\"" "$work/$1.log" | grep -cE "${3:+\"$3\": ?\"?$4[\",\}]}"
}

is_json() { python3 -c 'import fileinput, json; [json.loads(line) for line in fileinput.input()]' "$@"; } # FILE...

has_more() { # COUNT NODE EVENT [FIELD VALUE]
    [ "$(events "${@:2}")" -gt "$1" ]
}

has() { # COUNT NODE EVENT [FIELD VALUE]
    [ "$(events "${@:2}")" = "$1" ]
}

node_config alpha east hsm 'log_format: json'
node_config beta east hsm 'log_format: json'
node_config omega north witness 'log_format: json'
run cluster_make alpha beta omega
given_leader alpha
check "alpha tells who joined" soon has 1 alpha node-joined peer omega
check "and that it leads" soon has_more 0 alpha leader-changed leader alpha
check "no member was lost until now" has 0 alpha member-lost
check "a start is no loss" has 0 beta quorum-lost
check "events name the node" soon has_more 0 beta leader-changed node beta

run officer node drain beta
run nodes_catch_up alpha beta
node_kill beta
check "a lost member is told" soon has 1 alpha member-lost peer beta
check "with what can still be lost" has 1 alpha member-lost can_lose 0
check "the witness tells it, too" soon has 1 omega member-lost peer beta
node_kill omega
check "the lost majority is told" wait_for 30 has 1 alpha quorum-lost
run node_start omega
run node_start beta
check "and that it is back" soon has 1 alpha quorum-back
check "both members answer again" soon has 1 alpha member-reachable peer beta
run soon has 1 alpha member-reachable peer omega
check "a drained node counts against what can be lost" has 2 alpha member-reachable can_lose 0
check "each was told once" has 2 alpha member-lost
run officer node undrain beta
run node_await_ready beta

given_leader alpha
led=$(events beta leader-changed leader beta)
node_kill alpha
check "another leader is told" soon has_more "$led" beta leader-changed leader beta
run node_restart alpha
disk_lose beta
run officer node replace beta --yes --out "$work/beta.token"
run node_start beta
run node_control join beta --token-file "$work/beta.token"
check "a replaced node is told" soon has 1 alpha node-replaced peer beta
for node in alpha beta omega; do
    node_stop "$node"
done
check "each line of the logs is JSON" is_json "$work"/{alpha,beta,omega}.log
finish
