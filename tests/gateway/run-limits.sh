#!/bin/bash
# The gateway's port: forms of HTTP, bad input, limits, fairness, wiping, certificates, metrics and the stop.
# shellcheck source=tests/gateway/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/lib.sh"
need curl openssl prlimit

steps=$top_srcdir/tests/gateway/limits.py

serves() { # COMMON-NAME [OPTION...]
    prints "^subject=CN ?= ?$1\$" openssl s_client -connect "$host:8200" -CAfile "$VAULT_CACERT" -verify_return_error "${@:2}"
}

metrics_are_documented() {
    local name

    for name in $(curl -fsS "$gateway_metrics/metrics" | awk '$2 == "TYPE" { print $3 }' | grep . || echo none); do
        grep -qF "\`$name\`" "$top_srcdir/doc/guides/gateway.md" || { echo "$name" && return 1; }
    done
}

run cluster_single
run partition_make apps
run gateway_make '  connections: 256' 'deadline_ms: 60000'
run gateway_user shop co
run gateway_user other cu
run gateway_answers 200 aes256-gcm96 shop POST transit/keys/app

process_start slow python3 "$steps" slow
check "PUT, chunks, 100-continue and pipelines work" python3 "$steps" forms
check "bad HTTP and bad JSON get 400" python3 "$steps" garbage
check "each size is accepted at its limit and refused above it" python3 "$steps" sizes
check "unfinished bodies of one user leave memory for another" python3 "$steps" hoard

# ---- certificates

check "the port speaks TLS 1.2" serves transit -tls1_2
check "and TLS 1.3" serves transit -tls1_3
run gateway_certificate renewed -newkey rsa:2048
cp "$work/renewed.crt" "$work/transit.crt"
check "a certificate without its key is reported" soon gateway_metric 'certificate_reload_failed.* 1$'
check "and the old one serves on" serves transit
cp "$work/renewed.key" "$work/transit.key"
check "with its key, an RSA certificate serves without a restart" soon serves renewed -tls1_2
mv "$work/transit.key" "$work/away.key"
process_signal gateway HUP
check "SIGHUP reads the files again" soon grep -q 'cannot use the key.*No such file' "$work/gateway.log"
check_refused "--check finds the missing key" 1 'cannot use the key' "$bin/quadhsm-gateway" --config "$work/gateway.yaml" --check
mv "$work/away.key" "$work/transit.key"
check "and accepts a correct configuration" prints correct "$bin/quadhsm-gateway" --config "$work/gateway.yaml" --check
check_refused "a second gateway reports the taken port" 1 'cannot listen' "$bin/quadhsm-gateway" --config "$work/gateway.yaml"

# ---- callers who take too much

check "slow senders are closed" process_wait slow
check "silent connections do not crowd out a user" python3 "$steps" crowd
check "one user and wrong tokens do not take all threads" python3 "$steps" fairness "${node_pid[alpha]}"

# Only root can read a process that is not dumpable, and a sanitizer maps terabytes.
if [ "$(id -u)" -ne 0 ] || ! head -c 0 "/proc/${process_pid[gateway]}/mem"; then
    skip_part "the search of the gateway's memory" "root is needed"
elif [ "${QH_SANITIZE:-no}" = no ]; then
    check "no plaintext and no token stay in memory" python3 "$steps" wiped "${process_pid[gateway]}"
fi
if [ "${QH_SANITIZE:-no}" = no ]; then
    check "memory comes back after a peak" python3 "$steps" shrinks "${process_pid[gateway]}"
fi
check "the gateway dumps no core" grep -Eq '^Max core file size +0 +0' "/proc/${process_pid[gateway]}/limits"
check "the guide has each metric" metrics_are_documented
check "a request in progress survives SIGTERM" python3 "$steps" stopping "${process_pid[gateway]}"
run soon not process_runs gateway
check "and the gateway then exits with 0" process_wait gateway
check "its log has no token" not grep -qFf "$work/shop.token" "$work/gateway.log"

gateway_config kmip: "  listen: $host:5696" '  certificate: transit.crt' '  key: transit.key'
process_start gateway "$(type -p prlimit)" --nofile=256:256 "$bin/quadhsm-gateway" --config "$work/gateway.yaml"
run process_soon gateway gateway_is_healthy
check "two full ports leave descriptors for a new caller" python3 "$steps" two_ports
check "the log names the limit that both need" grep -q 'kmip takes only 64 connections.* 8704' "$work/gateway.log"
run process_stop gateway
finish
