#!/bin/bash
# A call that crashes every node ends only two nodes of a quad, while another program signs. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
[ "${QH_SANITIZE:-no}" = no ] || skip "a sanitizer would report the planted faults"

nodes=(alpha beta gamma delta)
for name in "${nodes[@]}"; do
    node_daemon[$name]=$bin/tests/integration/quadhsmd-faulty
done

# Sets $ended to the nodes that no longer run, and succeeds if they are so many.
have_ended() { # COUNT
    local name

    ended=()
    for name in "${nodes[@]}"; do
        process_runs "$name" || ended+=("$name")
    done
    [ "${#ended[@]}" = "$1" ]
}

error_names_ended() {
    grep -q "${ended[0]}" "$work/error" && grep -q "${ended[1]}" "$work/error"
}

sign_faulty() {
    "$quadhsm" key sign faulty --config "$work/admin/app.yaml" --partition apps --pin-file "$pins/co" --in "$work/fault" 2>&1 |
        tee "$work/error"
    return "${PIPESTATUS[0]}"
}

run cluster_quad
run app_prepare
run key generate --type ed25519 --label faulty
run nodes_catch_up "${nodes[@]}"
printf 'crash this node' >"$work/fault"
app_start

check_refused "the call fails, and says why" 1 "crash" sign_faulty
check "it has ended two nodes" have_ended 2
check "the error names both" error_names_ended
check "the application goes on" soon app_signs_more
app_tell "a call crashes two nodes"
for name in "${ended[@]}"; do
    process_wait "$name"
    run node_restart "$name"
    check "the status names the request at $name" \
        soon prints "$name has crashed in sign of client admin as co in partition apps" "$quadhsm" cluster status
done
app_finish
finish
