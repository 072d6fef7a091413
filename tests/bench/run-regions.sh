#!/bin/bash
# A pair of nodes in each of 12 and then 23 regions (QH_REGIONS), and a witness: how fast a key spreads, and what idle
# nodes and clients cost. doc/performance.md has the main figures.
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
# shellcheck source=tests/wan/world.sh
. "$top_srcdir/tests/wan/world.sh"
read -ra sizes <<<"${QH_REGIONS:-12 23}"
idle_s=${QH_IDLE_SECONDS:-15}
ring=${sizes[-1]}
# No figure includes a login, and each node needs one to join.
export LD_PRELOAD=$bin/tests/lib/.libs/quickhash.so

# The regions lie on a ring, 20 ms from one to the next.
place_region() { # NUMBER
    local other steps

    for other in $(seq $(($1 - 1))); do
        steps=$(($1 - other))
        wan_link "r$1" "r$other" $((20 * (steps < ring - steps ? steps : ring - steps))) || return 1
    done
}

pair_config() { # NUMBER ROLE
    node_config "a$1" "r$1" "$2"
    node_config "b$1" "r$1" "$2"
}

# Prints the time in s, the processor time in ns, and the bytes that were sent and received.
counters() { # NAME
    echo "$EPOCHREALTIME $(cat "/proc/${process_pid[$1]}"/task/*/schedstat | awk '{ sum += $1 } END { printf "%.0f", sum }')" \
        $(($(wan_sent "$1" all) + $(wan_sent all "$1")))
}

measure_idle() { # NODES
    local -A names=([leader]=a1 [voter]=a2 [replica]=a3 [client]=idle) before=()
    local what process

    process_start idle env QUADHSM_CONFIG="$work/idle/client.yaml" "$bin/tests/bench/qh-bench-replicas" idle "$(cat "$pins/co")" 1000
    sleep 5
    for what in "${!names[@]}"; do
        before[$what]=$(counters "${names[$what]}")
    done
    sleep "$idle_s"
    for what in leader voter replica client; do
        process=/proc/${process_pid[${names[$what]}]}
        echo "$what $1 ${before[$what]} $(counters "${names[$what]}")" \
            "$(awk '/^RssAnon/ { print $2 }' "$process/status") $(find "$process/fd" -mindepth 1 | wc -l)"
    done | awk '{ printf "| %s | %d | %.2f %% | %.1f MiB | %d | %.1f kB/s |\n",
        $1, $2, ($7 - $4) / ($6 - $3) / 1e7, $9 / 1024, $10, ($8 - $5) / ($6 - $3) / 1000 }' >>"$work/idle.rows"
    process_stop idle
    check "the leader has stayed" node_leads a1
}

signs_in_region() { # NUMBER
    app_start "app$1" "$bin" --label "key$size"
    soon app_uses "[ab]$1" && app_stop
}

signs_everywhere() {
    local number

    for number in $(seq "$size"); do
        signs_in_region "$number" || return 1
    done
}

world_regions "$ring"
pair_config 1 hsm
pair_config 2 hsm
node_config omega r3 witness
run cluster_make a1 b1 a2 b2 omega
run partition_make apps
run world_client idle r8
# This client has no distance to any node, so that it sees at once when a node has a key.
run client_make observer apps
echo 'region: r1' >>"$work/observer/client.yaml"

made=0
for size in "${sizes[@]}"; do
    for number in $(seq $((made < 2 ? 3 : made + 1)) "$size"); do
        pair_config "$number" replica
        run world_join "a$number" "b$number"
    done
    for number in $(seq $((made + 1)) "$size"); do
        run world_client "app$number" "r$number"
        run place_region "$number"
    done
    made=$size
    given_leader a1
    run as_client app1 key generate --type ec:P-256 --label "key$size"
    check "all $((2 * size)) nodes serve" prints " $((2 * size))\$" writer observer spread 11
    awk '{ printf "| %d | %d ms | %d ms |\n", $3 + 1, $1, $2 }' "$work/printed" >>"$work/spread.rows"
    measure_idle $((2 * size + 1))
    check "a key from the first region signs in all $size" signs_everywhere
done
echo '| nodes | the change is acknowledged | the last replica has it |'
cat "$work/spread.rows"
echo '| idle | nodes | processor | memory | descriptors | traffic |'
for what in leader voter replica client; do
    grep "^| $what" "$work/idle.rows"
done
finish
