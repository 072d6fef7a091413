#!/bin/bash
# Generated tokens of SoftHSM and of our own module move into partitions. `quadhsm migrate` may exit with 0 only if every object
# has arrived whole, and it must name each loss. migrate_draw.py draws the tokens, and migrate_judge.py compares both sides.
#
#   run-migrate-drawn.sh            the fixed seeds, or with MIGRATE_SEEDS=N the seeds 1 to N
#   run-migrate-drawn.sh SEED...    these seeds
#
# With QH_SEED=S it takes as many seeds from 1000 * S + 1 on, unless seeds are named. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need softhsm2-util openssl python3
softhsm=/usr/lib/softhsm/libsofthsm2.so
[ -e "$softhsm" ] || skip "SoftHSM is elsewhere"
[ "${QH_SANITIZE:-no}" = no ] || skip "Python cannot load a module with a sanitizer"
cd "$work" || exit 1

# Seed 4 is a partition, and seed 7 a token of SoftHSM that does not move completely.
seeds=(4 7)
base=$((${QH_SEED:-0} * 1000))
[ -z "${MIGRATE_SEEDS:-}${QH_SEED:-}" ] || mapfile -t seeds < <(seq $((base + 1)) $((base + ${MIGRATE_SEEDS:-${#seeds[@]}})))
[ $# -eq 0 ] || seeds=("$@")

moves() { # SEED
    python3 -B "$top_srcdir/tests/integration/migrate_judge.py" "$bin" "$softhsm" "$1"
}

run cluster_single
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
for seed in "${seeds[@]}"; do
    check "the token of seed $seed arrives whole, or each loss is named" moves "$seed"
    sed -n 's/^summary: /    /p' check.out
done
finish
