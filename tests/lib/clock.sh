# Wrong clocks for a test scenario, by libfaketime (Debian: libfaketime). Sourced by bash after scenario.sh, not run.
# shellcheck shell=bash disable=SC2154
clock_library=$(faketime_find)
[ -n "$clock_library" ] || skip "libfaketime is not installed"
clock_library+=${LD_PRELOAD:+:$LD_PRELOAD}

# Sets the clock of everything that starts from now on, and of what was started after an earlier call.
clock() { # +DAYSd | -HOURSh
    echo "$1" >"$work/clock.new" && mv "$work/clock.new" "$work/clock"
    export FAKETIME_TIMESTAMP_FILE=$work/clock FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0
    export FAKETIME_CACHE_DURATION=1 LD_PRELOAD=$clock_library
}

# Starts a node with a clock of its own.
node_start_at() { # NAME OFFSET
    process_start "$1" env -u FAKETIME_TIMESTAMP_FILE FAKETIME="$2" FAKETIME_DONT_FAKE_MONOTONIC=1 \
        FAKETIME_FORCE_MONOTONIC_FIX=0 LD_PRELOAD="$clock_library" "$bin/quadhsmd" --config "$work/$1.yaml"
    node_await_answer "$1"
}
