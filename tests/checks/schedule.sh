#!/bin/bash
# Shows how scripts/test weighs, orders, limits and shakes its jobs, how it keeps what has failed, and that the budget binds.
#
# Prints one line a case, then "N passed, N failed".
# shellcheck disable=SC2016,SC2317 # the planted tests expand their own variables, and check calls the functions
set -u
# shellcheck source=tests/lib/small-tree.sh
. "$(dirname "$0")/../lib/small-tree.sh"
need clang git taskset
weights=$tree/tests/weights.txt
passes='echo "1 passed, 0 failed"'
spins='while [ "$(cut -d " " -f 14 /proc/$$/stat)" -lt 100 ]; do for ((i = 0; i < 20000; i++)); do :; done; done' # for a second

said() { grep -Eq -- "$1" "$work/said"; }
on_one_processor() { taskset -c "$(taskset -pc $$ | grep -oE '[0-9]+$')" "$tree/scripts/test" "$@"; }

check "the rules of admission hold" env PYTHONPATH="$top_srcdir/scripts/testing" python3 -B "$top_srcdir/tests/checks/schedule_cases.py"

# ---- weights

tree_make
for name in a b c; do
    plant "tests/one/$name" "echo $name >>'$work/order'; sleep 0.2; echo $name >>'$work/order'; $passes"
done
printf '# A comment.\nin_gcc tests/one/a 10 10\nin_gcc tests/one/b 30 30\nin_gcc tests/one/c 20 20\n' >"$weights"
run on_one_processor
check "one processor carries one busy job, and the longest first" prints '^build b b c c a a$' xargs -a "$work/order"
plant tests/one/a "$spins; $passes"
plant tests/one/c 'false'
check "--weigh runs the tests" ends 2 1 --weigh tests/one/{a,c}
check "and writes the processor time of one that passes" grep -E '^in_gcc tests/one/a +[0-9.]+ +[1-9]\.[0-9]$' "$weights"
check "the other weights and the comment stay" test "$(grep -cE '^# A comment|/b +30.0 +30.0$|/c +20.0 +20.0$' "$weights")" -eq 3
check "a build that finds its objects is not weighed" not grep '^prepare' "$weights"
plant tests/one/c 'echo "skipped: this needs root"; exit 77'
check "nor is a test that is skipped" eval 'ends 1 0 --weigh tests/one/c && grep -E "/c +20.0 +20.0$" "$weights"'
check_refused "a campaign of another size gets no weight" 2 'without SIM_SEEDS=7' env SIM_SEEDS=7 "$tree/scripts/test" --weigh
check_refused "nor does --long" 2 'Only the jobs of CI' "$tree/scripts/test" --weigh --long
printf 'in_gcc tests/one/a 600 0.6\nin_gcc tests/one/b 600 600\n' >"$weights"
check "a job that takes more than its weight passes" ends 3 0 tests/one/{a,b}
check "and is named" said '^  one +tests/one/a .*, weight 600 s 0.6 s CPU$'
check "but no other job" not said 'tests/one/b .*weight'
echo 'in_gcc tests/one/c 0 1' >>"$weights"
check_refused "a weight that is no time is refused" 1 'weights.txt:3: write' "$tree/scripts/test"

# ---- the budget

budget() { env top_srcdir="$tree" top_builddir="$tree/build/gcc" "$top_srcdir/tests/checks/budget.sh"; }
limit() { sed -n "s/^$1=\([0-9]*\).*/\1/p" "$top_srcdir/tests/checks/budget.sh"; }
weigh() { # TIMES-OF-THE-TEST: the other jobs weigh three seconds
    printf '%s 1 1\n' 'prepare build' 'prepare clang' 'in_clang tests/one/a' >"$weights"
    echo "in_gcc tests/one/a $1" >>"$weights"
}

only "$passes"
mkdir "$tree/tests/unit" && echo 'TESTS += tests/fuzz/fuzz_none' >>"$tree/build/gcc/Makefile"
weigh "1 $(($(limit processor_seconds_max) - 3))"
check "the weights may fill the budget" budget
weigh "1 $(($(limit processor_seconds_max) - 3)).1"
check_refused "but not pass it" 1 '0.1 processor seconds more than the budget' budget
weigh "$(limit job_seconds_max) 1"
check "a test may be long" budget
weigh "$(limit job_seconds_max).1 1"
check_refused "but not too long" 1 'tests/one/a weighs more than' budget
sed -i 's/^\(row one [^ ]*\) wait/\1 alone/' "$tree/scripts/testing/parts.sh"
weigh "$(limit alone_seconds_max) 1"
check "the jobs that run alone have a budget by the clock" budget
weigh "$(limit alone_seconds_max).1 1"
check_refused "which binds too" 1 'run alone weigh 0.1 seconds more' budget
weigh '1 1'
plant tests/one/b "$passes"
check_refused "a job without a weight fails" 1 'tests/one/b has no weight: run scripts/test --weigh one tests/one/b$' budget
run "$tree/scripts/test" --weigh again one tests/one/b
check "that command mends it" budget
rm "$tree/tests/one/b"
check_refused "a weight without a job fails" 1 '"in_gcc tests/one/b" is no job' budget

# ---- the background

in_background() { # CODE: the one test of a new tree, with a limit of five seconds
    only "$1"
    sed -i 's/^\(row one [^ ]*\) wait/\1 compute/' "$tree/scripts/testing/parts.sh"
    sed -i 's/^seconds_max=[0-9]*/seconds_max=5/' "$tree/scripts/testing/jobs.sh"
}

in_background '[ "$(nice)" = 19 ] && '"$passes"
check "a job in the background has the lowest priority" ends 2 0
in_background "until [ -e '$work/enough' ]; do :; done; $passes"
process_start busy taskset -c "$(taskset -pc $$ | grep -oE '[0-9]+$')" \
    bash -c 'while [ "$SECONDS" -lt 12 ]; do :; done; : >"$0"' "$work/enough"
check "it may wait for a processor far beyond its limit" prints '^ok +one +tests/one/a +([6-9]|[1-9][0-9]+) s' on_one_processor
in_background 'while :; do :; done'
check "but it may not compute without end" eval 'ends 1 1 && end_has "it was ended after"'
in_background 'sleep 600'
check "nor sleep" eval 'ends 1 1 && end_has "it was ended after"'

cat >"$work/target.c" <<'END'
#include <stdlib.h>
#include <unistd.h>
int LLVMFuzzerTestOneInput(const void *data, size_t size)
{
    while (getenv("SPIN") != NULL) {}
    if (getenv("NAP") != NULL && size > 0 && write(2, "asleep\n", 7) > 0) sleep(atoi(getenv("NAP")));
    return 0;
}
END
run clang -w -fsanitize=fuzzer -I"$top_srcdir" -Wl,--wrap=LLVMFuzzerTestOneInput -o "$work/fuzz_toy" "$work/target.c" \
    "$top_srcdir/tests/fuzz/driver/limits.c"
fuzzer=(FUZZ_INPUT_SECONDS=1 "$top_srcdir/tests/fuzz/libfuzzer.sh" "$work/fuzz_toy" "$work/fuzz")
check "libFuzzer may wait longer than the limit of an input" env NAP=2 FUZZ_RUNS=2 "${fuzzer[@]}"
check_refused "but an input may not compute so long" 66 'written to .*/failed-toy-' env SPIN=1 FUZZ_RUNS=2 "${fuzzer[@]}"
check "a campaign ends in order by its processor time" prints 'exiting as requested' env FUZZ_SECONDS=1 FUZZ_RUNS=999999999 "${fuzzer[@]}"
process_start fuzzer env NAP=600 FUZZ_RUNS=2 "${fuzzer[@]}"
run process_soon fuzzer grep asleep "$work/fuzzer.log"
check_refused "an input that sleeps until the runner ends it is kept" 66 'written to .*/failed-toy-' process_result fuzzer

# ---- what has failed

scenario() { # CODE
    only ". '$top_srcdir/tests/lib/scenario.sh'; echo evidence >\"\$work/file\"; $1"
    rm -rf "$QH_CACHE/failures"
}
is_kept() { grep -x evidence "$(sed -n 's/.*the files of this scenario are kept: //p' "$1" | head -n 1)/file"; } # OUTPUT

scenario 'check one false; finish'
check "a scenario fails" ends 1 1
check "its folder is kept where it says" is_kept "$work/said"
check "the summary names the place, which also has the log" grep 'FAILED: one' "$(grep -x "  $QH_CACHE/failures/.*" "$work/said" | xargs)/log"
"$tree/tests/one/a" >"$work/by-hand"
check "a scenario that is started by hand keeps its folder too" is_kept "$work/by-hand"
scenario 'set -u; check one true; : "$none"; finish'
check "so does one that breaks off" eval 'ends 1 1 && is_kept "$work/said"'
scenario 'process_start nap sleep 600; process_wait nap'
sed -i 's/^seconds_max=[0-9]*/seconds_max=2/' "$tree/scripts/testing/jobs.sh"
check "and one that hangs" eval 'ends 1 1 && is_kept "$work/said"'
scenario ": >'$work/begun'; process_start nap sleep 600; process_wait nap"
process_start interrupted "$tree/scripts/test"
run soon test -e "$work/begun"
process_stop interrupted
check "an interrupted run keeps nothing" prints_no . ls "$QH_CACHE/failures"
scenario "echo \"\$work\" >'$work/place'; check one true; finish"
check "one that passes leaves nothing" eval 'ends 2 0 && test ! -e "$(cat "$work/place")" -a ! -e "$QH_CACHE/failures"'

# ---- shaking

only "echo a >>'$work/order'; pgrep -f '^sh -c while :' >'$work/loops' && $passes"
check "a named test is shaken at least once" ends 2 0 --shake 0 tests/one/a
check "beside busy loops, which have ended" eval 'test -s "$work/loops" && not ps -p "$(paste -s -d , "$work/loops")"'
check_refused "minutes are a whole number" 2 'whole number of minutes' "$tree/scripts/test" --shake 1.5
check_refused "a build cannot be shaken" 2 'name unit tests or scenarios' "$tree/scripts/test" --shake build

tree_make
rm -rf "$QH_CACHE/history"
cp "$(command -v sleep)" "$work/quadhsmd"
plant tests/one/failed "echo failed >>'$work/order'; [ -e '$work/mended' ] && $passes"
plant tests/one/paused "echo paused >>'$work/order'; '$work/quadhsmd' 600 & trap 'kill \$!' EXIT
    until grep -q '^State:.T' /proc/\$!/status; do sleep 0.02; done; while grep -q '^State:.T' /proc/\$!/status; do sleep 0.02; done; $passes"
run ends 1 1 tests/one/failed
: >"$work/mended"
commit() { git -C "$tree" add tests && git -C "$tree" -c user.name=test -c user.email=test@quadhsm.example commit -q -m tests; }
run git -C "$tree" init -q -b main
run commit
run git -C "$tree" checkout -q -b work
plant tests/one/new "echo new >>'$work/order'; [ \$(grep -c new '$work/order') -ne 7 ] && $passes"
run commit
sed -i '/^row again/d' "$tree/scripts/testing/parts.sh"
: >"$work/order"
check "a test that fails once in many runs fails the shaking" ends 3 1 --shake 1
check "the new test has come first, ten times, and then the one that has failed before" \
    prints '^build( new){10} failed ' xargs -a "$work/order"
check "a node has been paused, and has gone on" said '^ok +one +tests/one/paused'
check "the log of the failed run stays" end_has 'log: build/log/shake/one/one/new.7.log$'
check "the summary counts the runs" said '^Shaken: [0-9]+ runs of 3 jobs, of which 1 failed$'
finish
