#!/bin/bash
# doc/guides/powerdns.md: PowerDNS signs each answer when it is asked, with ECDSA and RSA keys of the token and the PIN of cu,
# while each node is killed once. BIND's dnssec-verify judges the transferred zones.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
need pdns_server pdnsutil sqlite3 kdig dnssec-verify
guides_cluster dns pdns
guide_open doc/guides/powerdns.md
turn=0

sets_up() {
    guide_sh apt-get && guide_sh schema && guide_sh chown && guide_sh chmod && guide_edit &&
        guide_text launch >/etc/powerdns/pdns.d/sqlite.conf && systemctl restart pdns
}

limit_to_cu() {
    settled as_admin "$quadhsm" role init --partition dns --role cu --pin-file "$pins/po" --new-pin-file "$pins/cu" &&
        printf 'pkcs11:\n  user: cu\n' >>/etc/quadhsm/client.yaml && PIN=$(cat "$pins/cu") && echo "$PIN" >"$PIN_FILE" &&
        QUADHSM_PIN_FILE=$pins/co
}

assigns_key() { # DOMAIN TYPE ALGORITHM
    local zone=(example.org "$1")

    settled guide_with 'key generate' "${zone[@]}" ec:P-256 "$2" && guide_with create-zone "${zone[@]}" &&
        guide_with add-record "${zone[@]}" && guide_with 'hsm assign' "${zone[@]}" ecdsa256 "$3" &&
        guide_with rectify-zone "${zone[@]}" && guide_sh rediscover && prints '^DS = ' guide_with show-zone "${zone[@]}"
}

ask() { # NAME TYPE [OPTION...]
    kdig @127.0.0.1 +tcp +timeout=40 +retry=0 "$@"
}

is_verified() { # DOMAIN
    ask "$1" AXFR +noall +answer >"$work/$1.zone" && dnssec-verify -z -o "$1" "$work/$1.zone"
}

# PowerDNS caches its signatures, so only a new record needs the cluster.
signs_new_record() { # DOMAIN
    local name=new$((++turn))

    pdnsutil add-record "$1" "$name" A 127.0.0.9 &&
        ask "$name.$1" A +dnssec +short | grep -E '^A (8|13) '
}

signs_both() {
    signs_new_record example.org && signs_new_record rsa.test && sleep 0.1
}

rounds() {
    cut -d ' ' -f 1 "$work/steady.result"
}

has_rounds() { # COUNT
    [ "$(rounds)" -ge "$1" ]
}

# Waits for a whole round that began after now. Only the loop adds records, because SQLite refuses a second
# writer.
goes_on() {
    soon has_rounds $(($(rounds) + 2))
}

goes_on_without() { # NODE
    node_kill "$1"
    goes_on && node_restart "$1"
}

# The module writes a renewed certificate in the same way as this file.
writes_its_folder() {
    systemctl stop pdns && rm -f /etc/quadhsm/endpoints.cache && systemctl start pdns && is_verified example.org &&
        soon test -s /etc/quadhsm/endpoints.cache
}

run limit_to_cu
check "PowerDNS starts with SQLite" sets_up
check "an ECDSA key of the token is assigned to a zone" assigns_key example.org ec:P-256 ecdsa256
check "an RSA key of the token is assigned to a zone" assigns_key rsa.test rsa:2048 rsasha256
check "the ECDSA zone is signed well" is_verified example.org
check "the RSA zone is signed well" is_verified rsa.test
run steady_start signs_both
check "queries go on while alpha is dead" goes_on_without alpha
check "queries go on while beta is dead" goes_on_without beta
run pair_restart
check "queries go on after both nodes were dead" goes_on
check "every new record was answered with a signature" steady_stop
steady_say "PowerDNS, a new record in an ECDSA and in an RSA zone each"
check "the changed ECDSA zone is signed well" is_verified example.org
check "the changed RSA zone is signed well" is_verified rsa.test
check "the service can write the client's folder" writes_its_folder
guide_close
finish
