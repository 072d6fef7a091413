#!/bin/bash
# Nodes start with new addresses in their configurations: one of a pair, without which there is no
# majority, and a witness, which has no key to write its record with. Then two nodes move before their names do, a host
# name gets another address, and at last no name resolves. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

node_address() { # NAME ADDRESS: is this what the cluster says?
    "$quadhsm" cluster nodes --json | python3 -c 'import json, sys
sys.exit(not any(node["node"] == sys.argv[1] and node["address"] == sys.argv[2] for node in json.load(sys.stdin)))' "$@"
}

# Until it has learnt a new address, the application depends on the other node.
app_knows() { # HOST
    grep -qaF "$1" "$work"/admin/app.cache*
}

# The node starts at another address, as a pod does, and its name keeps the old one.
node_start_ahead_of_dns() { # NAME NUMBER
    node_number[$1]=$2
    sed -i -E "s/(listen: .*)\.[0-9]+:/\1.$2:/; s/^peer:/&\n  source: $net.$2/" "$work/$1.yaml" &&
        node_start "$1" && sed -i '/^  source: /d' "$work/$1.yaml"
}

run cluster_pair
run app_prepare
run sed -i 's/^cache: .*/cache: app.cache/' "$work/admin/app.yaml"
app_start

node_stop beta
run node_move beta 102 beta-2.test
run node_start beta
check "the pair has both voters again" soon voters 2
check "clients find beta at its new address" soon node_address beta "$(node_host beta):7600"
check "beta says that it moved" soon grep -q "this node has a new address" "$work/beta.log"
check "alpha says it, too" soon grep -q "the address of a node changed: node=beta" "$work/alpha.log"
check "the running application learns the address" soon app_knows "$(node_host beta)"
app_tell "beta moves"

node_config omega north witness
run node_join omega
run soon voters 3
node_stop omega
run node_move omega 103 omega-2.test
run node_start omega
check "the witness is found at its new address" soon node_address omega "$(node_host omega):7601"
check "all three vote" soon voters 3
app_tell "the witness moves"

node_stop alpha
run node_move alpha 101 alpha-2.test
run node_start alpha
check "the first node moves, too" soon node_address alpha "$(node_host alpha):7600"
check "all three vote again" soon voters 3
check "the application learns this address, too" soon app_knows "$(node_host alpha)"
app_tell "alpha moves"
check "changes are made" key generate --type ec:P-256 --label second

if production_has names; then
    node_stop beta
    run node_start_ahead_of_dns beta 122
    check "a node is found while its name has the old address" soon voters 3
    run node_await_ready beta
    check "the application learns where it is" soon app_knows "$net.122"
    run soon grep -qF "$net.122" "$work/alpha/addresses"
    node_kill alpha
    check "and goes there" soon app_at beta
    run node_start_ahead_of_dns alpha 121
    check "the next node that moves gets the key from it" soon node_is_ready alpha
    check "and all three vote" soon voters 3
    run soon app_knows "$net.121"
    run node_publish alpha
    app_tell "nodes move before their names"

    node_stop beta
    run node_move beta 112
    run node_start beta
    check "a node that keeps its name is found at its new address" soon voters 3
    check "it gets the key there" soon node_is_ready beta
    node_kill alpha
    check "and the application finds it" soon app_at beta
    run soon app_knows "$net.112"
    run node_restart alpha
    node_kill beta
    run soon app_at alpha
    app_tell "a name gets another address"

    : >"$QH_HOSTS"
    run node_start beta
    check "while no name resolves, a node restarts and gets the key from its peer" soon node_is_ready beta
    node_kill alpha
    check "and the application uses the address that it knows" soon app_at beta
    app_tell "the name service fails"
fi
app_finish

if production_has names; then
    node_kill beta
    run node_start beta
    check "while no name resolves, shares unlock a node" node_unlock beta
fi
finish
