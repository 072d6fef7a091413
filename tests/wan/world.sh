# What the scenarios and benchmarks with replicas share. Sourced by bash after wan.sh, not run.
# shellcheck shell=bash disable=SC2034,SC2154

# One process carries the packets of all nodes. With only a node's share of busy processors, it would stall every link.
renice -n -10 -p "${process_pid[router]}" >/dev/null 2>&1 || echo "the router keeps its normal priority"

# Adds the regions r1 to rCOUNT.
world_regions() { # COUNT
    local number

    for number in $(seq "$1"); do
        wan_place[r$number]=$((10 + number)).0
    done
}

world_join() { # NAME...
    local name

    for name in "$@"; do
        node_join "$name" && soon node_is_ready "$name" || return 1
    done
}

world_client() { # NAME REGION
    client_make "$1" apps && wan_client "$1" "$2"
}

# The top of tests/bench/replicas_bench.c says what this prints.
writer() { # CLIENT change|spread COUNT
    as_client "$1" "$bin/tests/bench/qh-bench-replicas" "$2" "$(cat "$pins/co")" "$3"
}

signs_once() { # CLIENT [OPTION...]
    as_client "$1" "$bin/tests/integration/qh-client" --partition apps --pin-file "$pins/cu" --label key --once "${@:2}"
}

# ---- one application at a time that signs without a pause

app_start() { # CLIENT BUILD [OPTION...]
    coproc APP {
        QUADHSM_CONFIG=$work/$1/client.yaml exec "$2/tests/integration/qh-client" --partition apps \
            --pin-file "$pins/cu" --label key --threads 1 "${@:3}" 2>>"$work/app.log"
    }
    # shellcheck disable=SC2153 # coproc sets it
    app_pid=$APP_PID app_made=0
}

# Succeeds if the application has begun and ended a signature since the last question, and the last node matches.
app_uses() { # PATTERN
    local before=$app_made node

    echo >&"${APP[1]}" && read -r -t 60 _ app_made _ _ _ _ _ node <&"${APP[0]}" &&
        echo "$app_made signatures, the last at $node" && [ "$app_made" -gt $((before + 1)) ] && [[ $node =~ ^($1)$ ]]
}

# Succeeds if no call has failed.
app_stop() {
    local input=${APP[1]}

    exec {input}>&-
    wait "$app_pid"
}
