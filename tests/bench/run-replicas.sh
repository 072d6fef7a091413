#!/bin/bash
# What four replicas at a distance of 200 ms cost a change, what an application beside them gets, and what
# `cluster prefer` saves. doc/performance.md has the main figures.
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
# shellcheck source=tests/wan/world.sh
. "$top_srcdir/tests/wan/world.sh"
rounds=${QH_ROUNDS:-7}
replicas=(far1 far2 far3 far4)

# Appends the writer's line to a series.
measure() { # SERIES CLIENT COUNT
    writer "$2" change "$3" >>"$work/$1.series" || give_up "the client $2 could not make its keys"
}

median() { # SERIES [COLUMN]
    cut -d ' ' -f "${2:-1}" "$work/$1.series" | sort -n | awk '{ value[NR] = $1 } END { print value[int(NR / 2) + 1] }'
}

# Three voters in regions of their own, and a client beside the first, which leads.
voters_make() { # CLUSTER
    local number

    for number in 1 2 3; do
        node_config "$1$number" "r$number" hsm
    done
    export QUADHSM_CONFIG=$work/$1-admin/client.yaml
    node_init "${1}1" "$1-admin" && soon node_is_ready "${1}1" && world_join "${1}2" "${1}3" &&
        partition_make apps && world_client "$1" r1 && echo 'region: r1' >>"$work/$1/client.yaml" && soon node_lead "${1}1"
}

voters_apart() { # ROUND_TRIP_MS
    wan_link r1 r2 "$1" && wan_link r1 r3 "$1" && wan_link r2 r3 "$1"
}

# The clusters take turns, so that a slow phase of the machine hits both.
compare() { # ROUND_TRIP_MS COUNT
    run voters_apart "$1"
    for _ in $(seq "$rounds"); do
        measure "plain$1" plain "$2"
        measure "grown$1" grown "$2"
        run nodes_catch_up grown1 "${replicas[@]}"
    done
    run node_leads plain1
    run node_leads grown1
    paste "$work"/{plain,grown}"$1".series | awk '{ printf "%.2f\n", $4 / $1 }' | sort -n >"$work/ratio.series"
    printf '| a change at the leader, voters %s ms apart: without and with replicas | %s ms, %s ms; ratio %s (%s to %s) |\n' \
        "$1" "$(median "plain$1")" "$(median "grown$1")" "$(median ratio)" \
        "$(head -n 1 "$work/ratio.series")" "$(tail -n 1 "$work/ratio.series")"
}

# Far replicas would not share the voters' disk.
unmount_replicas() {
    umount --lazy "${replicas[@]/#/$work/}"
}

world_regions 3
run voters_make plain
run voters_make grown
at_end unmount_replicas
for name in "${replicas[@]}"; do
    node_config "$name" west replica
    mkdir "$work/$name"
    run mount -t tmpfs -o mode=700 tmpfs "$work/$name"
done
run world_join "${replicas[@]}"
run world_client abroad west
for region in r1 r2 r3; do
    run wan_link west "$region" 200
done

compare 2 200
compare 10 80
measure abroad abroad 15
echo "| a signature beside the leader, and beside a replica | $(median grown10 2) ms, $(median abroad 2) ms |"
echo "| a change through a replica | $(median abroad) ms |"

run wan_link r3 r1 80
run wan_link r3 r2 80
given_leader grown3
measure elsewhere grown 15
run officer cluster prefer r1
run wait_for 30 node_leads grown1
measure preferred grown 15
echo "| a change with the leader 80 ms away, and after \`cluster prefer\` | $(median elsewhere) ms, $(median preferred) ms |"
check "the far application has used a replica" grep ' far.$' "$work/abroad.series"
finish
