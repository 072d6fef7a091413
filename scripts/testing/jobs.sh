# Turns rows of parts.sh into jobs, and runs them stage by stage. Sourced by bash, not run.
#
# The functions that the rows name get one test, and print its job. $row is the row, and $log the folder of this run.
# shellcheck shell=bash disable=SC2154

python=/usr/bin/python3 # the wrapper of a version manager would change the PATH of all tests
seconds_max=900         # a job that takes longer is ended, and fails
build_seconds_max=3600  # for builds, for jobs that only get idle processors, and for all jobs of --long
runner=                 # the process id of the stage under way
settings=()             # the variables that a person needs to repeat a job
declare -A jobs_of=()   # the lines for runner.py, by stage

# ---- jobs

job() { # step|test LANE PART NAME REPEAT-ARGUMENTS COMMAND...
    local seconds=$seconds_max repeat=("${settings[@]}" scripts/test) IFS=' '

    [[ $size != long && $2 != first && $2 != compile && $2 != compute ]] || seconds=$build_seconds_max
    [ "$size" != long ] || repeat+=(--long)
    printf '%s\t' "$2" "$seconds" "$3" "$1" "$4" "$log/$3/${4#tests/}.log" "${repeat[*]} $5"
    [ "$2" != compute ] || printf '%s\t' nice -n 19
    IFS=$'\t'
    printf '%s\n' "${*:6}"
}

test_job() { # TEST COMMAND...
    job test "${part_lanes[row]}" "${part_names[row]}" "$1" "${part_names[row]} $1" "${@:2}"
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

as_limited_user() { # TEST
    launch_job gcc "$1" QH_PACKAGES="$build/package" QH_LIMITED=yes
}

in_clang() { # TEST
    launch_job clang "$1"
}

in_tsan() { # TEST
    [[ " $tsan_programs " != *" $1 "* ]] || launch_job tsan "$1" QH_THREADS_ONLY=1
}

in_debian13() { # TEST
    test_job "$1" scripts/testing/debian13 test "$1"
}

# Each run begins with the corpus of the tree, so that the seed decides what libFuzzer tries. Its own status
# for a finding is 77, which would be a skip.
with_libfuzzer() { # TEST
    local name=${1##*/fuzz_} given=() found=$log/fuzz/found/${1##*/fuzz_}

    rm -rf "$found" && mkdir -p "$found"
    [ ! -d "tests/fuzz/corpus/$name" ] || given=("tests/fuzz/corpus/$name")
    job step "${part_lanes[row]}" fuzz "libfuzzer/$name" "fuzz $1" "${no_aslr[@]}" "$build/clang/$1" \
        -seed="${QH_SEED:-1}" -runs="$FUZZ_RUNS" -max_total_time="$FUZZ_SECONDS" -reload=0 -timeout=120 \
        -error_exitcode=66 -rss_limit_mb=2048 -artifact_prefix="$log/fuzz/failed-$name-" "$found" "${given[@]}"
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
            plan_add "$lane" job step "$lane" prepare "$need" "${part_names[row]}" scripts/testing/prepare "$need"
            break
        done
    done
}

# A test that several rows would run in the same way runs in the first. Rows of the lane "alone" come before all others.
plan_tests() { # ROW...
    local row test part tsan_programs
    local -a tests alone=() others=()
    local -A planned=()

    tsan_programs=$(thread_programs | xargs)
    mapfile -t tests < <(make_words gcc TESTS)
    [ "${#tests[@]}" -gt 0 ] || die "build/gcc/Makefile names no tests: run scripts/test --clean"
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

    [ -n "${jobs_of[$1]-}" ] || return 0
    say "== $1, after $((SECONDS / 60)) min $((SECONDS % 60)) s"
    "$python" -B scripts/testing/runner.py "$log/journal" "${lane_widths[@]}" <<<"${jobs_of[$1]%$'\n'}" &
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
    plan_tests "$@"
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
