#!/bin/bash
# `quadhsm cluster check`, as a monitoring system runs it: a client that only monitors gets the right exit status and
# one line for each fault, also when nodes hang. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

check_cluster() { # [OPTION...]
    QUADHSM_CONFIG=$work/screen/client.yaml "$quadhsm" cluster check "$@"
}

# The exit status, and a pattern for the first line.
plugin_says() { # STATUS PATTERN [OPTION...]
    local status

    check_cluster "${@:3}" >"$work/plugin"
    status=$?
    cat "$work/plugin"
    [ "$status" = "$1" ] && head -n 1 "$work/plugin" | grep -Eq -- "$2"
}

has_line() { grep -Eq -- "$1" "$work/plugin"; }

json_is_whole() {
    check_cluster --json | python3 -c 'import json, sys
check = json.load(sys.stdin)
sys.exit((check["status"], check["exit_status"], check["findings"], check["values"]["voters"]) != ("OK", 0, [], 3))'
}

takes_less_than() { # SECONDS COMMAND...
    local began=$SECONDS

    "${@:2}" && [ $((SECONDS - began)) -le "$1" ]
}

run cluster_pair --witness
run officer client enroll screen --monitor --out "$work/screen"
run nodes_catch_up alpha beta

check "a healthy cluster is OK, with performance data" soon plugin_says 0 \
    '^QUADHSM OK: test: 3 of 3 voters answer, 1 more can be lost \| voters=3;;;0;3 can_lose=1;0:;0:;0; .* rtt_alpha=[0-9.]+ms'
check "nothing follows the first line" test "$(wc -l <"$work/plugin")" = 1
check "it is the same as JSON" soon json_is_whole
check "the owner may want more reserve" soon plugin_says 1 '^QUADHSM WARNING: test: 1 more node can be lost' --can-lose 2,1
check "certificates are judged by the limits that are given" plugin_says 2 'CRITICAL: .*certificate of' \
    --certificate-days 20000,10000
check "wrong limits are UNKNOWN" plugin_says 3 '^QUADHSM UNKNOWN: --behind "5" is wrong: write' --behind 5
check "so are limits in the wrong order" plugin_says 3 'which is not lower' --full 90,80
check "and options that do not exist" plugin_says 3 '^QUADHSM UNKNOWN: there is no option --warn' --warn 5
check "a client without a configuration is UNKNOWN" plugin_says 3 '^QUADHSM UNKNOWN: opening the client' \
    --config "$work/none.yaml"

run officer node drain beta
check "a drained node is a WARNING" soon plugin_says 1 '^QUADHSM WARNING: test: beta is drained'
check "with advice" has_line '^WARNING: beta is drained: run .quadhsm node undrain beta'
run officer node undrain beta

node_stop omega
check "a lost witness is a WARNING" soon plugin_says 1 '^QUADHSM WARNING: test: witness omega does not answer'
node_kill beta
check "a lost majority is CRITICAL" soon plugin_says 2 '^QUADHSM CRITICAL: test: no quorum, 1 of 3 voters'
node_freeze alpha
check "a cluster that hangs is CRITICAL in time" takes_less_than 8 plugin_says 2 \
    '^QUADHSM CRITICAL: no node answers' --timeout 4
node_thaw alpha
node_kill alpha
check "so is one without nodes" plugin_says 2 '^QUADHSM CRITICAL: no node answers'
check "also for a monitor that logs in" plugin_says 2 '^QUADHSM CRITICAL: ' --user ann --password-file "$so_password" --timeout 4
run node_start omega
run node_start alpha
run node_start beta
run cluster_unlock alpha beta
check "it is OK again" soon plugin_says 0 '^QUADHSM OK'
check "switched off, the monitor learns nothing" officer cluster monitor off
run nodes_catch_up alpha beta
check "and that is UNKNOWN" plugin_says 3 '^QUADHSM UNKNOWN: .*monitor role'
finish
