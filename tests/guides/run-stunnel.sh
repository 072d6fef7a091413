#!/bin/bash
# stunnel and HAProxy as doc/guides/tls-servers.md sets them up, with RSA and P-256 keys: in a storm of handshakes both nodes
# are killed in turn, and no handshake fails. A second stunnel serves as nobody in an empty chroot.
# shellcheck source=tests/guides/tls.sh
. "$(dirname "$0")/tls.sh"
need stunnel haproxy
guides_cluster web root
guide_open doc/guides/tls-servers.md stunnel 'With chroot' 'HAProxy behind stunnel'
mapfile -t targets < <(targets_at 443 ec12 ec13; targets_at 444 rsa12 rsa13; targets_at 445 ec12 ec13; targets_at 446 rsa12 rsa13)

# Prints the guide's configuration, and a second service with the RSA key at the next port.
services() { # PORT
    guide_text '[https]' "443=$1"
    guide_text '[https]' "443=$(($1 + 1))" site=rsa | sed -n 's/https/rsa/; /^\[/,$p'
}

starts() {
    {
        guide_text accept-proxy
        printf '%s\n' '    http-request return status 200 content-type text/plain lf-string "%ci by HAProxy\n"'
    } >>/etc/haproxy/haproxy.cfg
    services 443 >/etc/stunnel/site.conf
    mkdir /run/haproxy && systemctl restart haproxy && guide_sh site.conf && serves_soon "${targets[0]}"
}

starts_jailed() {
    { guide_text 'chroot =' && services 445; } >/etc/stunnel/jailed.conf
    install -d -m 755 /var/lib/stunnel-jail && guide_with site.conf site jailed && serves_soon "${targets[4]}"
}

is_jailed() {
    [ "/proc/$(pgrep -u nobody stunnel)/root" -ef /var/lib/stunnel-jail ] && [ -z "$(ls -A /var/lib/stunnel-jail)" ]
}

# HAProxy answers, and knows the client's address.
answers() { # PORT
    printf 'GET / HTTP/1.0\r\n\r\n' | openssl s_client -connect "$host:$1" -CAfile both.crt -quiet -ign_eof >page 2>&1
    grep '^127\.0\.0\.1 by HAProxy' page || { cat page && false; }
}

cron_job_runs() {
    local user command

    read -r _ user command < <(guide_text @daily) && runuser -u "$user" -- env -i PATH=/usr/bin:/bin sh -c "$command"
}

daemons() {
    systemctl pid haproxy && pgrep stunnel
}

run makes_keys
check "stunnel starts with its keys in the cluster" starts
check "a daemon in an empty chroot signs" starts_jailed
check "it runs there as nobody" soon is_jailed
check "the daily job reaches the cluster" cron_job_runs
[ "$failed" -eq 0 ] || finish
check "RSA and P-256 serve TLS 1.2 and 1.3" shake_hands 40 "${targets[@]}"
check "HAProxy answers behind P-256" answers 443
check "HAProxy answers behind RSA" answers 444
before=$(daemons)
begin_storm "${targets[@]}"
check "both nodes are killed in turn" pair_roll
check "with one node left handshakes go on" shake_hands 40 "${targets[@]}"
check "HAProxy still answers" answers 443
check "nobody was restarted" [ "$(daemons)" = "$before" ]
check "no handshake of the storm failed" end_storm
tail -n 1 "$work/storm.log"
guide_close
finish
