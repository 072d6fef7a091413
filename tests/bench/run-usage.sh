#!/bin/bash
# qh-bench-uses on a node of its own: what it costs to record every use, or with USES_DETAIL=counts in
# the environment to count them. Options are passed on.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
run cluster_single
for partition in all none; do
    detail=nothing
    [ "$partition" = none ] || detail=${USES_DETAIL:-all}
    run partition_make "$partition"
    run "$quadhsm" partition rules "$partition" --audit "$detail" --password-file "$so_password"
done
"$bin/tests/bench/qh-bench-uses" --pin-file "$pins/co" --pid "${node_pid[alpha]}" "$@"
