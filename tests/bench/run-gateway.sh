#!/bin/bash
# The gateway with one node beside `vault server -dev`: requests per second over TLS, and memory with 1,000 connections.
# The servers take turns, and share the processors with the load. Each rate is the median of three rounds. A batch
# encrypts 100 items of 1 KiB.
#
#   run-gateway.sh [SECONDS of one round]
# shellcheck source=scripts/packaging/conda.sh
. "${top_srcdir:-$(dirname "$0")/../..}/scripts/packaging/conda.sh"
conda_environment vault linux-64 vault=2.0.1
vault=$conda/vault/bin/vault
# shellcheck source=tests/interop/network.sh
. "$top/tests/interop/network.sh"
# shellcheck source=tests/gateway/lib.sh
. "$top/tests/gateway/lib.sh"

seconds=${1:-3}
data=$(head -c 1024 /dev/urandom | base64 -w 0)
declare -A body=([encrypt]="{\"plaintext\":\"$data\"}" [sign]="{\"input\":\"${data:0:44}\"}")
body[batch]="{\"batch_input\":[$(yes "${body[encrypt]}" | head -n 100 | paste -sd ,)]}"

load() { # gateway|vault encrypt|sign|batch CONNECTIONS
    local token=root address=127.0.0.1 port=8300 path=${2/batch/encrypt}

    [ "$1" = vault ] || token=$(cat "$work/shop.token") address=$host port=8200
    printf 'POST /v1/transit/%s/%s HTTP/1.1\r\nHost: %s\r\nX-Vault-Token: %s\r\nContent-Length: %s\r\n\r\n%s' \
        "$path" "$path" "$address" "$token" "${#body[$2]}" "${body[$2]}" >"$work/request"
    "$bin/tests/gateway/qh-https-load" "$address" "$port" "$3" "$seconds" "$work/request"
}

key_make() { # NAME TYPE
    gateway_answers 200 "$2" shop POST "transit/keys/$1" "{\"type\": \"$2\"}" &&
        curl -fsS --cacert "$work/vault/vault-ca.pem" -H 'X-Vault-Token: root' --data "{\"type\": \"$2\"}" \
            "$vault_address/v1/transit/keys/$1"
}

compare() { # encrypt|sign|batch
    local operation=$1 connections server

    for connections in 1 64; do
        for _ in 1 2 3; do
            for server in gateway vault; do
                load "$server" "$operation" "$connections" >>"$work/$server.$operation.$connections" || give_up "the load failed"
            done
        done
        for server in gateway vault; do
            sort -n "$work/$server.$operation.$connections" | sed -n 2p
        done | xargs | awk -v o="$operation" -v c="$connections" '{ printf "%-10s %11s %10s %10s %6.2f\n", o, c, $1, $2, $1 / $2 }'
    done
}

ulimit -n "$(ulimit -Hn)"
run cluster_single
run partition_make apps
run gateway_make
run gateway_user shop co
run gateway_vault
run key_make encrypt aes256-gcm96
run key_make sign ecdsa-p256

printf '%-10s %11s %10s %10s %6s\n' operation connections gateway/s vault/s ratio
compare encrypt
compare sign
for server in gateway vault; do
    rate=$(load "$server" encrypt 1000) || give_up "the load failed"
    awk -v s="$server" -v r="$rate" '$1 == "VmHWM:" { printf "%s with 1,000 connections: %s/s, at most %.0f MB\n", s, r, $2 * 1.024e-3 }' \
        "/proc/${process_pid[$server]}/status"
done
compare batch # last, so that its large bodies do not count as the memory of connections
