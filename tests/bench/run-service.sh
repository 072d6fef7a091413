#!/bin/bash
# qh-bench-service on a node of its own. Options are passed on. QH_BENCH_DAEMON names another quadhsmd.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
node_daemon[alpha]=${QH_BENCH_DAEMON:-$bin/quadhsmd}
run cluster_single
run partition_make apps
"$bin/tests/bench/qh-bench-service" --partition apps --pin-file "$pins/co" --pid "${node_pid[alpha]}" "$@"
