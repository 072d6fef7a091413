#!/bin/bash
# Counts the elections of a cluster in which nothing fails: run-stability.sh [-m MINUTES] [-b BUSY_LOOPS] [-r BUILD]. Needs root.
#
# A quad with a witness has the distances of run-faults.sh, and loses 2 % of the packets between its regions. Every 5 to 15
# seconds, each write of every disk takes 300 ms for a second. An application makes one key after the other. The defaults
# are 30 minutes, and one busy loop for each processor.
#
# With -r, a second cluster runs the programs of that build directory at the same time, so both meet the same pauses of the
# machine. The exit status is then 1 if this build has at least two elections more.
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"

LOSS_PERCENT=2
STALL_MS=300

minutes=30 busy_loops=$(nproc) clusters=(this)
declare -A builds=([this]=$bin) first_terms=()

cluster_start() { # CLUSTER
    local quadhsm=${builds[$1]}/quadhsm member name region role
    local -x QUADHSM_CONFIG=$work/$1-admin/client.yaml

    for member in alpha:east:hsm beta:east:hsm gamma:west:hsm delta:west:hsm omega:north:witness; do
        IFS=: read -r name region role <<<"$1-$member"
        node_daemon[$name]=${builds[$1]}/quadhsmd
        node_config "$name" "$region" "$role"
        if [ "$name" = "$1-alpha" ]; then
            run node_init "$name" "$1-admin"
        else
            run node_join "$name"
        fi
        run soon node_is_ready "$name"
    done
    run partition_make apps
    run client_make "$1-app" apps
    run wan_client "$1-app" east
    run soon prints 'healthy: 5 of 5' "$quadhsm" cluster status
    given_leader "$1-alpha"
}

regions_link() { # LOSS_PERCENT
    wan_link east west 70 "$1" && wan_link east north 150 "$1" && wan_link west north 150 "$1"
}

load_start() { # CLUSTER
    as_client "$1-app" process_start "$1-load" "$bin/tests/drill/qh-load" --token apps --pin-file "$pins/co" \
        --module "${builds[$1]}/.libs/libquadhsm-pkcs11.so" --seconds $((minutes * 60 + 5)) --threads 1 --rate 1 --create
}

disks_stall() {
    local name

    for name in "${!node_number[@]}"; do
        echo "$STALL_MS" >"$work/$name.stall" # disk_stall() starts a process, so the disks would begin at different times
    done
    sleep 1
    rm "$work"/*.stall
}

term() { # CLUSTER
    local name

    for name in alpha beta gamma delta omega; do
        node_status "$1-$name"
    done | sed -nE 's/.*"term": *([0-9]+).*/\1/p' | sort -n | tail -n 1
}

# A hand-over and a split vote also begin a term.
elections() { echo $(($(term "$1") - ${first_terms[$1]})); } # CLUSTER

result() { sed -nE "s/^(.* )?$2=([0-9]+).*/\\2/p" "$work/$1-load.log"; } # CLUSTER FIELD

while getopts m:b:r: option; do
    case $option in
    m) minutes=$OPTARG ;;
    b) busy_loops=$OPTARG ;;
    r) builds[reference]=$(realpath "$OPTARG") clusters+=(reference) ;;
    *) minutes= ;;
    esac
done
[[ $minutes =~ ^[1-9][0-9]*$ && $busy_loops =~ ^[0-9]+$ && $OPTIND -gt $# ]] ||
    give_up "usage: run-stability.sh [-m MINUTES] [-b BUSY_LOOPS] [-r BUILD]"

for cluster in "${clusters[@]}"; do
    cluster_start "$cluster"
done
run regions_link 0
for cluster in "${clusters[@]}"; do
    load_start "$cluster"
done
for cluster in "${clusters[@]}"; do
    run process_soon "$cluster-load" grep -q '^ *5 s ' "$work/$cluster-load.log" # The nodes have measured the distances.
    first_terms[$cluster]=$(term "$cluster")
done
run regions_link "$LOSS_PERCENT"
for number in $(seq "$busy_loops"); do
    process_start "busy$number" sh -c 'while :; do :; done'
done

began=$SECONDS
declare -A counts=()
for minute in $(seq "$minutes"); do
    while [ "$SECONDS" -lt $((began + minute * 60)) ]; do
        sleep $((4 + RANDOM % 11))
        disks_stall
    done
    printf 'elections after %s min:' "$minute"
    for cluster in "${clusters[@]}"; do
        counts[$cluster]=$(elections "$cluster")
        printf ' %s=%s' "$cluster" "${counts[$cluster]}"
    done
    echo
done

echo '| build | elections | changes | failed changes | slowest change |'
echo '| --- | --- | --- | --- | --- |'
for cluster in "${clusters[@]}"; do
    process_wait "$cluster-load"
    printf '| %s | %s | %s | %s | %s ms |\n' "$cluster" "${counts[$cluster]}" "$(result "$cluster" created)" \
        "$(result "$cluster" create_failed)" "$(result "$cluster" create_longest_ms)"
done
echo "The longest pause of the machine took $(wan_ask late) ms."
for name in "${!node_number[@]}"; do
    run process_runs "$name"
done
[ -z "${counts[reference]:-}" ] || [ "${counts[this]}" -le $((counts[reference] + 1)) ]
