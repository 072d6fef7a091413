#!/bin/bash
# Measures how long a node takes to join over 150 ms and 10 Mbit/s while changes continue, and what it is sent.
#
#   QH_OBJECTS=100000   the keys in the store
#   QH_LOSS=0           the percentage of packets that are lost
#   QH_BREAK=1          the link is cut for 8 s when half of the store has been sent
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
need curl
count=${QH_OBJECTS:-100000}

now_ms() { printf '%s' $(($(date +%s%N) / 1000000)); }
store_size() { "$quadhsm" cluster status --json | sed -nE 's/.*"store_bytes": *([0-9]+).*/\1/p'; }
log_size() { curl --silent http://127.0.0.1:7603/metrics | sed -n 's/^quadhsm_log_written_bytes_total //p'; }
sent() { echo $(($(wan_sent east gamma) - before)); }

change_until_joined() {
    local changes=0 broken=

    until [ -e "$work/joined" ]; do
        ! key generate --type aes:256 --label "change-$changes" >/dev/null || changes=$((changes + 1))
        if [ -n "${QH_BREAK:-}" ] && [ -z "$broken" ] && [ "$(sent)" -ge $(($(store_size) / 2)) ]; then
            broken=1
            wan_cut east gamma && sleep 8 && wan_unlink east gamma
        fi
        sleep 0.2
    done
    printf 'keys made meanwhile: %s\n' "$changes"
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm "metrics:" "  local: 127.0.0.1:7603"
run cluster_make alpha beta
run partition_make apps
run "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --threads 32 --count "$count"
run wan_link east west 150 "${QH_LOSS:-0}" 10000
run node_start gamma
run officer cluster token --out "$work/gamma.token"
before=$(wan_sent east gamma)
from=$(now_ms)
change_until_joined &
node_control join gamma --token-file "$work/gamma.token" >/dev/null
status=$?
took=$(($(now_ms) - from)) bytes=$(sent) size=$(store_size) entries=$(log_size)
touch "$work/joined"
wait $!
[ "$status" -eq 0 ] || exit 1
awk -v count="$count" -v took="$took" -v bytes="$bytes" -v size="$size" -v entries="$entries" 'BEGIN {
    printf "store: %d keys, %.1f MB\n", count, size / 1e6
    printf "joined after: %.1f s\n", took / 1000
    printf "log entries that it wrote: %.1f MB\n", entries / 1e6
    printf "sent: %.1f MB with all headers, %.2f times the store (goal: at most 1.3)\n", bytes / 1e6, bytes / size
}'
