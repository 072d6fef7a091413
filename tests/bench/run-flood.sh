#!/bin/bash
# The HMACs of a quiet partition, and of a quiet user of the same partition, beside floods of cheap operations on one node:
# [KEY:WAY:THREADS...]. The reference is the quiet caller at the idle node. With QH_REFERENCE, that daemon also runs each row.
# QH_FLOOD_NICENESS lowers the priority of the flood, as if it had processors of its own.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
round_ms=${QH_ROUND_MS:-3000}
rows=("$@")
[ $# -gt 0 ] || rows=(ec:bulk:1 ec:bulk:64 ec:bulk:256 ed:bulk:64 hmac:bulk:64 aes:bulk:64 ed:single:1024 hmac:single:1024 ec:queue:4)

bench() { # PARTITION USER KEY WAY THREADS
    local niceness=0

    [ "$2" = quiet ] || niceness=${QH_FLOOD_NICENESS:-0}
    nice -n "$niceness" "$bin/tests/bench/qh-bench-flood" "$1" "$2" "$(cat "$pins/cu")" "${@:3}" "$round_ms" >"$work/$1.$2"
}

user_add() { # PARTITION NAME
    "$quadhsm" user add "$2" --role cu --partition "$1" --pin-file "$pins/po" --new-password-file "$pins/cu"
}

node_cpu_us() {
    awk -v ticks="$(getconf CLK_TCK)" '{ printf "%d", ($14 + $15) * 1000000 / ticks }' "/proc/${node_pid[alpha]}/stat"
}

# A new start of the node ends the finding of the row before.
row() { # TITLE DAEMON KEY:WAY:THREADS
    local -a flood callers=()
    local caller finding=no from_us

    IFS=: read -ra flood <<<"$3"
    node_stop alpha
    node_daemon[alpha]=$2
    run node_restart alpha
    from_us=$(node_cpu_us)
    bench other quiet hmac quiet 1 &
    callers+=($!)
    bench apps quiet hmac quiet 1 &
    callers+=($!)
    run bench apps busy "${flood[@]}"
    for caller in "${callers[@]}"; do
        wait "$caller" || exit 1
    done
    "$quadhsm" cluster status >"$work/status"
    ! grep -q overloaded "$work/status" || finding=yes
    paste -d ' ' "$work/apps.busy" "$work/other.quiet" "$work/apps.quiet" "$work/idle" |
        awk -v row="$3" -v title="$1" -v finding="$finding" -v cpu_us=$(($(node_cpu_us) - from_us)) '{
            printf "%-17s %-10s %9d %10.2f %7d %10.1f %7.1f %8.0f %11s\n", row, title, $1, cpu_us / $2, $3 + $6 + $10, $7, $11,
                ($7 > $11 ? $7 : $11) / $15, finding }'
}

run cluster_single
for partition in other apps; do
    run partition_make "$partition"
    run user_add "$partition" quiet
    run key generate --type hmac:256 --label hmac
done
run user_add apps busy
run key generate --type aes:256 --label aes
run key generate --type ec:P-256 --label ec
run key generate --type ed25519 --label ed
run bench apps quiet hmac quiet 1
mv "$work/apps.quiet" "$work/idle"

echo "99th percentiles in ms; at the idle node $(cut -d ' ' -f 4 "$work/idle")"
printf '%-17s %-10s %9s %10s %7s %10s %7s %8s %11s\n' flood daemon 'a second' 'node us' failed partition user 'to idle' overloaded
for flood in "${rows[@]}"; do
    [ -z "${QH_REFERENCE:-}" ] || row reference "$QH_REFERENCE" "$flood"
    row this "$bin/quadhsmd" "$flood"
done
