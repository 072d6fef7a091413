#!/bin/bash
# stunnel with RSA and P-256 keys in the cluster through OpenSSL's PKCS#11 engine, and HAProxy behind
# it, which cannot use such keys itself: in a storm of handshakes both nodes are killed in turn, and no
# handshake fails. As root, a second stunnel serves as a daemon, as nobody and in an empty chroot.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/tls.sh
. "$(dirname "$0")/tls.sh"
PATH=$PATH:/usr/sbin
need stunnel haproxy
start_tls
mapfile -t targets < <(targets_at 7443 rsa12 rsa13; targets_at 7444 ec12 ec13)

write_stunnel() { # NAME RSA-PORT P256-PORT OPTION...
    cat >"$work/$1.conf" <<END
$(printf '%s\n' "${@:4}")
pid =
syslog = no
engine = pkcs11
engineCtrl = MODULE_PATH:$MODULE
engineCtrl = INIT

[rsa]
accept = $host:$2
connect = $host:7480
protocol = proxy
sslVersionMin = TLSv1.2
cert = $work/rsa.crt
engineId = pkcs11
key = $key_rsa

[p256]
accept = $host:$3
connect = $host:7480
protocol = proxy
sslVersionMin = TLSv1.2
cert = $work/p256.crt
engineId = pkcs11
key = $key_p256
END
}

write_haproxy() {
    cat >"$work/haproxy.cfg" <<END
defaults
    mode http
    timeout client 10s
    timeout server 10s
    timeout connect 10s
frontend behind_stunnel
    bind $host:7480 accept-proxy
    http-request return status 200 content-type text/plain lf-string "%ci by HAProxy\n"
END
}

starts() {
    process_start haproxy haproxy -db -f "$work/haproxy.cfg"
    # It answers no handshake of ours, so that stunnel's first one does not show that it is there.
    process_soon haproxy listens "$host" 7480 || return 1
    process_start stunnel stunnel "$work/stunnel.conf"
    process_soon stunnel shake_hands 1 "${targets[0]}"
}

# stunnel loads its keys, changes its root and its user, and then forks. The daemon ends with its PID namespace.
starts_jailed() {
    mkdir -m 755 "$work/jail"
    write_stunnel jailed 7445 7446 "chroot = $work/jail" 'setuid = nobody' 'setgid = nogroup'
    # shellcheck disable=SC2016 # the inner shell expands it
    process_start jailed unshare --pid --fork --kill-child sh -c 'stunnel "$1" && exec sleep infinity' sh "$work/jailed.conf"
    process_soon jailed shake_hands 1 "$(targets_at 7445 rsa12)"
}

is_jailed() {
    local init daemon

    init=$(pgrep -P "${process_pid[jailed]}") && daemon=$(pgrep -u nobody -P "$init") &&
        [ "/proc/$daemon/root" -ef "$work/jail" ] && [ -z "$(ls -A "$work/jail")" ]
}

# HAProxy answers, and knows the client's address.
answers() { # PORT
    printf 'GET / HTTP/1.0\r\n\r\n' |
        openssl s_client -connect "$host:$1" -CAfile "$work/both.crt" -quiet -ign_eof >"$work/page" 2>&1
    grep -q '^127\.0\.0\.1 by HAProxy' "$work/page" || {
        cat "$work/page" "$work/haproxy.log"
        tail -n 20 "$work/stunnel.messages.log"
        return 1
    }
}

all_run() {
    process_runs haproxy && process_runs stunnel
}

write_haproxy
write_stunnel stunnel 7443 7444 'foreground = yes' "output = $work/stunnel.messages.log"
check "stunnel starts with its keys in the cluster" starts
if [ "$(id -u)" -eq 0 ] && unshare --pid --fork true 2>/dev/null; then
    check "a daemon in an empty chroot signs" starts_jailed
    check "it runs there as nobody" soon is_jailed
    mapfile -t -O "${#targets[@]}" targets < <(targets_at 7445 rsa12 rsa13; targets_at 7446 ec12 ec13)
else
    skip_part "stunnel with chroot" "it needs root and a PID namespace"
fi
[ "$failed" -eq 0 ] || finish
check "RSA and P-256 serve TLS 1.2 and 1.3" shake_hands 40 "${targets[@]}"
check "HAProxy answers behind RSA" answers 7443
check "HAProxy answers behind P-256" answers 7444
begin_storm "${targets[@]}"
check "both nodes are killed in turn" pair_roll
check "with one node left handshakes go on" shake_hands 40 "${targets[@]}"
check "HAProxy still answers" answers 7443
check "nobody was restarted" all_run
check "no handshake of the storm failed" end_storm
tail -n 1 "$work/storm.log"
finish
