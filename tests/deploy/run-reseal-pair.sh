#!/bin/bash
# `quadhsm deploy reseal` on a pair with key files and a shared password: first by plan, and then after a theft.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/reseals.sh
. "$(dirname "$0")/reseals.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"

reseal() { # WORDS of the guide
    guide "$quadhsm" "$1" quad.yaml="$file" SECRET="${recovery[1]}" gamma=alpha --yes "${login[@]}"
}

run pair_deploy
guide_open doc/guides/reseal.md 'With a deploy file'
run applications_start

# ---- by plan

run reseal_watch
check_refused "the command asks first" 2 yes deploy reseal "${recovery[@]}"
check_refused "a stolen node must be known" 2 nobody deploy reseal "${recovery[@]}" --stolen nobody --grace 1h --yes
check_refused "a theft needs a grace period" 2 grace deploy reseal "${recovery[@]}" --stolen beta --yes
check "nothing is frozen so far" not is_frozen
check "so there is nothing to abort" prints 'no reseal has begun' reseal --abort
run reseal 'quadhsm deploy reseal quad.yaml --recovery SECRET'
check "the same command line then does nothing" changes_nothing deploy reseal "${recovery[@]}" --yes
check_resealed
check "each node has saved its last key uses, also without a majority" ls "$work"/hosts/{alpha,beta}/var/backups/quadhsm/*.audit

# ---- after a theft

given_leader alpha
run host_steal alpha
host_off alpha
run soon is_cut_off beta
run reseal_watch
check_refused "the last node is not wiped without a new host" 1 'new host' reseal --stolen
check "it has its data" nodes_are_untouched
run host_add gamma east
run reseal_watch
run reseal --stolen
check "the same command line then does nothing" changes_nothing reseal --stolen
check_resealed

host_off "${nodes[@]}"
run host_on "${nodes[@]}"
check "the new key files unlock the nodes after a power cut" soon is_whole
guide_close
finish
