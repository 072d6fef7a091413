#!/bin/bash
# Shows how scripts/test and scripts/debian13 count a test from the files that Automake leaves of it.
#
# Prints one line a case, then "N passed, N failed".
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"

counts() { # EXPECTED TEST RESULT LOG
    local test=$work/tests/$2

    mkdir -p "${test%/*}"
    printf '%b' "$4" >"$test.log"
    [ -z "$3" ] || printf ':test-result: %s\n' "$3" >"$test.trs"
    # shellcheck disable=SC2016 # the inner shell expands it
    prints "^$1\$" bash -c '. "$1/scripts/lib.sh" && test_outcome "$2"' counts "$top_srcdir" "$test"
}

explains() { # EXPECTED LOG
    printf '%b' "$2" >"$work/failed"
    seq 10 >>"$work/failed"
    # shellcheck disable=SC2016 # the inner shell expands it
    prints "$1" bash -c '. "$1/scripts/lib.sh" && failure_lines "$2"' explains "$top_srcdir" "$work/failed"
}

check "a unit test that passes" counts 'counted 12 0' unit/a PASS '100%: Checks: 12, Failures: 0, Errors: 0\n'
check "a unit test that fails" counts 'counted 9 3' unit/b FAIL '75%: Checks: 12, Failures: 1, Errors: 2\n'
check "a skipped test has not failed" counts 'skipped 0 0' unit/c SKIP 'this processor has no AVX-512 IFMA\n'
check "a unit test without a count has died" counts 'died 0 1' unit/d PASS ''
check "so has one that fails after its count" counts 'died 12 1' unit/e FAIL '100%: Checks: 12, Failures: 0, Errors: 0\n'
check "a scenario counts itself" counts 'counted 7 1' operate/f FAIL 'ok: one\n7 passed, 1 failed\n'
check "a program without a count is one test" counts 'counted 1 0' torture/g PASS 'done\n'
check "a test without a result is missing" counts 'missing 0 1' unit/h '' ''
check "a failure in a fixture is shown" explains 'no node' 'test_a.c:9:S:a:b:0: no node\n'
check "a log with a zero byte is still read" explains 'wrong' '\0\ntest_a.c:9:F:a:b:0: wrong\n'
check "a log without a known line shows its end" explains '^10$' 'Killed\n'
finish
