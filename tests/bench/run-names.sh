#!/bin/bash
# What the rule for folders costs a user with a folder, beside the daemon QH_BASE on the same data: the node's instructions for a use
# by name, by callgrind, and the time of a search by label among QH_OBJECTS keys (100,000).
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
count=${QH_OBJECTS:-100000}
command -v valgrind >/dev/null || skip "valgrind is not installed"
[ -x "${QH_BASE:-}" ] || skip "set QH_BASE to the quadhsmd of another build"

measure() { # DAEMON use PID FOLDER | DAEMON search COUNT
    printf '%s: ' "$1"
    (cd "$work" && PYTHONPATH=$top_srcdir/tests/gateway python3 "$top_srcdir/tests/bench/names.py" "$bin" "${@:2}") || exit 1
}

run cluster_single
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run partition_make apps
run "$quadhsm" user add blue --role co --partition apps --pin-file "$pins/po" --new-password-file "$pins/co" \
    --folder blue --allow 'encrypt:red/*' --allow 'encrypt:many-*'
run key generate --type aes:256 --name own --folder blue
run key generate --type aes:256 --name other --folder red

node_stop alpha
for daemon in "$QH_BASE" "$bin/quadhsmd"; do
    process_start alpha valgrind --tool=callgrind --instr-atstart=no --vgdb-poll=100 --callgrind-out-file="$work/callgrind" \
        --toggle-collect=request_submit "$daemon" --config "$work/alpha.yaml"
    run wait_for 300 node_is_ready alpha
    measure "$daemon" use "${node_pid[alpha]}" "$work"
    node_kill alpha
    rm -f "$work"/callgrind*
done

run node_restart alpha
run "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --threads 32 --count "$count"
for daemon in "$QH_BASE" "$bin/quadhsmd"{,} "$QH_BASE"{,} "$bin/quadhsmd"; do
    node_daemon[alpha]=$daemon
    node_stop alpha
    run node_restart alpha
    measure "$daemon" search "$count"
done
