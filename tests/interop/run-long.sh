#!/bin/bash
# Keys that are used on much data: with many threads at once, which must not cost a node much memory,
# and with a node that is killed in the middle.
#
# Reads top_builddir, and what tests/interop/lib.sh names. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
[ -x "$bin/tests/interop/qh-long" ] || give_up "tests/interop/qh-long is not built"
start_pair

threads=32
memory_max_mib=256 # what the uses of so many threads may add to a node

long_uses() { # THREADS MIB
    "$bin/tests/interop/qh-long" "$MODULE" interop "$PIN_FILE" "$@"
}

declare -A before

note() { # COMMAND
    before[alpha]=$("$1" alpha)
    before[beta]=$("$1" beta)
}

# ---- memory

# The peak from now on, not that of the start, when passwords were hashed. Only root may ask for this.
forget_peak() { # NODE
    printf 5 2>/dev/null >"/proc/${node_pid[$1]}/clear_refs" || true
}

peak_kib() { # NODE
    sed -n 's/^VmHWM:[^0-9]*\([0-9]*\) kB$/\1/p' "/proc/${node_pid[$1]}/status"
}

check "one thread signs and encrypts" long_uses 1 2
forget_peak alpha
forget_peak beta
note peak_kib
check "$threads threads sign 64 MiB and encrypt 16 MiB each, at the same time" long_uses "$threads" 64
grew=0
for node in alpha beta; do
    peak=$(peak_kib "$node")
    printf '%s: at most %s MiB before, %s MiB after\n' "$node" $((before[$node] >> 10)) $((peak >> 10))
    [ $((peak - before[$node])) -le "$grew" ] || grew=$((peak - before[$node]))
done
check "a node needs at most $memory_max_mib MiB more for that" [ "$grew" -le $((memory_max_mib << 10)) ]

# ---- the death of a node

# Of processor time, in hundredths of a second.
ticks() { # NODE
    local -a fields

    read -ra fields <"/proc/${node_pid[$1]}/stat"
    echo $((fields[13] + fields[14]))
}

# Sets @busy to the node that works for the application.
finds_busy() {
    local node

    for node in alpha beta; do
        if [ $(($(ticks "$node") - before[$node])) -ge 30 ]; then
            busy=$node
            return 0
        fi
    done
    return 1
}

note ticks
busy=
process_start application "$bin/tests/interop/qh-long" "$MODULE" interop "$PIN_FILE" 1 2048
until finds_busy; do
    process_runs application || give_up "the application has ended: $(cat "$work/application.log")"
    sleep 0.02
done
node_kill "$busy"
check "$busy is killed while the application signs 2 GiB" process_runs application
check "the application gets the right signature nevertheless" process_wait application
cat "$work/application.log"
finish
