#!/bin/bash
# Clients of this build and of the releases, in a cluster with more nodes and regions than a released client has room
# for. QH_NODES is the size, from 18 to 64. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
# shellcheck source=tests/wan/world.sh
. "$top_srcdir/tests/wan/world.sh"
count=${QH_NODES:-18}
regions=$((count < 24 ? count - 1 : 23))
nodes=()

release() { # VARIABLE COMMIT
    local folder

    folder=$("$top_srcdir/tests/lib/released-build.sh" "$2")
    case $? in
    0) printf -v "$1" %s "$folder" ;;
    77) skip "$folder" ;;
    *) give_up "$folder" ;;
    esac
}

# Prints a pattern for the nodes of these regions.
nodes_of() { # FIRST LAST
    seq -s '|' -f 'r%g-n[0-9]+' "$1" "$2"
}

signal_regions() { # FIRST LAST SIGNAL
    local name

    for name in $(printf '%s\n' "${nodes[@]}" | grep -xE "$(nodes_of "$1" "$2")"); do
        process_signal "$name" "$3"
    done
}

names_nodes() { # COUNT FILE
    [ "$(grep -aoE 'r[0-9]+-n[0-9]+' "$2" | sort -u | wc -l)" -eq "$1" ]
}

# A client in the last region. Each region before it is 10 ms farther away.
client_at_edge() { # NAME
    local number

    world_client "$1" "r$regions" || return 1
    for number in $(seq $((regions - 1))); do
        wan_link "$1" "r$number" $((30 + 10 * (regions - number)))
    done
}

set_seed() { # CLIENT HOST
    sed -i -e '/^  - /d' -e "s/^endpoints:.*/endpoints: [$2:7600]/" "$work/$1/client.yaml"
}

is_connected_to_few() { # CLIENT
    ss -Htn state established src "10.1.${wan_place[$1]}" | awk '!seen[$4]++ { n++ } END { print n; exit n < 5 || n > 7 }'
}

status_reaches_all() {
    "$quadhsm" cluster status --json |
        python3 -c 'import json, sys; sys.exit(sum(n["round_trip_ms"] is not None for n in json.load(sys.stdin)["nodes"]) != int(sys.argv[1]))' "$count"
}

need pkcs11-tool ss
first='' second=''
release first f3f6a33
release second 4bab16c
world_regions "$regions"
for number in $(seq "$count"); do
    region=r$((number <= regions ? number : regions - (number - 1) % regions))
    nodes+=("$region-n$number")
    node_config "${nodes[-1]}" "$region" "$([ "$number" -le 3 ] && echo hsm || echo replica)"
done
home=$(nodes_of "$regions" "$regions")
run cluster_make "${nodes[0]}"
for name in "${nodes[@]:1}"; do
    run world_join "$name"
done
run partition_make apps
run key generate --type ec:P-256 --label key
run client_make everywhere apps
run client_at_edge new
run client_at_edge old
run nodes_catch_up "${nodes[@]}"

if [ "$count" -eq 64 ]; then
    node_config surplus r1 replica
    check_refused "a 65th node is refused" 1 'maximum number of nodes, 64' node_join surplus
fi
check "each of the $count nodes serves a new key's revision" prints " $count\$" writer everywhere spread 1
check "the status reaches each node" soon status_reaches_all
as_client everywhere "$quadhsm" client check >"$work/checked" 2>&1
check "so does the check of a client" names_nodes "$count" "$work/checked"
check "and an export of the audit trail" officer audit export "$work/trail"
check "an enrolled client has an address in each region" \
    test "$(grep -oE '"10\.2\.[0-9]+' "$work/new/client.yaml" | sort -u | wc -l)" -eq "$regions"

app_start new "$bin"
check "an application finds its region without being told" soon app_uses "$home"
check "and is connected to few nodes" wait_for 40 is_connected_to_few new
signal_regions $((regions - 5)) "$regions" STOP
check "it moves on when the six nearest regions freeze" soon app_uses "$(nodes_of 1 $((regions - 6)))"
check "a new process also finds a node then" soon signs_once new
signal_regions $((regions - 5)) "$regions" CONT
check "the application returns" soon app_uses "$home"
check "none of its calls has failed" app_stop
app_start new "$bin" --no-threads
check "an application without threads finds its region" soon app_uses "$home"
run app_stop

check "the released command works with an enrolled configuration" \
    prints key as_client old "$second/quadhsm" key list --partition apps --pin-file "$pins/co"
check "so does the released module" as_client old pkcs11-tool --module "$first/.libs/libquadhsm-pkcs11.so" \
    --login --pin "$(cat "$pins/co")" --sign --mechanism ECDSA-SHA256 --input-file "$pins/co" --output-file "$work/signature"
rm -f "$work/old/endpoints.cache"
set_seed old "$(node_host "${nodes[0]}")"
app_start old "$first"
check "a released application that knows only the farthest node finds its region" soon app_uses "$home"
check "it was told of 16 nodes" soon names_nodes 16 "$work/old/endpoints.cache"
cp "$work/old/endpoints.cache" "$work/cache.before"
run officer node drain "${nodes[4]}"
run soon not cmp -s "$work/cache.before" "$work/old/endpoints.cache"
check "the next list, from whichever node, still has its region" grep -qaE "$home" "$work/old/endpoints.cache"
check "none of its calls has failed" app_stop

app_start old "$bin"
check "this build completes the cache of a release" soon names_nodes "$count" "$work/old/endpoints.cache.all"
run app_stop
set_seed old 10.2.9.9
app_start old "$first"
check "and the release finds the cluster with only this build's cache" soon app_uses "$home"
run app_stop
finish
