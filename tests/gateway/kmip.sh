# A gateway with KMIP on a test cluster. Sourced by bash after cluster.sh or production.sh, not run. A scenario reads like this:
#
#   run cluster_pair --witness
#   run partition_make apps
#   run officer partition rules apps --hand-out on
#   run kmip_gateway gateway 5696
#   run kmip_user shop co gateway
#
# $work/shop-gateway.conf is then a file for PyKMIP's client, and for kmip_wire.py.
# shellcheck shell=bash disable=SC2154
export PYTHONDONTWRITEBYTECODE=1
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
need curl openssl
python3 -c 'import importlib.util as u; assert u.find_spec("kmip")' 2>/dev/null || skip "python3-pykmip is not installed"
declare -A kmip_port=()

# Makes NAME.crt and NAME.key, for a gateway or for a caller, from the authority kmip-ca.crt.
kmip_certificate() { # NAME
    local -a request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 20)

    [ -e "$work/kmip-ca.crt" ] || "${request[@]}" -subj /CN=kmip-ca -addext keyUsage=critical,keyCertSign \
        -keyout "$work/kmip-ca.key" -out "$work/kmip-ca.crt" || return 1
    "${request[@]}" -subj "/CN=$1" -CA "$work/kmip-ca.crt" -CAkey "$work/kmip-ca.key" -addext basicConstraints=CA:FALSE \
        -addext "subjectAltName=IP:$host" -keyout "$work/$1.key" -out "$work/$1.crt"
}

# Succeeds if a line of the metrics matches. PATTERN begins after quadhsm_gateway_.
kmip_metric() { # GATEWAY PATTERN
    prints "^quadhsm_gateway_$2" curl -fsS "http://$host:$((kmip_port[$1] + 1000))/metrics"
}

# Enrolls a gateway for all partitions, and starts it as the process NAME. The extra lines follow those of the section kmip.
kmip_gateway() { # NAME PORT [LINE...]
    kmip_port[$1]=$2
    officer client enroll "$1" --gateway --out "$work/$1" && kmip_certificate "$1" || return 1
    printf '%s\n' "client: $1/client.yaml" 'metrics:' "  listen: $host:$(($2 + 1000))" 'kmip:' "  listen: $host:$2" \
        "  certificate: $1.crt" "  key: $1.key" "${@:3}" >"$work/$1.yaml"
    process_start "$1" "$bin/quadhsm-gateway" --config "$work/$1.yaml"
    process_soon "$1" kmip_metric "$1" 'healthy 1'
}

# Writes $work/USER-GATEWAY.conf.
kmip_conf() { # USER GATEWAY
    printf '%s\n' '[client]' "host = $host" "port = ${kmip_port[$2]}" "certfile = $work/$1.crt" "keyfile = $work/$1.key" \
        "ca_certs = $work/kmip-ca.crt" >"$work/$1-$2.conf"
}

# Makes a user of $partition who logs in with the certificate NAME.crt.
kmip_user() { # NAME co|cu GATEWAY...
    local -a as_po=(--role "$2" --partition "$partition" --pin-file "$pins/po") gateways=()
    local name

    for name in "${@:3}"; do
        gateways+=(--gateway "$name")
        kmip_conf "$1" "$name"
    done
    kmip_certificate "$1" && approved_or_not "$quadhsm" user add "$1" "${as_po[@]}" "${gateways[@]}" &&
        approved_or_not "$quadhsm" credential add "$1" "${as_po[@]}" --certificate "$work/$1.crt" --json >"$work/$1.json"
}

approved_or_not() { # COMMAND...
    if declare -F approved >/dev/null; then approved "$@"; else "$@"; fi
}

# Prints the node to which the clients of this machine have sent the most while COMMAND ran.
kmip_node_in_use() { # COMMAND...
    local -A sent=()
    local name sign

    for sign in -1 1; do
        for name in alpha beta; do
            sent[$name]=$((${sent[$name]:-0} + sign * $(ss -Htin state established dst "$net.${node_number[$name]}:7600" |
                awk 'match($0, /bytes_acked:[0-9]+/) { sum += substr($0, RSTART + 12, RLENGTH - 12) } END { print sum + 0 }')))
        done
        [ "$sign" = 1 ] || "$@" >&2 || return 1
    done
    echo "alpha got ${sent[alpha]} bytes, and beta ${sent[beta]}" >&2
    [ $((sent[alpha] + sent[beta])) -gt 0 ] || return 1
    if [ "${sent[alpha]}" -gt "${sent[beta]}" ]; then echo alpha; else echo beta; fi
}

kmip_rounds_exceed() { # COUNT
    [ "$(grep -c '^round' "$work/steady.log")" -gt "$1" ]
}

# Waits until the process "steady" has printed "round" three more times.
kmip_goes_on() {
    process_soon steady kmip_rounds_exceed $(($(grep -c '^round' "$work/steady.log") + 2))
}

# Kills the node in use, and then the other one, while the process "steady" works. It ends well when $work/enough exists.
kmip_outlives() {
    local first name

    kmip_goes_on && first=$(kmip_node_in_use kmip_goes_on) || return 1
    for name in "$first" "$([ "$first" = alpha ] && echo beta || echo alpha)"; do
        node_kill "$name"
        kmip_goes_on && node_restart "$name" || return 1
    done
    touch "$work/enough"
    process_wait steady
}
