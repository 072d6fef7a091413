# What the parts of scripts/test do. Sourced by bash, not run. Each function gets the tests of its part
# as arguments, and counts its results.
# shellcheck shell=bash disable=SC2154

scenario_jobs=3         # they wait more than they compute, and each has addresses of its own
unit_jobs=$((jobs + 1)) # half of the time they wait

build_gcc() {
    configure_in gcc &&
        step gcc "gcc, warnings are errors" \
            make -k -j"$jobs" -C "$build/gcc" everything CFLAGS='-g1 -O2 -Werror'
}

quick_tests() { # TEST...
    run_tests gcc "$unit_jobs" "$@"
}

show_ends() { # TEST...
    local test

    for test in "$@"; do
        say "   $test:"
        tail -n 20 "$build/gcc/$test.log" 2>/dev/null | sed 's/^/   /'
    done
}

scenarios() { # TEST...
    run_tests gcc "$scenario_jobs" "$@"
    show_ends "$@"
}

one_by_one() { # TEST...
    run_tests gcc 1 "$@"
    show_ends "$@"
}

# Automake generates sources first only for `all` and `check`, and not for the targets that these parts name.
generate_sources() { # NAME
    local -a sources

    mapfile -t sources < <(make_words "$1" BUILT_SOURCES)
    bounded "$log/$1-generate.log" make -C "$build/$1" "${sources[@]}" && return
    count_failed "generating sources" "$log/$1-generate.log"
    return 1
}

# Only the folders whose code runs often are optimised. The rest would take longer to optimise than to run.
make_sanitized() { # NAME WHAT FOLDERS FLAGS TARGET... [VARIABLE=VALUE]...
    step "$1" "$2" make -k -j"$jobs" -C "$build/$1" "${@:5}" CFLAGS="-g1 $(optimised_in "$3") $4 -Werror"
}

# One build for three parts: warnings, sanitized unit tests, fuzzing.
make_with_clang() { # TARGET...
    local unfuzzed='tests/unit tests/bench tests/drill tests/search tests/sim tests/torture tools'

    unfuzzed+=' tests/emulated src/crypto/lanes src/crypto/avx2 src/crypto/avx512'

    # With all checks of UBSan, clang needs minutes for the files of unrolled vector code. ASan
    # finds what the omitted ones would.
    make_sanitized clang "clang, warnings are errors" "$busy_folders" \
        "$(flags_in "$unfuzzed" -fno-sanitize=fuzzer-no-link '')" "$@" \
        KERNEL_CFLAGS=-fno-sanitize=alignment,null,object-size,pointer-overflow,array-bounds
}

configure_clang() {
    configure_in clang CC=clang --enable-fuzz CFLAGS='-g1 -O1' && generate_sources clang
}

# Everything is compiled, and only the unit tests and the fuzz targets are linked.
build_clang() {
    local -a targets
    local objects

    configure_clang || return
    # shellcheck disable=SC2016 # make expands it
    objects='foreach program,$(PROGRAMS) $(check_PROGRAMS) $(EXTRA_PROGRAMS),'
    # shellcheck disable=SC2016
    objects+='$($(subst -,_,$(subst /,_,$(program)))_OBJECTS)'
    mapfile -t targets < <(make_words clang check_LTLIBRARIES "$objects" UNIT_TESTS FUZZ_TESTS)
    make_with_clang "${targets[@]}"
}

address_tests() {
    local -a programs

    configure_clang || return
    mapfile -t programs < <(make_words clang UNIT_TESTS)
    make_with_clang "${programs[@]}" tests/lib/quickhash.la
    run_tests clang "$unit_jobs" "${programs[@]}"
}

fuzz() {
    local -a targets
    local target name seconds

    configure_clang || return
    mapfile -t targets < <(make_words clang FUZZ_TESTS)
    make_with_clang "${targets[@]}" || return
    seconds=$((FUZZ_SECONDS / ${#targets[@]}))
    for target in "${targets[@]}"; do
        name=${target##*/fuzz_}
        mkdir -p "$build/clang/corpus/$name" "$build/clang/given/$name"
        cp -r "tests/fuzz/corpus/$name/." "$build/clang/given/$name" 2>/dev/null
        step "fuzz-$name" "fuzz_$name, $((seconds > 2 ? seconds : 2)) s" \
            "${no_aslr[@]}" "$build/clang/$target" -max_total_time=$((seconds > 2 ? seconds : 2)) \
            -timeout=120 -rss_limit_mb=2048 -artifact_prefix="$build/clang/failed-$name-" \
            "$build/clang/corpus/$name" "$build/clang/given/$name"
        say "   $(grep '^Done' "$log/fuzz-$name.log")"
    done
}

thread_programs() {
    grep -rl '^TEST_MAIN_WITH_THREADS' tests/unit | sed 's|[^/]*$|unit|' | sort -u
}

make_with_tsan() { # PROGRAM...
    configure_in tsan --enable-sanitize=thread CFLAGS='-g1 -O1' && generate_sources tsan &&
        make_sanitized tsan "ThreadSanitizer" 'src raft-glue proto' '' "$@" tests/lib/quickhash.la
}

build_tsan() {
    local -a programs

    mapfile -t programs < <(thread_programs)
    make_with_tsan "${programs[@]}"
}

thread_tests() {
    local -a programs

    mapfile -t programs < <(thread_programs)
    QH_THREADS_ONLY=1 run_tests tsan "$unit_jobs" "${programs[@]}"
}

# The parts asan and tsan run the same program with few rounds.
hostile_hosts() {
    local program=tests/unit/host/unit
    local -x QH_HOST_ROUNDS=${QH_HOST_ROUNDS:-1000}

    configure_clang && make_with_clang "$program" tests/lib/quickhash.la && run_tests clang 1 "$program"
    make_with_tsan "$program" && QH_THREADS_ONLY=1 run_tests tsan 1 "$program"
}

# The inner `make check` runs the tests of the tree alone: the value given for
# TESTS on this command line holds for it too. Compiled without optimisation, which is
# quick, and shows that such a build has no warnings either.
distribution() {
    # shellcheck disable=SC2016 # make expands it
    step distcheck "make distcheck" \
        env VERBOSE=1 make -j"$jobs" -C "$build/gcc" distcheck DISTCHECK_CONFIGURE_FLAGS='CFLAGS=-O0' \
        CFLAGS='-O0 -Werror' check_PROGRAMS= check_LTLIBRARIES= TESTS='$(TREE_CHECKS)'
}

# The tree on Debian 13, in a system with a network of its own: unit tests, drill, PKCS#11 conformance.
on_debian13() { # build|test|drill
    local file=$log/debian13-$1.log status good bad

    bounded "$file" scripts/debian13 "--$1"
    status=$?
    if [ "$status" -eq 77 ]; then
        skipped=$((skipped + 1))
        say "   skipped: $(tail -n 1 "$file")"
        return
    fi
    read -r _ good bad < <(sum_log "$file")
    passed=$((passed + good))
    failed=$((failed + bad))
    if [ "$status" -ne 0 ] && [ "$bad" -eq 0 ]; then
        count_failed "scripts/debian13 ended without a count of its failures"
    fi
    [ "$status" -ne 0 ] || return 0
    note_failure "scripts/debian13 --$1" "$file"
    show_log "$file"
}

build_debian13() {
    on_debian13 build
}

test_debian13() {
    on_debian13 test
}

drill_debian13() {
    on_debian13 drill
}
