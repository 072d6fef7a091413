#!/bin/bash
# qh-bench-bulk on a node of its own: [ROUNDS [ROW]]
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
run cluster_single
run partition_make apps
run key generate --type aes:256 --label aes
run key generate --type hmac:256 --label hmac
run key generate --type ec:P-256 --label ec
run key generate --type rsa:2048 --label rsa
"$bin/tests/bench/qh-bench-bulk" apps "$(cat "$pins/cu")" "$@"
