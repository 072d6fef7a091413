#!/bin/bash
# qh-bench-freeze on a pair with a witness. Options are passed on.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
run cluster_pair --witness
run partition_make apps
run key generate --type ec:P-256 --label key
run nodes_catch_up alpha beta
"$bin/tests/bench/qh-bench-freeze" --pin-file "$pins/cu" "$@" "alpha=${node_pid[alpha]}" "beta=${node_pid[beta]}"
