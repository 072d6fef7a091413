#!/bin/bash
# The check that CI keeps its budget of time. Each job of `scripts/test --all` has a weight in tests/weights.txt, and the
# sums of the weights stay within the budgets below. doc/testing.md says how to pay for a new test.
#
# Reads top_srcdir and top_builddir. Prints each breach, then "N passed, N failed".
# shellcheck disable=SC2034 # jobs.sh reads the variables
set -u
processor_seconds_max=5000 # of all jobs
alone_seconds_max=200      # by the clock, of the jobs beside which nothing runs
job_seconds_max=450        # by the clock, of one test; half of the limit at which it is ended

top_builddir=$(cd "${top_builddir:-.}" && pwd)
cd "${top_srcdir:-.}" || exit 1
. scripts/lib.sh
. scripts/testing/builds.sh
. scripts/testing/jobs.sh
. scripts/testing/parts.sh

if ! make_words "$top_builddir" TESTS | grep -q '^tests/fuzz/'; then
    echo "skipped: a build with --disable-node or --enable-fuzz has only some of the tests"
    exit 77
fi
size=all log=none chosen_tests=() chosen_parts=() given_settings=() no_aslr=()
mapfile -t rows < <(rows_in_size all)
plan_needs "${rows[@]}"
plan_tests "$top_builddir" "${rows[@]}"
printf %s "${jobs_of[@]}" |
    "$python" -B scripts/testing/budget.py "$processor_seconds_max" "$alone_seconds_max" "$job_seconds_max" "${lane_rules[@]}"
