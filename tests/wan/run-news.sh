#!/bin/bash
# A program uses a new key before its far replica has heard of it, also during an upgrade from ccef57a9.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
# shellcheck source=tests/wan/world.sh
. "$top_srcdir/tests/wan/world.sh"

released_find ccef57a9 || skip "$released"

news() { # tell|flood USER
    "$bin/tests/wan/qh-news" "$1" "$(cat "$pins/co")" "$work/home/client.yaml" "$work/$2/client.yaml"
}

# At the longer distance the replica cannot confirm a refusal in time, so the library asks again.
check_news() { # WHERE
    local round_trip_ms

    for round_trip_ms in 70 300; do
        run wan_link east west "$round_trip_ms"
        check "new labels and names are known at once $1, $round_trip_ms ms away" news tell abroad
    done
}

run_build() { # FOLDER NAME...
    local name

    wan_link east west 2 || return
    for name in "${@:2}"; do
        node_daemon[$name]=$1/quadhsmd
        node_stop "$name" && node_restart "$name" || return
    done
    # A change through the replica waits until it follows a leader again.
    writer abroad change 1
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma west replica
node_daemon[alpha]=$released/quadhsmd node_daemon[beta]=$released/quadhsmd
run cluster_make alpha beta gamma
run partition_make apps
run world_client home east
run world_client abroad west
run nodes_catch_up alpha beta gamma
run wan_cut abroad east

check_news "under an older leader"
run run_build "$released" gamma
run run_build "$bin" alpha beta
check_news "at an older replica"
run run_build "$bin" gamma
check_news "after the upgrade"
check "a flood of searches for unknown keys neither fills the log nor stops changes" news flood home
finish
