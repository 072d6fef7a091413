#!/bin/bash
# A pair loses nodes during `quadhsm deploy reseal`: one before the restore, and the restored one after it.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
# shellcheck disable=SC2154 # is_restored sets $restored
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/kills.sh
. "$(dirname "$0")/kills.sh"
# shellcheck source=tests/deploy/reseals.sh
. "$(dirname "$0")/reseals.sh"

run pair_deploy
run applications_start

# ---- the frozen cluster loses its majority, and later its last node

run reseal_watch
run killed_until has_new_backup reseal "${recovery[@]}" --yes
run host_wipe beta
run soon is_cut_off alpha
run reseal_watch
check_refused "the command asks for a recovery" 1 'deploy recover' deploy reseal "${recovery[@]}" --yes
run deploy recover --keep alpha --fenced beta
run reseal_watch
run killed_until is_restored reseal "${recovery[@]}" --yes
check_refused "after the restore there is no way back" 1 'no way back' deploy reseal --abort
run host_wipe "$(printf '%s\n' "${nodes[@]}" | grep -vx "$restored")"
run deploy reseal "${recovery[@]}" --yes
check_resealed

# ---- the restored node is lost for good

run reseal_watch
run killed_until is_restored reseal "${recovery[@]}" --yes
host_off "$restored"
check_refused "the last node is not wiped" 1 'new host' deploy reseal "${recovery[@]}" --yes
run host_wipe "$restored"
run deploy reseal "${recovery[@]}" --yes
check_resealed
finish
