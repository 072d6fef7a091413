#!/bin/bash
# qh-bench-pkcs11 on a node and tokens of its own, beside SoftHSM2 where it is installed. Options are
# passed on. QH_BENCH_ALONE=1: without SoftHSM2, which --sweep never uses. QH_BENCH_DAEMON names another
# quadhsmd, and QH_BENCH_MODULE another module.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
softhsm=${SOFTHSM2_MODULE:-/usr/lib/softhsm/libsofthsm2.so}
other=()

softhsm_make() {
    export SOFTHSM2_CONF=$work/softhsm2.conf
    mkdir "$work/softhsm" &&
        printf 'directories.tokendir = %s\nobjectstore.backend = file\nlog.level = ERROR\n' \
            "$work/softhsm" >"$SOFTHSM2_CONF" &&
        softhsm2-util --init-token --free --label bench --so-pin "$(cat "$pins/po")" --pin "$(cat "$pins/co")"
}

if [ -z "${QH_BENCH_ALONE:-}" ] && [[ " $* " != *" --sweep "* ]]; then
    if [ ! -e "$softhsm" ] || ! command -v softhsm2-util >/dev/null; then
        echo "SoftHSM2 is not installed: apt-get install softhsm2, or QH_BENCH_ALONE=1 to do without" >&2
        exit 1
    fi
    run softhsm_make
    other=(--other "$softhsm" --other-token bench)
fi
node_daemon[alpha]=${QH_BENCH_DAEMON:-$bin/quadhsmd}
run cluster_single
run partition_make apps
"$bin/tests/bench/qh-bench-pkcs11" --module "${QH_BENCH_MODULE:-$bin/.libs/libquadhsm-pkcs11.so}" --token apps \
    --pin-file "$pins/co" --pid "${node_pid[alpha]}" "${other[@]}" "$@"
