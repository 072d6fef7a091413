#!/bin/bash
# Apache as doc/guides/tls-servers.md sets it up, with RSA and P-256 keys, first with Debian's default MPM and then with a
# process for each connection: in a storm of handshakes both nodes are killed in turn and Apache restarts gracefully, and no
# handshake fails.
# shellcheck source=tests/guides/tls.sh
. "$(dirname "$0")/tls.sh"
need apache2 a2enmod
guides_cluster web root
guide_open doc/guides/tls-servers.md 'Apache with the engine'
mapfile -t targets < <(targets_at 443 rsa12 ec12 rsa13 ec13)
log=$work/error.log
ln -sf "$log" /var/log/apache2/error.log

configures() {
    printf '%s\n' 'ServerName localhost' 'MaxConnectionsPerChild 200' >/etc/apache2/conf-enabled/test.conf
    guide_sh a2enmod && guide_sh envvars && guide_text SSLCryptoDevice | with_rsa >/etc/apache2/sites-enabled/site.conf
}

has_begun() { # COUNT
    [ "$(grep -c 'resuming normal operations' "$log")" -eq "$1" ]
}

starts() { # MPM
    systemctl stop apache2 && a2dismod -q 'mpm_*' && a2enmod -q "mpm_$1" && : >"$log" && systemctl start apache2 &&
        soon has_begun 1 && grep "mpm_$1" "$log" && serves_soon "${targets[0]}"
}

restarts() {
    systemctl reload apache2 && soon has_begun 2 && systemctl pid apache2
}

run makes_keys
check "Apache is configured" configures
for mpm in event prefork; do
    check "Apache starts with its keys in the cluster, and the MPM $mpm" starts "$mpm"
    [ "$failed" -eq 0 ] || finish
    check "RSA and P-256 serve TLS 1.2 and 1.3" shake_hands 40 "${targets[@]}"
    begin_storm "${targets[@]}"
    check "both nodes are killed in turn" pair_roll
    check "with one node left handshakes go on" shake_hands 40 "${targets[@]}"
    check "with one node left Apache restarts gracefully" restarts
    check "the new processes serve" shake_hands 40 "${targets[@]}"
    check "no handshake of the storm failed" end_storm
    tail -n 1 "$work/storm.log"
    run node_restart beta
done
guide_close
finish
