#!/bin/bash
# `quadhsm deploy reseal` on a quad. The stolen node still leads, and the command is killed at each step. In a second reseal, one
# node is lost before the restore, and the restored one after it. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
# shellcheck disable=SC2154 # is_restored sets $restored
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/kills.sh
. "$(dirname "$0")/kills.sh"
# shellcheck source=tests/deploy/reseals.sh
. "$(dirname "$0")/reseals.sh"

run quad_deploy
run applications_start

given_leader alpha
run host_steal alpha
run reseal_watch
run survives_kills reseal "${recovery[@]}" --stolen alpha --grace 1d --yes
check_resealed

run reseal_watch
run killed_until has_new_backup reseal "${recovery[@]}" --yes
given_leader beta
host_off gamma
check_refused "without a node, the command goes on to the joins" 1 approval deploy reseal "${recovery[@]}" --yes
run is_restored
run host_wipe "$restored"
check_refused "it restores again, and ends without the lost node" 3 gamma with_officers deploy reseal "${recovery[@]}" --yes
check "changes do not wait for that node" goes_on make
run host_on gamma
run with_officers deploy reseal "${recovery[@]}" --yes
check_resealed
finish
