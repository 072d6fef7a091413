#!/bin/bash
# Calls the next ssh of PATH for reseals.sh. Before and after the call, it notes in breaches.log if a node is wiped while the
# new backup or its secret is missing, or if no node serves.
watch=${0%/*}

one_serves() {
    local socket

    for socket in "$watch"/serving/*/run/quadhsm/control.sock; do
        "$watch/program" node status --json --control "$socket" | grep -q '"state": *"ready"' && return
    done
}

look() {
    sha256sum --check --status "$watch/secrets" || { [ -s "$watch/new/resealed.qhbackup" ] && [ -s "$watch/new/recovery.txt" ]; } ||
        echo "a node is wiped too early"
    one_serves || echo "no node serves"
} </dev/null >>"$watch/../breaches.log" 2>/dev/null

look
PATH=${PATH#*:} ssh "$@"
status=$?
look
exit "$status"
