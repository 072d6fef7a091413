# Turns rows of parts.sh into jobs, and runs them stage by stage. Sourced by bash, not run.
#
# The functions that the rows name get one test, and print its job. $row is the row, and $log the folder of this run.
# shellcheck shell=bash disable=SC2154

python=/usr/bin/python3 # Debian's, which has the packages of lib.sh
seconds_max=900         # a job that takes longer is ended, and fails; runner.py does not count its wait in the background
build_seconds_max=3600  # for builds, and for all jobs of --long
runner=                 # the process id of the stage under way
settings=()             # the variables that a person needs to repeat a job
declare -A jobs_of=()   # the lines for runner.py, by stage

# ---- jobs

# The weights hold only for the sizes that the campaigns have in CI.
runs_as_in_ci() {
    [[ $size != long && ${#given_settings[@]} -eq 0 ]]
}

job() { # step|test LANE FUNCTION PART NAME REPEAT-ARGUMENTS COMMAND...
    local seconds=$seconds_max repeat=("${settings[@]}" scripts/test) weighs=yes IFS=' '

    [[ $size != long && $2 != first && $2 != compile ]] || seconds=$build_seconds_max
    [ "$size" != long ] || repeat+=(--long)
    runs_as_in_ci || weighs=no
    [[ $3 != prepare || ! -e $build/gcc ]] || weighs=no # CI builds in a new clone
    printf '%s\t' "$2" "$seconds" "$weighs" "$3" "$4" "$1" "$5" "$log/$4/${5#tests/}.log" "${repeat[*]} $6"
    IFS=$'\t'
    printf '%s\n' "${*:7}"
}

row_job() { # step|test NAME TEST COMMAND...
    job "$1" "${part_lanes[row]}" "${part_functions[row]}" "${part_names[row]}" "$2" "${part_names[row]} $3" "${@:4}"
}

test_job() { # TEST COMMAND...
    row_job test "$1" "$@"
}

launch_job() { # BUILD TEST [VARIABLE=VALUE]...
    test_job "$2" "${no_aslr[@]}" env -C "$build/$1" "${@:3}" "$top/tests/lib/launch.sh" "$2"
}

in_gcc() { # TEST
    launch_job gcc "$1"
}

with_packages() { # TEST
    launch_job gcc "$1" QH_PACKAGES="$build/package"
}

with_release() { # TEST
    launch_job release-debian "$1"
}

with_portable_release() { # TEST
    row_job test "portable/${1#tests/}" "$1" env -C "$build/release-portable" "$top/tests/lib/launch.sh" "$1"
}

as_limited_user() { # TEST
    launch_job gcc "$1" QH_PACKAGES="$build/package" QH_LIMITED=yes
}

one_year() { # TEST
    if [ -z "${YEAR_ONLY-}${YEAR_SEEDS-}${QH_SEED-}" ]; then launch_job gcc "$1" YEAR_ONLY=2194; else in_gcc "$1"; fi
}

in_clang() { # TEST
    launch_job clang "$1"
}

in_kernels() { # TEST
    launch_job kernels "$1" QH_BITS=2048
}

in_tsan() { # TEST
    [[ " $tsan_programs " != *" $1 "* ]] || launch_job tsan "$1" QH_THREADS_ONLY=1
}

in_debian13() { # TEST
    test_job "$1" scripts/testing/debian13 test "$1"
}

with_libfuzzer() { # TEST
    row_job step "libfuzzer/${1##*/fuzz_}" "$1" "${no_aslr[@]}" tests/fuzz/libfuzzer.sh "$build/clang/$1" "$log/fuzz"
}

# The runtimes of gcc 12 and clang 14 cannot place their shadow memory under the
# address randomisation of newer kernels' defaults.
find_no_aslr() {
    no_aslr=()
    if [ "$(cat /proc/sys/vm/mmap_rnd_bits 2>/dev/null || echo 0)" -gt 28 ] &&
        setarch -R true 2>/dev/null; then
        no_aslr=(setarch -R)
    fi
}

# ---- plans

plan_add() { # LANE FUNCTION ARGUMENT...
    local line

    line=$("${@:2}") || die "there is no job for \"${*:2}\": correct its row in scripts/testing/parts.sh"
    [ -z "$line" ] || jobs_of[${lane_stages[$1]}]+=$line$'\n'
}

# Each need is prepared once, however many rows have it.
plan_needs() { # ROW...
    local need row lane

    for need in "${needs_prepared[@]}"; do
        for row in "$@"; do
            [[ ,${part_needs[row]}, == *,"$need",* ]] || continue
            lane=compile
            [ "$need" != build ] || lane=first
            plan_add "$lane" job step "$lane" prepare prepare "$need" "${part_names[row]}" scripts/testing/prepare "$need"
            break
        done
    done
}

# A test that several rows would run in the same way runs in the first. Rows of the lane "alone" come before all others.
plan_tests() { # BUILD-DIRECTORY ROW...
    local directory=$1 row test part tsan_programs
    local -a tests alone=() others=()
    local -A planned=()

    shift
    tsan_programs=$(thread_programs | xargs)
    mapfile -t tests < <(make_words "$directory" TESTS)
    [ "${#tests[@]}" -gt 0 ] || die "$directory/Makefile names no tests: run scripts/test --clean"
    for test in "${chosen_tests[@]}"; do
        [[ " ${tests[*]} " == *" $test "* ]] || refuse "There is no test $test"
    done
    [ "${#chosen_tests[@]}" -eq 0 ] || tests=("${chosen_tests[@]}")
    for row in "$@"; do
        if [ "${part_lanes[row]}" = alone ]; then alone+=("$row"); else others+=("$row"); fi
    done
    for row in "${alone[@]}" "${others[@]}"; do
        for test in "${tests[@]}"; do
            if [ -z "${planned[${part_functions[row]} $test]-}" ] && part_matches "$row" "$test"; then
                planned[${part_functions[row]} $test]=1
                plan_add "${part_lanes[row]}" "${part_functions[row]}" "$test"
            fi
        done
    done
    for test in "${chosen_tests[@]}"; do
        [[ ${jobs_of[*]} == *" $test"$'\t'* ]] || refuse "The part ${chosen_parts[*]} does not run $test"
    done
    for part in "${chosen_parts[@]}"; do
        [[ ${#chosen_tests[@]} -eq 0 || ${jobs_of[*]} == *$'\t'"$part"$'\t'* ]] ||
            refuse "The part $part has none of these tests: run it by itself"
    done
}

# The tests with deadlines become one last stage. Those in the background have none, and are shaken only if they are named.
plan_shake() {
    jobs_of[shake]=${jobs_of[tests]-}${jobs_of[alone]-}
    [ -n "$chosen" ] || jobs_of[shake]=$(grep -v '^compute' <<<"${jobs_of[shake]}")
    [ -n "${jobs_of[shake]}" ] || refuse "Builds and checks of the tree cannot be shaken: name unit tests or scenarios"
    [ -n "$chosen" ] || jobs_of[compile]=$(grep $'\tprepare\tprepare\t' <<<"${jobs_of[compile]-}")
    unset 'jobs_of[tests]' 'jobs_of[alone]'
    stages+=(shake)
}

# ---- running

# The runner passes the signal on to all jobs.
interrupted() {
    trap '' INT TERM HUP
    [ -z "$runner" ] || kill "$runner" 2>/dev/null
    wait
    die "interrupted"
}

# It is waited for in the background, so that a signal is handled at once.
stage_run() { # STAGE
    local status
    local -a program=(scripts/testing/runner.py "$log/journal")

    [ -n "${jobs_of[$1]-}" ] || return 0
    say "== $1, after $((SECONDS / 60)) min $((SECONDS % 60)) s"
    [ "$1" != shake ] || program=(scripts/testing/shake.py "$log/journal" "$shake_minutes" "$([ -n "$chosen" ] && say named || say any)")
    "$python" -B "${program[@]}" "${lane_rules[@]}" <<<"${jobs_of[$1]%$'\n'}" &
    runner=$!
    wait "$runner"
    status=$?
    runner=
    [[ $status == [03] ]] || die "the stage $1 was stopped before its end, with status $status"
    return "$status"
}

# Succeeds if $log/journal has such a job. journal.py has the kinds.
journal_has() { # KIND
    local names

    names=$("$python" -B scripts/testing/journal.py "$log/journal" "$1") || die "$log/journal cannot be read"
    [ -n "$names" ]
}

# Succeeds if no job failed. $log/journal then has a record of each job.
rows_run() { # ROW...
    local stage status=0

    jobs_of=()
    # A command that repeats one failure leaves the logs of the others.
    [ -n "$chosen" ] || rm -rf "$log" || exit 1
    mkdir -p "$log" && : >"$log/journal" || exit 1
    plan_needs "$@"
    stage_run "${stages[0]}" || { say "No test has run, because the build failed." && return 1; }
    plan_tests "$build/gcc" "$@"
    [ -z "$shake_minutes" ] || plan_shake
    for stage in "${stages[@]:1}"; do
        stage_run "$stage" && continue
        status=1
        # The tests would fail for its sake, or pass with an older program.
        if journal_has unprepared; then
            say "The other tests have not run, because something that they need could not be made."
            break
        fi
    done
    return "$status"
}

summary() { # JOURNAL...
    "$python" -B scripts/testing/summary.py "$SECONDS" "$@"
}
