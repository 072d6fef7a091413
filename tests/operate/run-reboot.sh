#!/bin/bash
# The power fails everywhere. All hosts of a pair with a witness start again, and the network comes long after the
# daemons, which run under the shipped unit. The hosts share a network namespace of their own, so that this machine's
# network is not touched. Needs root. Ends with "N passed, N failed".
set -u
if [ -z "${QH_OWN_NETWORK:-}" ]; then
    if [ "$(id -u)" -ne 0 ] || ! unshare --net ip link set lo up 2>/dev/null; then
        echo "skipped: no network namespace can be made here (needs root and iproute2)"
        exit 77
    fi
    QH_OWN_NETWORK=1 exec unshare --net bash "$0" "$@"
fi
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/unit.sh
. "$(dirname "$0")/../lib/unit.sh"

# 127.0.0.0/8 is always there. These addresses are not.
net=10.77.0

network() { # add|delete
    local number

    for number in 1 2 3; do
        ip address "$1" "$net.$number/32" dev lo || return 1
    done
}

has_tried() { # NAME: several times
    unit_is "$1" NRestarts '([2-9]|[1-9][0-9]+)'
}

run ip link set lo up
run network add
run cluster_pair --witness
run app_prepare
app_start
app_tell "all is well"
node_kill alpha beta omega
run network delete
for node in alpha beta omega; do
    run machine_boot "$node"
done
for node in alpha beta omega; do
    check "$node tries to start without a network" soon has_tried "$node"
done
run network add
check "shares unlock alpha" soon node_unlock alpha
check "all three vote" soon voters 3
check "alpha is ready" soon node_is_ready alpha
check "beta is ready" soon node_is_ready beta
check "changes are made" soon key generate --type ec:P-256 --label after
check "the application goes on by itself" soon app_signs_more
app_tell "the network is there"
finish
