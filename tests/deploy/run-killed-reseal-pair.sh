#!/bin/bash
# `quadhsm deploy reseal` is killed at each step on a pair: first by plan, and then after a theft.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/kills.sh
. "$(dirname "$0")/kills.sh"
# shellcheck source=tests/deploy/reseals.sh
. "$(dirname "$0")/reseals.sh"

goes_back_or_has_wiped() {
    nodes_are_untouched || return 0
    ! is_frozen || thaws=$((thaws + 1))
    { deploy reseal --abort && goes_on make && ! has_new_backup; } >>"$work/kills.log" 2>&1 || give_up "--abort has not gone back"
    false
}
thaws=0

run pair_deploy
run applications_start

run reseal_watch
run killed_until goes_back_or_has_wiped reseal "${recovery[@]}" --yes
check "--abort has gone back from each step before the first wipe" test "$thaws" -ge 3
run survives_kills reseal "${recovery[@]}" --yes
check_resealed

given_leader alpha
run host_steal alpha
check_refused "a stolen leader must be cut off first" 1 'cut it off' deploy reseal "${recovery[@]}" --stolen alpha --grace 1d --yes
host_off alpha
run soon is_cut_off beta
run host_add gamma east
run reseal_watch
run survives_kills reseal "${recovery[@]}" --stolen alpha --grace 1d --yes
check_resealed
finish
