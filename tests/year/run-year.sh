#!/bin/bash
# Generated years: drawn commands, interruptions, clock jumps and losses on real clusters. Afterwards the owner must
# still unlock, administer and restore, sign with every key, and open the data of every version. See doc/testing.md.
#
#   run-year.sh            the fixed seeds, or with YEAR_SEEDS=N the seeds 1 to N
#   run-year.sh SEED...    only these seeds, as with YEAR_ONLY=SEED for one
#
# With QH_SEED=S it takes as many seeds from 1000 * S + 1 on, unless seeds are named. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
need python3 openssl pkcs11-tool faketime
export top_builddir PYTHONDONTWRITEBYTECODE=1
year=$top_srcdir/tests/year

# Seed 337 begins with a simple cluster. It restores the cluster from an older backup, rotates a key, and gets the lost version
# from the newer backup. In seed 2194 officers begin with only keys, get a client at a control socket and restore a backup
# without a shared password. It also tries to drop the shares while all nodes depend on them. A repair and a command move its
# votes, and a replica is the survivor of a recovery.
seeds=(337 2194)
# shellcheck disable=SC2086 # the seeds are words
[ $# -gt 0 ] || set -- ${YEAR_ONLY:-}
base=$((${QH_SEED:-0} * 1000))
[ -z "${YEAR_SEEDS:-}${QH_SEED:-}" ] || mapfile -t seeds < <(seq $((base + 1)) $((base + ${YEAR_SEEDS:-${#seeds[@]}})))
[ $# -eq 0 ] || seeds=("$@")
echo "the seeds of the years: ${seeds[*]}"

covers() { # [LINE]: of the list of commands, in addition to the program's own
    { "$bin/quadhsm" help --all && echo "${1:-}"; } | python3 "$year/coverage.py"
}

check "each command is drawn, or exempt with a reason" covers
check_refused "a new command would be noticed" 1 '`node melt` is neither' covers "  quadhsm node melt Melts it."

[ $# -gt 0 ] || check "the owner has all keys after each tangle" python3 "$year/year.py" --tangles $((base / 1000 + 1))
[ $# -gt 0 ] || check "and after two reseals" python3 "$year/year.py" --reseals $((base / 1000 + 1))

for seed in "${seeds[@]}"; do
    python3 "$year/year.py" "$seed"
    status=$?
    : >"$work/check.out"
    count_check "$status" "the owner has all keys after the year of seed $seed" "$year/run-year.sh" "$seed"
done
finish
