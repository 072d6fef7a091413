#!/bin/bash
# The power fails everywhere. All hosts of a pair with a witness start again, and the network comes long after the
# daemons. The hosts share a network namespace of their own, so that this machine's network is not touched. Needs root
# for it. Ends with "N passed, N failed".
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

# 127.0.0.0/8 is always there. These addresses are not.
net=10.77.0

network() { # add|delete
    local number

    for number in 1 2 3; do
        ip address "$1" "$net.$number/32" dev lo || return 1
    done
}

# What systemd does with conf/quadhsmd.service.in: again after two seconds, unless an operator has to look first.
boot() { # NAME
    # shellcheck disable=SC2016 # the inner shell expands it
    process_start "$1" bash -c '
        trap "kill -TERM \$daemon; wait \$daemon; exit" TERM
        while true; do
            "$@" &
            daemon=$!
            wait "$daemon"
            status=$?
            [ "$status" != 0 ] && [ "$status" != 2 ] && [ "$status" != 70 ] || exit "$status"
            echo "supervisor: status $status, again"
            sleep 2 &
            wait $!
        done' boot setpriv --pdeathsig KILL "$bin/quadhsmd" --config "$work/$1.yaml"
}

has_tried() { # NAME: several times
    [ "$(grep -c "^supervisor: " "$work/$1.log")" -ge 3 ]
}

run ip link set lo up
run network add
run cluster_pair --witness
run app_prepare
app_start
app_tell "all is well"
for node in alpha beta omega; do
    node_kill "$node"
done
run network delete
for node in alpha beta omega; do
    boot "$node"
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
