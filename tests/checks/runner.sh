#!/bin/bash
# Shows how scripts/test counts, skips, orders, resumes and reports.
#
# Prints one line a case, then "N passed, N failed".
# shellcheck disable=SC2016 # the planted tests expand their own variables
set -u
# shellcheck source=tests/lib/small-tree.sh
. "$(dirname "$0")/../lib/small-tree.sh"

counts() { # SENTENCE PASSED FAILED CODE [PATTERN-OF-THE-END]
    only "$4"
    check "$1" ends "$2" "$3"
    [ $# -lt 5 ] || check "and the end says why" end_has "$5"
}

counts "a unit test that passes" 13 0 'echo "100%: Checks: 12, Failures: 0, Errors: 0"'
counts "a unit test that fails" 10 3 \
    'printf "75%%: Checks: 12, Failures: 1, Errors: 2\n\0\ntest_a.c:9:S:a:b:0: no node\n"; exit 1' '- test_a.c:9:S:a:b:0: no node'
counts "a test without a count has failed" 1 1 'echo done' 'without a count of its checks'
counts "so has one that counts nothing" 1 1 'echo "0 passed, 0 failed"'
counts "so has one that dies after its count" 13 1 'echo "12 passed, 0 failed"; kill -SEGV $$' 'without a count of its failures'
counts "so has one that ends well after a failure" 8 1 'echo "7 passed, 1 failed"'
counts "so has one that has lost count of a failure" 8 1 'echo "FAILED: in a subshell"; echo "7 passed, 0 failed"' '- in a subshell'
counts "so has one with an unknown command" 8 1 'check_it "it works"; echo "7 passed, 0 failed"' 'check_it: command not found'
counts "a skip hides no failure" 1 1 ". '$top_srcdir/tests/lib/scenario.sh'; check one false; skip why" '- one$'
counts "a check needs a command" 1 1 ". '$top_srcdir/tests/lib/scenario.sh'; check one; finish" 'has no command'
counts "a failure or a skip is seen after output without a line end" 8 1 'printf "aFAILED: one\nbskipped: two\n7 passed, 0 failed\n"'
check "and the end has both" end_has '- one$' '^  two: tests/one/a'
counts "a failure may be followed by long logs" 8 1 'printf "FAILED: one\n    its cause\n"; seq 300; echo "7 passed, 1 failed"'
check "and its cause is still shown" grep -q '| *its cause$' "$work/said"
SERVICE_FAULTS=all check "a campaign takes its word from the table" ends 8 1
check_refused "but no other word" 2 'must be a number' env SERVICE_FAULTS=some "$tree/scripts/test"

tree_make
plant 'tests/one/blank' 'exec bash -c "no_such; echo 1 passed, 0 failed" "/my tree/tests/a"'
for name in 'sum=: $((1 + ))' 'source=. ./gone.sh' 'unbound=set -u; (: $none)' 'braces=(: ${a b})'; do
    plant "tests/one/${name%%=*}" "${name#*=}"$'\necho "1 passed, 0 failed"'
done
plant tests/one/dash 'exec dash -c "no_such; echo 1 passed, 0 failed" "$0"'
plant tests/one/number '[ "" -gt 0 ]; echo "1 passed, 0 failed"'
plant tests/one/program '"$top_builddir/gone"; echo "1 passed, 0 failed"'
plant tests/one/mode ': >mode.sh; ./mode.sh; echo "1 passed, 0 failed"'
for name in 'unary=[ $none -gt 0 ]' 'words=[ 1 2 -gt 0 ]' 'subscript=declare -A a; a[$none]=1' 'script="$top_srcdir/scripts/gone"' \
    'python=/usr/bin/python3 -IS "$top_srcdir/tests/gone.py"' 'helper=: >mode.py; ./mode.py'; do
    plant "tests/one/${name%%=*}" "${name#*=}"$'\necho "1 passed, 0 failed"'
done
plant tests/one/operator 'exec dash -c "[ -gt 0 ]; echo 1 passed, 0 failed" "$0"'
plant tests/one/illegal 'exec dash -c "[ x -gt 0 ]; echo 1 passed, 0 failed" "$0"'
plant tests/one/bracket '[ 1 -gt 0; echo "1 passed, 0 failed"'
plant tests/one/operand 'exec dash -c "test 3 -gt; echo 1 passed, 0 failed" "$0"'
check "each error of a shell that drops checks fails" ends 20 19
only 'sleep 9 & kill -KILL $!; wait $!; kill $!; : </no/file; echo "quadhsm: key 5: not found"; echo "1 passed, 0 failed"'
check "its other messages do not" ends 2 0

# As under `make check`, where nobody reads the log.
scenario() { # CODE
    bash -c ". '$top_srcdir/tests/lib/scenario.sh'; check one true"$'\n'"$1"$'\nfinish'
}
check_refused "an unknown command fails a scenario" 1 '^FAILED: .* check_it: command not found' scenario 'check_it two true'
check_refused "also inside a check" 1 '^FAILED: .* no_such: command not found' scenario 'f() { no_such | grep a; }; check two not f'
check "unless the scenario expects it" scenario 'no_such 2>/dev/null'
check_refused "a check fails in a subshell" 1 '^1 passed, 1 failed' scenario 'echo a | while read -r a; do check two false; done'
check_refused "even if its command succeeds" 1 'in a pipe.*: two$' scenario 'check two echo a | grep -q b'
check_refused "a check that the shell breaks off fails" 1 'broken off: f$' scenario 'f() { : $((1 + )); }; check two f'
check_refused "an exception of Python does not mean no" 1 'exception is no answer: two' scenario 'check two not python3 -ISc a'
check_refused "soon needs a command" 1 'a command is missing' scenario 'check two soon'
check_refused "so does prints_no" 1 'a command is missing' scenario 'check two prints_no secret'
check_refused "a success is no refusal" 1 'no refusal' scenario 'check_refused two 0 a echo a'
check_refused "nor is it one to wait for" 1 'no refusal' scenario 'check two fails_with 0 a echo a'
check_refused "a step that fails in a subshell leaves the scenario's folder" 1 '^2 passed, 1 failed' \
    scenario 'a=$(run false); check two test -d "$work"'
check_refused "a step that fails inside a check is named" 1 '^FAILED: false' scenario 'check two run false'
check_refused "so is a check inside a step" 1 '^FAILED: two' scenario 'run check two false'
check "so is a part that a step skips" prints '^skipped: a, because b' scenario 'run skip_part a b'
check_refused "and a program that it needs" 77 '^skipped: no_such is not' scenario 'run need no_such'

# Bash names the file in its messages.
scenario_file() { # CODE
    cp "$top_srcdir/tests/lib/scenario.sh" "$tree/tests/lib" &&
        plant tests/one/a "set -u; . '$tree/tests/lib/scenario.sh'; check one true; $1; finish" && "$tree/tests/one/a"
}
for use in 'check two' run 'check two soon prints_no secret'; do
    check_refused "an error of the shell is seen in: $use" 1 '^FAILED: .*none: unbound' scenario_file "f() { echo \$none | cat; }; $use f"
done
check_refused "so is a comparison without its operand" 1 '^FAILED: .*unary' scenario_file 'f() { n=; [ $n -gt 0 ] || :; }; run f'
check_refused "or its bracket" 1 '^FAILED: .*missing' scenario_file 'f() { [ 1 -gt 0 || :; }; run f'
check_refused "and Python's error of syntax is no answer" 1 '^FAILED: an exception' scenario_file 'check two not python3 -IS -c "if"'
check "but not in an attempt that is repeated" scenario_file 'f() { [ "${n-}" -gt 0 ] || { n=1 && false; }; }; check two soon f'
check "and a check may expect a missing file" scenario_file 'f() { cat <"$work/gone"; }; check_refused two 1 "No such" f'

counts "a sanitizer's report fails a test" 2 1 'echo "SUMMARY: ThreadSanitizer: data race"; echo "1 passed, 0 failed"'
only '[[ $ASAN_OPTIONS$LSAN_OPTIONS$TSAN_OPTIONS == exitcode=66 && $UBSAN_OPTIONS == exitcode=66:* ]] && echo "1 passed, 0 failed"'
ASAN_OPTIONS=a LSAN_OPTIONS=a TSAN_OPTIONS=a check "a person's options reach no sanitizer" ends 2 0 "$tree/tests/one/a"
plant tests/one/a '[ -z "$CDPATH$PYTHONOPTIMIZE" ] && echo "1 passed, 0 failed"'
check "CDPATH and PYTHONOPTIMIZE have no effect" env -C "$tree" CDPATH=. PYTHONOPTIMIZE=1 scripts/test
counts "a log without a known line shows its end" 1 1 'seq 10; exit 1' '- 10$'
only 'echo "12 passed, 0 failed"'
check "a test counts once, however many builds run it" ends 14 0 --all
only 'if [[ $PWD == */clang ]]; then echo "11 passed, 1 failed"; else echo "12 passed, 0 failed"; fi'
check "and fails if it fails in one of them" ends 13 1 --all
check "the end names that build" end_has 'repeat: scripts/test again tests/one/a$'
check "a test without a part runs in the smallest size's build" ends 13 0 tests/one/a

counts "outside CI a skip is told" 1 0 'echo "skipped: this needs root"; exit 77' 'this needs root: tests/one/a'
CI=true check "in CI a skip fails" ends 1 1
only 'echo "skipped: a part, because it needs root"; echo "3 passed, 0 failed"'
CI=true check "so does the skip of a part" ends 4 1
echo 'one tests/one/a a part, because*' >>"$tree/scripts/testing/skips.txt"
CI=true check "unless the list has it" ends 4 0
plant tests/one/a 'echo "skipped: another reason"; exit 77'
CI=true check "the list allows no other reason" ends 1 1
cat >"$work/test_a.c" <<'END'
#include <stdio.h>
#include "tests/lib/test.h"
TEST_MAIN() { puts("1 passed, 0 failed"); puts(getenv("WHY")); return TEST_SKIPPED; }
END
run cc -w -include stdlib.h -I"$top_srcdir" -o "$work/unit" "$work/test_a.c" "$top_srcdir/tests/lib/suite.c"
plant tests/one/a "'$work/unit'; :"
CI=true WHY=none check "a unit suite cannot skip unseen" ends 2 1
CI=true WHY='skipped: a part, because it is listed' check "but it may give a listed reason" ends 2 0

only "echo test >>'$work/order'; echo '1 passed, 0 failed'"
check "a run with two builds passes" ends 3 0 --all
check "the builds come before all tests" prints '^build clang test test$' xargs -a "$work/order"
plant scripts/testing/prepare '[ "$1" = build ] || { echo "a.c:1:2: error: planted"; exit 1; }'
check "no test runs after a build has failed" ends 1 1 --all
check "the end has the compiler's words" end_has '- a.c:1:2: error: planted'
check_refused "an unknown test is refused" 2 'There is no test tests/one/b' "$tree/scripts/test" tests/one/b

only 'echo "FAILED: the first"; seq 500; echo "FAILED: the second"; echo "0 passed, 2 failed"; exit 1'
plant tests/one/b 'echo "1 passed, 0 failed"'
SIM_SEEDS=7 check "a failed test has a long log" ends 2 2
check "the end names its checks, its log and the command that repeats it" end_has '- the first$' '- the second$' \
    'tests/one/a, log: build/log/test/one/one/a.log$' 'repeat: SIM_SEEDS=7 scripts/test one tests/one/a$'
check "that command runs only this test" ends 1 2 one tests/one/a
check "and leaves that log" grep -x 500 "$tree/build/log/test/one/one/a.log"
check "the other test runs by itself" ends 2 0 tests/one/b
check "and leaves the log of that command" grep -x 500 "$tree/build/log/named/one/one/a.log"
check_refused "a part is not dropped beside a test" 2 'part two has none of these tests' "$tree/scripts/test" one two tests/one/a
echo "row three all wait in_gc none text 'tests/one/*'" >>"$tree/scripts/testing/parts.sh"
check_refused "a row with an unknown function stops the run" 1 'correct its row' "$tree/scripts/test" --all
tree_make
for number in $(seq 25); do
    plant "tests/one/t$number" "printf 'FAILED: check $number.%s\n' 1 2 3 4; echo '0 passed, 4 failed'; exit 1"
done
check "25 tests fail with 100 checks" ends 1 100
check "the last 60 lines name them all" test "$(grep -o 'check [0-9]*\.[1-4]' "$work/end" | sort -u | wc -l)" -eq 100
check "each with its log and its command" test "$(grep -c 'log: build/log/.*repeat: scripts/test one' "$work/end")" -eq 25

only 'echo "1 passed, 0 failed"'
plant tests/one/timed 'echo "1 passed, 0 failed"'
sed -i '/^row again /i row one quick alone in_gcc none text tests/one/timed' "$tree/scripts/testing/parts.sh"
check "a test keeps its lane when it is named second" eval 'ends 3 0 tests/one/{a,timed} && grep "^== alone" "$work/said"'
plant tests/two/a '[ -n "$QH_SEED" ] && echo "1 passed, 0 failed"'
check "a part of --long implies that option beside another part" ends 4 0 one two
echo "row late long alone in_gcc none text tests/two/a" >>"$tree/scripts/testing/parts.sh"
check "the lane alone wins over an earlier row" eval 'ends 2 0 two late && grep "^== alone" "$work/said"'

only "echo \"one \${QH_SEED-fixed}\" >>'$work/order'; echo '1 passed, 0 failed'"
check "CI draws no seed" eval 'ends 3 0 --all && grep -x "one fixed" "$work/order"'
plant tests/two/a "echo \"two \$QH_SEED\" >>'$work/order'; [ -e '$work/mended' ] && echo '1 passed, 0 failed'"
: >"$work/order"
check "--long fails in its second piece" ends 2 1 --long
seed=$(sed -n 's/^two //p' "$work/order")
check "the command that repeats the test has its seed" end_has "repeat: QH_SEED=$seed scripts/test --long two tests/two/a$"
: >"$work/order"
: >"$work/mended"
check "--long goes on, and counts both pieces" ends 3 0 --long
check "only the second piece has run, with the same seed" prints "^build build two $seed\$" xargs -a "$work/order"
: >"$work/order"
check "a piece runs by itself" ends 2 0 --long 1
check "and leaves the records of a complete run" grep -x "$seed" "$tree/build/long/2.passed"
QH_SEED=5 check "a piece runs with a given seed" ends 2 0 --long 2
check "and the other piece still counts" not grep 'have not passed' "$work/said"
check "the first piece runs again" ends 2 0 --long 1
: >"$work/order"
echo '# changed' >>"$tree/tests/one/a"
check "after a change of the tree, --long passes" ends 3 0 --long
check "and has run the first piece again" test "$(grep -c '^one [0-9]' "$work/order")" -eq 1
plant tests/two/a 'echo "skipped: this needs root"; exit 77'
check "a piece that skips a test fails the run" ends 1 1 --long 2
check "and does not count" end_has 'piece 2 has skipped tests' 'have not passed on this tree: 1 2'
plant tests/one/a 'touch "$top_srcdir/tests/two/a"; echo "1 passed, 0 failed"'
check "so does an edit during a piece, even if it is taken back" ends 2 1 --long
check "the end names the file" end_has 'piece 1 ran while the tree changed \(./tests/two/a\)'
check "and no further piece has run" not grep '^==== piece 2' "$work/said"
plant tests/one/a 'cd "$top_srcdir" && mkdir __pycache__ && date | tee nohup.out .a.swp a~ >__pycache__/a && echo "1 passed, 0 failed"'
plant scripts/testing/prepare '[ -e configure ] || date >configure'
check "what nohup, editors, Python and autoreconf write is no change" ends 2 0 --long 1

only "echo \$\$ >'$work/sleeper'; exec sleep 600"
process_start interrupted "$tree/scripts/test"
run soon test -s "$work/sleeper"
check_refused "a second run in the checkout is refused" 1 'already runs in this checkout' "$tree/scripts/test"
check_refused "an interrupted run fails" 1 '^interrupted$' process_result interrupted
check "and has ended its tests" test ! -e "/proc/$(cat "$work/sleeper")"
rm "$work/sleeper"
process_start detached nohup "$tree/scripts/test"
run soon test -s "$work/sleeper"
run pkill -HUP -P "${process_pid[detached]}"
kill "$(cat "$work/sleeper")"
check_refused "under nohup a run outlasts a hangup" 1 '^1 passed, 1 failed$' eval 'process_wait detached || ! cat "$work/detached.log"'
process_start bystander sleep 600
run bash -c '. "$1/lib/scenario.sh" && . "$1/operate/lib.sh" && app_pid=$2 && app_kill' "$0" "$top_srcdir/tests" "${process_pid[bystander]}"
check "a scenario kills no process that has got its application's id" eval 'process_stop bystander; [ $? -eq 143 ]'
sed -i 's/^seconds_max=[0-9]*/seconds_max=1/' "$tree/scripts/testing/jobs.sh"
check "a test that hangs fails" ends 1 1
check "and the end says so" end_has 'it was ended after'
finish
