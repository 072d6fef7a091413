# A gateway on a test cluster. Sourced by bash, not run. It also sources cluster.sh. A scenario reads like this:
#
#   . "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/lib.sh"
#   run cluster_pair
#   run partition_make apps
#   run gateway_make
#   run gateway_user shop co
#   export VAULT_TOKEN=$(cat "$work/shop.token")
#
# gateway_make exports VAULT_ADDR and VAULT_CACERT. The gateway is the process "gateway", and its client has the same
# name. A scenario with other people's clients sources tests/interop/network.sh first.
# shellcheck shell=bash disable=SC2034,SC2154
if ! declare -F cluster_make >/dev/null; then # production.sh may have done so
    # shellcheck source=tests/lib/cluster.sh
    . "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"
fi

export PYTHONDONTWRITEBYTECODE=1
unset "${!VAULT_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY REQUESTS_CA_BUNDLE CURL_CA_BUNDLE
gateway_metrics=http://$host:8202

# Makes NAME.crt and NAME.key, for the gateway or for a caller, from an authority that the cluster does not know.
gateway_certificate() { # NAME [KEY-OPTION...]
    local -a curve=(-newkey ec -pkeyopt ec_paramgen_curve:P-256) options=("${@:2}")

    [ $# -gt 1 ] || options=("${curve[@]}")
    [ -e "$work/web.crt" ] || openssl req -x509 "${curve[@]}" -nodes -subj /CN=web -days 30 \
        -addext keyUsage=critical,keyCertSign -keyout "$work/web.key" -out "$work/web.crt" || return 1
    openssl req -x509 "${options[@]}" -nodes -subj "/CN=$1" -days 20 -CA "$work/web.crt" -CAkey "$work/web.key" \
        -addext basicConstraints=CA:FALSE -addext "subjectAltName=IP:$host" -keyout "$work/$1.key" -out "$work/$1.crt"
}

# Writes gateway.yaml. The extra lines follow those of the section transit.
gateway_config() { # [LINE...]
    printf '%s\n' 'client: gateway/client.yaml' 'metrics:' "  listen: $host:8202" 'transit:' "  listen: $host:8200" \
        '  certificate: transit.crt' '  key: transit.key' "$@" >"$work/gateway.yaml"
}

gateway_is_healthy() {
    curl -fsS "$gateway_metrics/health"
}

gateway_start() {
    process_start gateway "$bin/quadhsm-gateway" --config "$work/gateway.yaml"
    process_soon gateway gateway_is_healthy
}

# Enrolls a gateway for $partition, starts it, and waits until it reaches the cluster.
gateway_make() { # [LINE...]
    export VAULT_ADDR=https://$host:8200 VAULT_CACERT=$work/web.crt
    officer client enroll gateway --gateway --partition "$partition" --out "$work/gateway" &&
        gateway_certificate transit && gateway_config "$@" && gateway_start
}

# Runs "quadhsm credential ACTION" as the officer of $partition.
gateway_credential() { # ACTION [ARGUMENT...]
    "$quadhsm" credential "$@" --partition "$partition" --pin-file "$pins/po"
}

# Makes a user for whom the gateway may act, and writes its token to $work/NAME.token.
gateway_user() { # NAME co|cu
    "$quadhsm" user add "$1" --role "$2" --partition "$partition" --gateway gateway --pin-file "$pins/po" &&
        gateway_credential add "$1" --role "$2" --token --json >"$work/$1.json" &&
        sed -nE 's/.*"token": *"([^"]+)".*/\1/p' "$work/$1.json" >"$work/$1.token" && [ -s "$work/$1.token" ]
}

# Prints the body of the answer, and then its status on a line of its own.
gateway_ask() { # USER METHOD PATH [JSON]
    curl -sS --cacert "$VAULT_CACERT" -H "X-Vault-Token: $(cat "$work/$1.token")" -X "$2" ${4:+--data "$4"} \
        -w 'status %{http_code}\n' "$VAULT_ADDR/v1/$3"
}

# Succeeds if the answer has this status and its body matches.
gateway_answers() { # STATUS PATTERN USER METHOD PATH [JSON]
    prints "^status $1\$" gateway_ask "${@:3}" && { grep -Eq -- "$2" "$work/printed" || ! cat "$work/printed"; }
}

# Succeeds if a line of the metrics matches. PATTERN begins after quadhsm_gateway_.
gateway_metric() { # PATTERN
    prints "^quadhsm_gateway_$1" curl -fsS "$gateway_metrics/metrics"
}

# Starts `$vault server -dev` with Transit and the token "root". Sets $vault_address. Its
# certificate is from the authority $work/vault/vault-ca.pem. The scenario must have a network of its own.
gateway_vault() {
    vault_address=https://127.0.0.1:8300
    mkdir -p "$work/vault"
    HOME=$work/vault process_start vault "$vault" server -dev-tls -dev-tls-cert-dir="$work/vault" -dev-root-token-id=root \
        -dev-no-store-token -dev-listen-address=127.0.0.1:8300
    process_soon vault env HOME="$work/vault" VAULT_ADDR="$vault_address" VAULT_CACERT="$work/vault/vault-ca.pem" \
        VAULT_TOKEN=root "$vault" secrets enable transit
}
