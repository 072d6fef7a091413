# How scripts/test runs a part: lanes, time limits, build directories, counting, and the summary.
# Sourced by bash, not run.
#
# What is counted: each check of a Check program, what a test script or fuzz target counts
# itself, and one for each build and each other check named in the output. The
# sanitizer parts run the unit tests again and are counted as tests of their own.
# shellcheck shell=bash disable=SC2154

build=$top/build
log=$build/log
jobs=$(nproc)
ticks=$(getconf CLK_TCK)
make_seconds_max=2700 # a make that takes longer is ended, and fails
passed=0
failed=0
skipped=0
lane=     # the lane of this process; empty in the main process
lanes=()  # the process ids of the lanes under way
running=  # the process id of the command under way
gently=() # how to start commands that yield to others
summary=()

# A part has a name and a function, which counts its own results.
part() { # NAME FUNCTION [ARGUMENT...]
    if [ -z "$lane" ]; then
        run_part "$@"
        return
    fi
    say "-- $1: started"
    run_part "$@" >"$log/$lane.part"
    flock "$log/lock" cat "$log/$lane.part"
}

run_part() { # NAME FUNCTION [ARGUMENT...]
    local name=$1 passed_before=$passed failed_before=$failed start=$SECONDS line
    local process=$BASHPID processor

    processor=$(processor_seconds "$process")
    shift
    say "== $name"
    "$@"
    line=$(printf '%-20s %5d passed %3d failed %5d s %5d s CPU' "$name" $((passed - passed_before)) \
        $((failed - failed_before)) $((SECONDS - start)) \
        $(($(processor_seconds "$process") - processor)))
    say "$line"
    summary+=("$line")
}

# The processor time of all commands that a process has waited for.
processor_seconds() { # PROCESS-ID
    awk -v ticks="$ticks" '{ sub(/.*\) /, ""); print int(($14 + $15) / ticks) }' "/proc/$1/stat"
}

# Run lanes side by side, each in a process of its own, and add up their counts.
side_by_side() { # LANE...
    local name counts
    local -a lines

    for name in "$@"; do
        rm -f "$log/$name.counts"
        run_lane "$name" &
        lanes+=($!)
    done
    wait "${lanes[@]}"
    lanes=()
    for name in "$@"; do
        mapfile -t lines < <(cat "$log/$name.counts")
        read -ra counts <<<"${lines[0]-}"
        if [ "${#counts[@]}" -ne 3 ]; then
            count_failed "the lane $name ended before its last part"
            continue
        fi
        passed=$((passed + counts[0]))
        failed=$((failed + counts[1]))
        skipped=$((skipped + counts[2]))
        summary+=("${lines[@]:1}")
    done
}

run_lane() { # LANE
    trap interrupted TERM
    lane=$1
    lanes=()
    summary=()
    passed=0
    failed=0
    skipped=0
    parts_run "$lane"
    printf '%s\n' "$passed $failed $skipped" "${summary[@]}" >"$log/$lane.counts"
}

count_passed() { # WHAT
    passed=$((passed + 1))
    say "   ok: $1"
}

count_failed() { # WHAT [LOG]
    failed=$((failed + 1))
    say "   FAILED: $1"
    note_failure "$@"
    if [ $# -gt 1 ]; then
        show_log "$2"
    fi
}

# Keep the gist of a failure for the end of the output, because some services show only that.
note_failure() { # WHAT [LOG]
    {
        say "  $1"
        [ $# -lt 2 ] || failure_lines "$2" | cut -c 1-200 | sed 's/^/    | /'
    } >>"$log/failures" 2>/dev/null
}

show_log() { # FILE
    say "   ---- ${1#"$top"/}, its last 200 lines"
    tail -n 200 "$1" 2>/dev/null | sed 's/^/   | /'
    say "   ----"
}

# Run a command with a bound on its time, its output in a file. It is waited for in
# the background, so that an interrupted run can end it and its children.
bounded() { # FILE COMMAND...
    local file=$1 status

    shift
    timeout -k 10 "$make_seconds_max" "${gently[@]}" "$@" >"$file" 2>&1 </dev/null &
    running=$!
    wait "$running"
    status=$?
    running=
    return "$status"
}

# timeout passes the signal on to everything that it started. So does a lane.
interrupted() {
    local process

    trap '' INT TERM HUP
    for process in $running "${lanes[@]}"; do
        kill "$process" 2>/dev/null
    done
    wait
    [ -n "$lane" ] || say "interrupted" >&2
    exit 1
}

# One step that passes or fails as a whole; its output goes to a log.
step() { # LOG-NAME WHAT COMMAND...
    local file=$log/$1.log what=$2

    shift 2
    if bounded "$file" "$@"; then
        count_passed "$what"
    else
        count_failed "$what" "$file"
        return 1
    fi
}

# A distcheck that failed leaves its sources read-only.
remove_dir() { # DIR
    chmod -R u+w "$1" 2>/dev/null
    rm -rf "$1"
}

# Configure a build directory, again if it was with other arguments.
configure_in() { # NAME ARGUMENT...
    local dir=$build/$1

    # make brings the Makefile itself up to date, here and not in make_words.
    if [ -f "$dir/config.status" ] && [ "$(cat "$dir/arguments" 2>/dev/null)" = "$*" ] &&
        bounded "$log/$1-configure.log" make -C "$dir" Makefile; then
        return 0
    fi
    remove_dir "$dir"
    mkdir -p "$dir"
    if ! bounded "$log/$1-configure.log" env -C "$dir" "$top/configure" -q "${@:2}"; then
        count_failed "configure ${*:2}" "$log/$1-configure.log"
        return 1
    fi
    say "$*" >"$dir/arguments"
}

# The words of variables of a build directory's Makefile.
make_words() { # NAME VARIABLE...
    {
        printf 'include Makefile\nqh-words:\n'
        printf '\t@echo'
        # shellcheck disable=SC2016 # make expands it
        printf ' $(%s)' "${@:2}"
    } |
        make -s -C "$build/$1" -f - qh-words 2>/dev/null | tr -s ' ' '\n' | grep -v '^$'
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

# Shell code before each test that leaves its wall and processor time in TEST.times. make expands it first.
# shellcheck disable=SC2016
timed='begin=$$(date +%s); trap '\''{ times; echo $$(($$(date +%s) - begin)); } >"$$b.times"'\'' EXIT;'

# Run tests in a build directory and count them. Automake keeps of each a log and a .trs
# file with its result.
run_tests() { # NAME JOBS TEST...
    local name=$1 test_jobs=$2 test
    local -a logs=()

    shift 2
    if [ $# -eq 0 ]; then
        count_failed "$name: no tests found"
        return
    fi
    for test in "$@"; do
        rm -f "$build/$name/$test.log" "$build/$name/$test.trs"
        logs+=("$test.log")
    done
    bounded "$log/$name${lane:+-$lane}-tests.log" \
        "${no_aslr[@]}" make -k -j"$test_jobs" -C "$build/$name" "${logs[@]}" TESTS_ENVIRONMENT="$timed"
    for test in "$@"; do
        count_test "$name" "$test"
    done
}

count_test() { # NAME TEST
    local file=$build/$1/$2.log outcome good bad reason

    read -r outcome good bad < <(test_outcome "$build/$1/$2")
    case $outcome in
    missing)
        count_failed "$2: it could not be built or run" "$log/$1${lane:+-$lane}-tests.log"
        return
        ;;
    skipped)
        skipped=$((skipped + 1))
        say "   skipped: $2: $(sed '1!d; s/^skipped: //' "$file")"
        return
        ;;
    died) say "   $2 ended without a count of its failures:" ;;
    esac
    while [[ $2 == */unit ]] && read -r _ reason; do
        skipped=$((skipped + 1))
        say "   skipped: a suite of $2: $reason"
    done < <(grep '^skipped: ' "$file")
    passed=$((passed + good))
    failed=$((failed + bad))
    if [ "$bad" -gt 0 ]; then
        say "   FAILED: $2"
        note_failure "$1/$2" "$file"
        show_log "$file"
    fi
}

# From lines such as "1m2.50s 0m0.75s", of the shell itself and of its children, and the wall time.
print_times() { # FILE...
    awk -v top="$build/" 'FNR == 2 { split($0, t, /[ms ]+/); processor = t[1] * 60 + t[2] + t[3] * 60 + t[4] }
        FNR == 3 { sub(/\.times$/, "", FILENAME); sub(top, "", FILENAME)
                   printf "  %-60s %5d s %5d s CPU\n", FILENAME, $1, processor }' "$@"
}

# So that the next person who wants a shorter run sees where to begin.
show_slowest() {
    local -a files

    mapfile -t files < <(find "$build" -name '*.times' -path '*/tests/*')
    [ "${#files[@]}" -gt 0 ] || return
    say
    say "The tests that took the most processor time"
    print_times "${files[@]}" | sort -rn -k 4,4 | head -n 10
}

finish() {
    say
    say "Summary ($((SECONDS / 60)) min $((SECONDS % 60)) s, $skipped skipped; logs in build/log and beside the tests)"
    [ "${#summary[@]}" -eq 0 ] || printf '  %s\n' "${summary[@]}"
    if [ "$failed" -eq 0 ]; then
        show_slowest
    else
        say
        say "What failed"
        cat "$log/failures"
    fi
    say
    say "$passed passed, $failed failed"
    [ "$failed" -eq 0 ]
}
