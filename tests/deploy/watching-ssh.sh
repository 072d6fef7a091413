#!/bin/bash
# Calls the next ssh of PATH for reseals.sh. If the call has wiped a node, the new backup and its secret must exist, and another
# node must serve. Otherwise breaches.log gets a line.
watch=${0%/*}

one_serves() {
    local socket

    for socket in "$watch"/serving/*/run/quadhsm/control.sock; do
        "$watch/program" node status --json --control "$socket" | grep -q '"state": *"ready"' && return
    done
}

is_written() { # NAME
    find "$watch"/../reseal-*/new/"$1" -size +0 -newer "$watch/secrets" | grep -q .
}

look() {
    local wiped

    wiped=$(sha256sum --check --quiet "$watch/secrets")
    [ "$wiped" != "$(<"$watch/wiped")" ] || return
    echo "$wiped" >"$watch/wiped"
    is_written resealed.qhbackup && is_written recovery.txt || echo "wiped too early: $wiped"
    one_serves || echo "no node serves: $wiped"
}

PATH=${PATH#*:} ssh "$@"
status=$?
look </dev/null >>"$watch/../breaches.log" 2>/dev/null
exit "$status"
