#!/bin/bash
# A single node of 3531b0ce takes the way back of hold.sh. Then its backup shows what restores, reseals and markers do with a hold.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/integration/hold.sh
. "$(dirname "$0")/hold.sh"

reseal() { # FOLDER [OPTION...]
    "$quadhsm" backup reseal "$work/held.qhbackup" "${recovery[@]}" --out "$work/$1" --yes "${@:2}"
}
format_says() { "$quadhsm" cluster format --json | tr -d ' \n' | grep -E "$1"; } # PATTERN
doctor_warns() { "$quadhsm" doctor | grep "^notice .*format is held at version $old_format"; }

node_config alpha east hsm
release_founds alpha
run by_release run_command backup create "$work/before.qhbackup"
check_refused "the release takes no hold, and the command names the marker" 1 'hold-format' officer cluster format --hold
check "it says that it cannot tell" format_says '"held":null'
mark alpha
check "the release starts with a marker" move alpha "$released"
check "and leaves it" is_marked alpha
upgrade alpha
check "the doctor does not warn yet" not doctor_warns
live
check "it does after a long hold" doctor_warns
go_back

# --- the hold outlasts the release's restore, and a reseal
check "this build needs no marker for a second upgrade" move alpha "$bin"
check "the format is held" soon is_held
check "the days until the warning count from this upgrade" soon not doctor_warns
theft=(--stolen --grace 1h --stolen-host thief=192.0.2.1)
check_refused "a reseal does not lift the held format" 1 'reseal FILE --finalize' reseal refused "${theft[@]}"
check "unless it is told to" reseal lifted "${theft[@]}" --finalize
check "a planned reseal needs no newer format" reseal planned
run by_release run_command backup verify "$work/planned/resealed.qhbackup" --recovery "$work/planned/recovery.txt"

# --- the end of a hold
check_refused "the command takes one action" 2 'only one' officer cluster format --hold --auto
check_refused "a finalize needs a yes" 2 'yes' officer cluster format --finalize
check "it moves the format, and the hold stays" prints "^format $format, held; all nodes read it" officer cluster format --finalize --yes
check "the feature is free" officer cluster stolen --add thief=192.0.2.1
check "the hold ends" officer cluster format --auto --yes
mark alpha
run move alpha "$bin"
check "a marker that is left over is removed" soon not is_marked alpha
check "and does not bring the hold back" format_says "\"format\":$format,.*\"held\":false"
check "the trail has that change" prints 'action=auto' officer audit list --operation format_policy
mark alpha
node_stop alpha
node_daemon[alpha]=$bin/tests/integration/quadhsmd-next
run node_restart alpha
check "a marker holds the format of the next release again" soon status_says "^format $format, held; $((format + 1)) is ready"

# --- a restore and a new cluster
check "this build restores the held backup" restore "$bin" "$work/held.qhbackup"
run node_restart alpha
check "which keeps its format without a marker" soon is_held
check "it restores a backup without a hold beside a marker" restore "$bin" "$work/before.qhbackup" mark alpha
run node_restart alpha
check "which then also keeps its format" soon is_held
node_stop alpha
node_config first east hsm
export QUADHSM_CONFIG=$work/first-admin/client.yaml
QUADHSM_HOLD_FORMAT=1 run node_init first first-admin
check "a new cluster with a marker has the newest format, and is held" format_says "\"format\":$format,.*\"held\":true"
finish
