#!/bin/bash
# The limits of a node. It does not start if it may open too few files. An application with more
# connections than a node allows one client uses another node for the rest, and other clients still
# get in. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

# Signs in 12 threads until the limit is met, and then while another client uses the same node.
sign_much() {
    {
        soon grep -q limits.connections_per_client "$work/alpha.log" >&2
        QUADHSM_CONFIG=$work/other/client.yaml key show ec >"$work/other.out" 2>&1 || echo failed >"$work/other.failed"
        soon prints 'alpha has refused connections' "$quadhsm" cluster status >&2 && touch "$work/named"
        sleep 1
        echo
    } | "$bin/tests/integration/qh-client" --config "$work/web/client.yaml" --partition apps \
        --pin-file "$pins/cu" --label ec --threads 12 >"$work/signed"
    cat "$work/signed"
    grep -q '^made [1-9][0-9]* failed 0 ' "$work/signed" && [ ! -e "$work/other.failed" ]
}

start_with_files() { # COUNT
    (ulimit -n "$1" && exec "$bin/quadhsmd" --config "$work/alpha.yaml")
}

node_config alpha east hsm 'limits:' '  connections: 4096' '  connections_per_client: 2'
node_config beta west hsm
check_refused "a node that may open too few files names the limits to change" 1 \
    "LimitNOFILE=.* limits.connections: " start_with_files 1000
run cluster_make alpha beta
run partition_make apps
run key generate --type ec:P-256 --label ec
run client_make web apps
run client_make other apps
printf 'region: east\n' | tee -a "$work/web/client.yaml" >>"$work/other/client.yaml" # alpha first
check "an application with too many connections signs without a failure" sign_much
check "the node says which limit it met" grep -q 'limits.connections_per_client' "$work/alpha.log"
check "and the status names the node meanwhile" test -e "$work/named"
check "the other node has no such limit" not grep -q 'limits.connections_per_client' "$work/beta.log"
finish
