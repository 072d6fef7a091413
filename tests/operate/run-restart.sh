#!/bin/bash
# Restarts under the shipped systemd unit, while an application signs: a node is restarted, crashes and loses its
# power, a node restarts without a majority, and the power fails everywhere. Needs root. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/unit.sh
. "$(dirname "$0")/../lib/unit.sh"

is_confined() { # NAME
    local pid

    pid=$(on_machine "$1" systemctl show --value --property=MainPID quadhsmd) &&
        prints '^Seccomp:\s+2$' on_machine "$1" cat "/proc/$pid/status" &&
        prints '^quadhsm$' on_machine "$1" stat -c %U /var/lib/quadhsm/identity
}

sign_once() {
    "$bin/tests/integration/qh-client" --config "$work/admin/app.yaml" --partition apps --pin-file "$pins/cu" \
        --label key --once
}

run cluster_pair --witness
run app_prepare
run officer partition policy apps --max-staleness 1h
app_start
check "the daemon runs as its own user, with a filter of system calls" is_confined alpha

check "a node is restarted" on_machine alpha systemctl restart quadhsmd
check "it gets its key from the other one" soon node_is_ready alpha
app_tell "alpha is restarted"
run on_machine beta systemctl kill --signal=KILL quadhsmd
check "systemd restarts a node that has crashed" soon unit_is beta NRestarts 1
check "it gets its key, too" soon node_is_ready beta
app_tell "beta crashes"
run node_kill alpha
check "a node is ready after its machine has booted" node_restart alpha
check "all three vote" soon voters 3
app_tell "alpha loses its power"
app_finish

run nodes_catch_up alpha beta
run node_kill omega
run node_kill beta
check "a node is restarted without a majority" on_machine alpha systemctl restart quadhsmd
check "shares unlock it" node_unlock alpha
check "it serves a partition whose maximum staleness is not reached" sign_once
run node_start omega
check "the other node gets its key from it" node_restart beta
check "all three vote again" soon voters 3

run power_cut alpha beta omega
check "after a power failure everywhere a node is locked" soon node_is alpha locked
check "shares unlock one node, and the other one follows" cluster_unlock beta alpha
check "all three vote after that" soon voters 3
run app_ask
check "the application goes on by itself" soon app_signs_more
check "officers make changes with approvals" officer backup key --replace --out "$work/recovery.new"
check "the audit trail has the unlock" soon prints node_unlock_share officer audit list
check "a node stops" node_stop alpha
check "without an error" unit_is alpha Result success
finish
