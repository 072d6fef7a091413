#!/bin/bash
# The check that no test is forgotten: each test in the tree is in a Makefile, and each test of the Makefile
# belongs to a part that `scripts/test --all` runs. Only the tests of $long_only may be left to `--long`, and those
# of the files of a release to scripts/release.
#
# Reads top_srcdir and top_builddir. Prints each breach, then "N passed, N failed".
set -u
top_builddir=$(cd "${top_builddir:-.}" && pwd)
cd "${top_srcdir:-.}" || exit 1
top=$PWD
. scripts/testing/builds.sh
. scripts/testing/parts.sh
# These need large downloads, another system, or more time than CI has.
long_only='^tests/(ports|containers|kubernetes|gateway|guides|interop|languages|package|monitoring|search|servers|torture|year|drill|site)/'
long_only+='|/run-(debian|killed-.*|layout-.*|long-lists|outages)\.sh$|^tests/checks/(caches|runner|schedule|selftest)\.sh$'

in_no_part() {
    local test row

    for test in "${tests[@]}"; do
        for row in "${!part_names[@]}"; do
            part_matches "$row" "$test" || continue
            part_in_size "$row" all && continue 2
            [[ $test == tests/release/* ]] && part_in_size "$row" release && continue 2
            [[ $test =~ $long_only ]] && part_in_size "$row" long && continue 2
        done
        echo "$test belongs to no part of scripts/test --all: add it to a row of scripts/testing/parts.sh"
    done
}

in_no_piece() {
    local row

    for row in $(rows_in_size long); do
        [[ " build ${piece_parts[*]} " == *" ${part_names[row]} "* ]] ||
            echo "the part ${part_names[row]} is in no piece of --long: add it to piece_parts"
    done
}

# tests/bench/ has measurements, and no tests.
in_no_makefile() {
    find tests -name 'run-*.sh' ! -path 'tests/bench/*' -o -path 'tests/checks/*.sh' |
        grep -vxFf <(printf '%s\n' "${tests[@]}") | sed 's/$/ is not in TESTS: add it to its Makefile.inc/'
    find tests -name 'test_*.c' -o -name 'fuzz_*.c' | while read -r file; do
        grep -qsE "$file|${file%.c}( |\$)" tests/*/Makefile.inc ||
            echo "$file is in no program: add it to its Makefile.inc"
    done
}

named_in_vain() {
    local row pattern test
    local -a patterns

    for row in "${!part_names[@]}"; do
        read -ra patterns <<<"${part_patterns[row]}"
        for pattern in "${patterns[@]}"; do
            for test in "${tests[@]}"; do
                # shellcheck disable=SC2053 # it is a pattern
                [[ $test != $pattern ]] || continue 2
            done
            echo "the part ${part_names[row]} names $pattern, which is no test"
        done
    done
}

unmarked_threads() {
    grep -rlE --include='test_*.c' '\<(pthread_create|uv_thread_create|uv_queue_work|thread_start) *\(' tests/unit |
        xargs -r grep -L '^TEST_MAIN_WITH_THREADS' | sed 's/$/ uses threads: end it with TEST_MAIN_WITH_THREADS()/'
}

# A function that makes a group and returns it leaves the adding to its caller.
groups_not_added() {
    find tests -name '*.[ch]' -exec awk '
        {
            for (rest = $0; match(rest, /[a-z0-9_]+ = (tcase_create|[a-z0-9_]+_tcase)\(/); rest = substr(rest, RSTART + RLENGTH)) {
                split(substr(rest, RSTART), words, " ")
                left[FILENAME ": the group " words[1]]++
            }
        }
        /suite_add_tcase\(.*, [a-z0-9_]+\);|^ *return [a-z0-9_]+;/ {
            sub(/\)?;.*/, "")
            left[FILENAME ": the group " $NF]--
        }
        END { for (group in left) if (left[group] > 0) print group " never runs: give it to suite_add_tcase()" }
    ' {} +
}

if ! make_words "$top_builddir" sbin_PROGRAMS | grep -q quadhsmd; then
    echo "skipped: a build with --disable-node has only some of the tests"
    exit 77
fi
mapfile -t tests < <(make_words "$top_builddir" TESTS)
breaches=$(in_no_part; in_no_piece; in_no_makefile; named_in_vain; unmarked_threads; groups_not_added)
if [ -n "$breaches" ]; then
    printf '%s\n0 passed, 1 failed\n' "$breaches"
    exit 1
fi
echo "${#tests[@]} tests"
echo "1 passed, 0 failed"
