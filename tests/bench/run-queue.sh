#!/bin/bash
# One thread that does not block, 2 ms and 50 ms from a node, beside 32 blocking threads on the node's machine: [ROUNDS].
# The three take turns. Afterwards a second node joins, and the node in use is killed at each distance.
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
rounds=${1:-5}
round_ms=2000
declare -A titles=([rsa]=RSA-2048 [ec]=P-256)

rate() { # KEY queue|threads
    "${bench[@]}" "$@" "$round_ms" >"$work/rate" && cut -d ' ' -f 1 "$work/rate" | tr '\n' ' ' >>"$work/$1.rates"
}

# The router costs processor time, so the reference goes past it.
rate_nearby() { # KEY
    ip address add "$(node_host alpha)/32" dev lo && rate "$1" threads && ip address del "$(node_host alpha)/32" dev lo
}

move_away() { # MS
    wan_link app east "$1" && wan_link app west "$1"
}

median() { # KEY AWK-EXPRESSION
    awk "{ print $2 }" "$work/$1.rates" | sort -g | sed -n "$((rounds / 2 + 1))p"
}

node_config alpha east hsm
sed -i 's/listen: .*:7600/listen: 0.0.0.0:7700/; s/:7600/:7700/' "$work/alpha.yaml"
run cluster_make alpha
run partition_make apps
run key generate --type rsa:2048 --label rsa
run key generate --type ec:P-256 --label ec
run client_make app apps
run wan_client app south
echo "region: east" >>"$work/app/client.yaml"
bench=(env QUADHSM_CONFIG="$work/app/client.yaml" "$bin/tests/bench/qh-bench-queue" apps "$(cat "$pins/cu")")

printf '%-20s %11s %12s %13s %12s %13s\n' 'signatures a second' '32 threads' 'queue, 2 ms' 'queue, 50 ms' 'ratio, 2 ms' 'ratio, 50 ms'
for label in rsa ec; do
    for _ in $(seq "$rounds"); do
        run rate_nearby "$label"
        for distance_ms in 2 50; do
            run move_away "$distance_ms"
            run rate "$label" queue
        done
        echo >>"$work/$label.rates"
    done
    # shellcheck disable=SC2016 # awk expands them
    printf '%-20s %11d %12d %13d %12.2f %13.2f\n' "${titles[$label]}" "$(median "$label" '$1')" "$(median "$label" '$2')" \
        "$(median "$label" '$3')" "$(median "$label" '$2 / $1')" "$(median "$label" '$3 / $1')"
done

node_config beta west hsm
run node_join beta
for label in rsa ec; do
    for distance_ms in 2 50; do
        run nodes_catch_up alpha beta
        run move_away "$distance_ms"
        process_start "$label$distance_ms" "${bench[@]}" "$label" queue "$round_ms"
        run process_soon "$label$distance_ms" grep -q measuring "$work/$label$distance_ms.log"
        node_kill alpha
        process_wait "$label$distance_ms"
        check "${titles[$label]} at $distance_ms ms: the node is killed, no call fails, and each result comes once" \
            prints ' [1-9][0-9]* failovers' cat "$work/$label$distance_ms.log"
        sed -n 's/^[0-9]* a second/    &/p' "$work/$label$distance_ms.log"
        run node_restart alpha
    done
done
finish
