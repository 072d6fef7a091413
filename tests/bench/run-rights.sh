#!/bin/bash
# What 32 rights cost, beside an unlimited user of the same node: the node's instructions for a P-256 signature, by callgrind,
# and the time of a search by label among QH_OBJECTS keys (100,000).
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
count=${QH_OBJECTS:-100000}
command -v valgrind >/dev/null || skip "valgrind is not installed"

measure() { # sign PID FOLDER | search COUNT
    python3 "$(dirname "$0")/rights.py" "$bin/.libs/libquadhsm-pkcs11.so" "$(cat "$pins/co")" "$@"
}

user_add() { # NAME [OPTION...]
    "$quadhsm" user add "$@" --role co --partition apps --pin-file "$pins/po" --new-password-file "$pins/co"
}

# Each pattern needs a comparison of bytes, and only the last one matches.
rights=()
for number in {10..40}; do
    rights+=(--allow "use:man$number*")
done
run cluster_single
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG" # The first calls under callgrind take seconds.
run partition_make apps
run user_add unlimited
run user_add limited "${rights[@]}" --allow 'sign:many-*'
run key generate --type ec:P-256 --label many-signatures

# Only the work on requests counts, because polling and timers depend on how long the run takes.
node_stop alpha
process_start alpha valgrind --tool=callgrind --instr-atstart=no --vgdb-poll=100 --callgrind-out-file="$work/callgrind" \
    --toggle-collect=request_submit "$bin/quadhsmd" --config "$work/alpha.yaml"
run wait_for 300 node_is_ready alpha
measure sign "${node_pid[alpha]}" "$work" || exit 1

node_kill alpha
run node_restart alpha
run "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --threads 32 --count "$count"
measure search "$count"
