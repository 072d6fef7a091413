#!/bin/bash
# Runs a fuzz target under libFuzzer, for FUZZ_RUNS inputs or FUZZ_SECONDS of processor time (driver/limits.c).
#
#   libfuzzer.sh TARGET FOLDER    FOLDER gets the new inputs, and the one that fails
set -eu
name=${1##*/fuzz_}
found=$2/found/$name
corpus=$(dirname "$0")/corpus/$name
# An input of this target is several whole requests, and the sweep sends far more of them in the same time.
[ "$name" != dispatch ] || FUZZ_RUNS=$((FUZZ_RUNS / 5))

# Each run begins with the corpus of the tree, so that the seed decides what libFuzzer tries.
rm -rf "$found"
mkdir -p "$found"
folders=("$found")
[ ! -d "$corpus" ] || folders+=("$corpus")
# libFuzzer's own status for a finding is 77, which would be a skip.
exec "$1" -seed="${QH_SEED:-1}" -runs="$FUZZ_RUNS" -reload=0 -timeout=0 -handle_term=0 -error_exitcode=66 \
    -rss_limit_mb=2048 -artifact_prefix="$2/failed-$name-" "${folders[@]}"
