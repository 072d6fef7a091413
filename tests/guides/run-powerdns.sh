#!/bin/bash
# PowerDNS against a pair of nodes, with the commands of doc/guides/powerdns.md: it signs each answer when it
# is asked, by ECDSA and RSA keys of the token, while each node is killed once. BIND's dnssec-verify says
# whether the transferred zones are signed well.
#
# PowerDNS asks public name servers about its own version, so it runs only in a network that has nothing
# but the loopback interface.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/network.sh
. "$(dirname "$0")/network.sh"
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/steady.sh
. "$(dirname "$0")/steady.sh"
PATH=$PATH:/usr/sbin:/sbin
need pdns_server pdnsutil sqlite3 kdig dnssec-verify
schema=/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql
[ -e "$schema" ] || skip "pdns-backend-sqlite3 is not installed"
[ "$(ip -o link show up | wc -l)" -eq 1 ] || give_up "this network has more than the loopback interface"
start_pair
turn=0

# PowerDNS finds modules only through p11-kit, which ignores a home directory of root. So each program gets a
# mount namespace in which p11-kit's folder has only our module.
# shellcheck disable=SC2016 # the inner shell expands its arguments
registered=(unshare --mount sh -c 'mount --bind "$0" /usr/share/p11-kit/modules && exec "$@"' "$work/modules")

write_config() {
    mkdir "$work/modules"
    printf 'module: %s\n' "$MODULE" >"$work/modules/quadhsm.module"
    cat >"$work/pdns.conf" <<END
launch=gsqlite3
gsqlite3-database=$work/pdns.sqlite3
gsqlite3-dnssec=yes
local-address=$host:5300
socket-dir=$work
security-poll-suffix=
disable-syslog=yes
END
    sqlite3 "$work/pdns.sqlite3" <"$schema"
    printf 'pkcs11:\n  user: cu\n' >>"$QUADHSM_CONFIG"
}

pdnsutil() {
    "${registered[@]}" pdnsutil --config-dir "$work" "$@"
}

make_zone() { # DOMAIN
    pdnsutil create-zone "$1" "ns.$1" && pdnsutil add-record "$1" ns A 127.0.0.1
}

assigns_key() { # DOMAIN TYPE ALGORITHM
    new_key "$1" "$2" && make_zone "$1" &&
        pdnsutil hsm assign "$1" "$3" ksk quadhsm interop "$(cat "$pins/cu")" "$1" &&
        pdnsutil rectify-zone "$1" && prints '^DS = ' pdnsutil show-zone "$1"
}

ask() { # NAME TYPE [OPTION...]
    kdig "@$host" -p 5300 +tcp +timeout=40 +retry=0 "$@"
}

start_server() {
    process_start pdns "${registered[@]}" pdns_server --config-dir="$work"
    process_soon pdns listens "$host" 5300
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
    signs_new_record ecdsa.test && signs_new_record rsa.test && sleep 0.1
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

write_config
check "an ECDSA key of the token is assigned to a zone" assigns_key ecdsa.test ec:P-256 ecdsa256
check "an RSA key of the token is assigned to a zone" assigns_key rsa.test rsa:2048 rsasha256
run start_server
check "the ECDSA zone is signed well" is_verified ecdsa.test
check "the RSA zone is signed well" is_verified rsa.test
run steady_start signs_both
check "queries go on while alpha is dead" goes_on_without alpha
check "queries go on while beta is dead" goes_on_without beta
run pair_restart
check "queries go on after both nodes were dead" goes_on
check "every new record was answered with a signature" steady_stop
steady_say "PowerDNS, a new record in an ECDSA and in an RSA zone each"
check "the changed ECDSA zone is signed well" is_verified ecdsa.test
check "the changed RSA zone is signed well" is_verified rsa.test
finish
