#!/bin/bash
# Compares this build's node with an optimised one of the release ccef57a9: its processor time for a new P-256 pair with
# 8 callers, and its time until it is ready after a kill with QH_OBJECTS keys (100,000).
#
# The speed of a shared machine drifts, so the two nodes take turns in five rounds. A line has the median of each node,
# and ends with the median of the rounds' ratios. QH_RELEASED names another quadhsmd as the reference.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
count=${QH_OBJECTS:-100000}
pairs=${QH_PAIRS:-4000} # in each round
rounds=5

# Each node is a cluster of its own. The commands that follow go to this one.
turn_to() { # NODE
    QUADHSM_CONFIG=$work/$1-admin/client.yaml
}

cluster_anew() { # NODE
    [ -z "${node_pid[$1]:-}" ] || node_kill "$1"
    rm -rf "${work:?}/$1" "$work/$1-admin" "$work/$1.key"
    turn_to "$1"
    node_config "$1" east hsm
    node_init "$1" "$1-admin" && wait_for 20 node_is_ready "$1" && partition_make apps
}

keys_make() { # OPTION...
    "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" "$@"
}

# Of all threads, also those that have ended.
processor_ms() { # NODE
    awk -v hertz="$(getconf CLK_TCK)" '{ printf "%d\n", ($14 + $15) * 1000 / hertz }' "/proc/${node_pid[$1]}/stat"
}

measure_pairs() { # NODE
    local before

    before=$(processor_ms "$1")
    keys_make --pairs --threads 8 --count "$pairs" || return
    echo $((($(processor_ms "$1") - before) * 1000 / pairs)) >>"$work/$1.pair"
}

# Asking the node in a loop would take a processor from it, so this follows its log. A single node is ready when it
# logs its start.
measure_start() { # NODE
    local from_us=${EPOCHREALTIME/./} log

    : >"$work/$1.log"
    process_start "$1" "${node_daemon[$1]}" --config "$work/$1.yaml"
    exec {log}< <(exec tail -n +1 -f --pid "${node_pid[$1]}" "$work/$1.log")
    timeout 120 grep -q ' started: ' <&"$log" || return
    echo $(((${EPOCHREALTIME/./} - from_us) / 1000)) >>"$work/$1.ready"
    processor_ms "$1" >>"$work/$1.start"
    exec {log}<&-
    node_is_ready "$1" && node_kill "$1"
}

take_turns() { # FUNCTION
    local -a order=(this release)
    local round name

    for ((round = 0; round < rounds; round++)); do
        for name in "${order[@]}"; do
            turn_to "$name"
            run "$1" "$name"
        done
        order=("${order[1]}" "${order[0]}")
    done
}

median() {
    sort -g | sed -n "$((rounds / 2 + 1))p"
}

report() { # FIGURE TEXT
    printf '%-48s %10s %10s %7.2f\n' "$2" "$(median <"$work/this.$1")" "$(median <"$work/release.$1")" \
        "$(paste "$work/this.$1" "$work/release.$1" | awk '{ print $1 / $2 }' | median)"
}

[ -n "${QH_RELEASED:-}" ] || released_find ccef57a9-optimised || skip "$released"
node_daemon=([this]=$bin/quadhsmd [release]=${QH_RELEASED:-$released/quadhsmd})
printf '%-48s %10s %10s %7s\n' "medians of $rounds rounds" 'this build' release ratio

for name in this release; do
    run cluster_anew "$name"
    run keys_make --pairs --count 100 # The first login hashes the PIN.
done
take_turns measure_pairs
report pair "new P-256 pair, node's processor time in us"

for name in this release; do
    run cluster_anew "$name"
    run keys_make --threads 32 --count "$count"
    node_kill "$name"
done
take_turns measure_start
report ready "ready with $count keys, ms after the start"
report start "processor time of that start in ms"
