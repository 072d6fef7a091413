#!/bin/bash
# A program with a released library repeats a request that crashes every node. Under the shipped systemd unit, each node of
# a pair crashes twice, and then stays up for the other applications. Needs root. Ends with "N passed, N failed".
#
# QH_FAULTY_CALLER names another build of the command as that program.
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/unit.sh
. "$(dirname "$0")/../lib/unit.sh"

released_find ccef57a9 || skip "$released"
caller=${QH_FAULTY_CALLER:-$released/quadhsm}
node_daemon=([alpha]=$bin/tests/integration/quadhsmd-faulty [beta]=$bin/tests/integration/quadhsmd-faulty)

production_without shares # Nodes that get their key from each other are locked if they crash together.

call_in_a_loop() {
    while :; do
        "$caller" key sign faulty --config "$work/admin/app.yaml" --partition apps --pin-file "$pins/co" --in "$work/fault"
        sleep 0.1
    done
}

refused_more_than() { # COUNT
    [ "$(grep -c "crashed repeatedly" "$work/caller.log")" -gt "$1" ]
}

has_quarantine() { # NODE
    prints "$1 has crashed 2 times in sign of client admin as co in partition apps.*refuses such" "$quadhsm" cluster status
}

run cluster_pair
run app_prepare
run key generate --type ed25519 --label faulty
run nodes_catch_up alpha beta
printf 'crash this node' >"$work/fault"
app_start
app_tell "before the faulty request"

export caller work pins
export -f call_in_a_loop
process_start caller bash -c call_in_a_loop
check "the status names the request at alpha" wait_for 60 has_quarantine alpha
check "and at beta" wait_for 60 has_quarantine beta
check "the application signs again" soon app_signs_more
app_tell "each node crashes twice"

failed_before=$app_failed
check "the program goes on, and is told why it is refused" soon refused_more_than 10
check "alpha stays up" unit_is alpha NRestarts 2
check "beta stays up" unit_is beta NRestarts 2
app_tell "the request is refused"
check "no signature fails meanwhile" test "$app_failed" = "$failed_before"
check "changes work" key generate --type ec:P-256 --label later
check "the audit trail has the crashes of both" soon prints "alpha.*crashes=2" officer audit list --operation node_crashed
check "also of beta" soon prints "beta.*crashes=2" officer audit list --operation node_crashed
finish
