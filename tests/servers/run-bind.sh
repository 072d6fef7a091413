#!/bin/bash
# BIND as doc/guides/dnssec.md sets it up: it makes ECDSA and RSA keys in the cluster and signs their zones, also while each node
# is killed once, and after a restart, also one during an outage.
# shellcheck source=tests/servers/lib.sh
. "$(dirname "$0")/lib.sh"
servers_connect dns bind named
guide_open doc/guides/dnssec.md BIND
zones=(example.org rsa.test)

write_zone() { # DOMAIN SERIAL
    printf '%s\n' "@ 60 SOA ns hostmaster $2 3600 600 86400 60" '@ 60 NS ns' 'ns 60 A 127.0.0.1' "new$2 60 A 127.0.0.9" \
        >"$root/var/lib/bind/$1.zone"
}

# The server must not look for the root's keys.
configures() {
    local zone

    printf '%s\n' 'options { directory "/var/cache/bind"; recursion no; dnssec-validation no; notify no;' \
        'allow-transfer { localhost; }; };' 'logging { category default { default_stderr; }; };' \
        >"$root/etc/bind/named.conf.options"
    {
        guide_text key-store
        guide_text key-store example.org=rsa.test 'policy "cluster"=policy "rsa"' 'ecdsap256sha256=rsasha256 2048' |
            sed -n '/^dnssec-policy/,$p'
    } >>"$root/etc/bind/named.conf.local"
    guide_text early >>"$root/etc/quadhsm/openssl.cnf"
    for zone in "${zones[@]}"; do
        write_zone "$zone" 1
    done
    inside install -d -o bind /run/named
}

# dnssec-verify knows nothing of the token.
is_signed() { # DOMAIN SERIAL
    inside dig @127.0.0.1 AXFR "$1" >transfer && grep -q "^new$2\..*RRSIG" transfer && inside dnssec-verify -o "$1" transfer
}

signs_change() { # SERIAL
    local zone

    for zone in "${zones[@]}"; do
        write_zone "$zone" "$1" && inside rndc reload "$zone" && soon is_signed "$zone" "$1" || return
    done
}

signs_again() { # SERIAL
    write_zone example.org "$1" && inside rndc reload example.org && inside rndc loadkeys example.org && is_signed example.org "$1"
}

has_keys_in_cluster() {
    [ "$(key list | grep -c ' pair ')" -eq 4 ] && [ "$(grep -l '^Label: ' "$root"/var/lib/bind/K*.private | wc -l)" -eq 4 ] &&
        not grep -E '^Private(Key|Exponent):' "$root"/var/lib/bind/K*.private
}

run configures
check "named starts" inside systemctl start named
for zone in "${zones[@]}"; do
    check "it signs $zone" soon is_signed "$zone" 1
done
[ "$failed" -eq 0 ] || { tail -n 40 named.log && finish; }
check "its keys are in the cluster, and not in its files" settled has_keys_in_cluster
node_kill alpha
check "changes are signed without the first node" signs_change 2
run node_restart alpha
node_kill beta
check "and without the second" signs_change 3
check "named restarts with one node" inside systemctl restart named
check "and signs with the same keys" signs_change 4
run inside systemctl stop named
node_kill alpha
run sed -i 's/^timeout_ms:.*/timeout_ms: 4000/' "$root/etc/quadhsm/client.yaml"
check "named starts while no node runs" inside systemctl start named
check "it finds no key" soon grep -aq 'crypto failure' named.log
run pair_restart
check "it signs when the cluster is back" soon signs_again 5
run inside systemctl stop named
guide_close
finish
