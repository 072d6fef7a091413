#!/bin/bash
# doc/guides/dnssec.md: Knot DNS signs its zones with ECDSA and RSA keys of the token, through changes of a zone and of its
# keys, while each node is killed once. BIND serves a zone on a second machine, and its dnssec-verify judges the signatures.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
# shellcheck source=tests/interop/network.sh
. "$top_srcdir/tests/interop/network.sh"
need knotd knotc keymgr kdig kzonecheck named dnssec-verify dnssec-keygen
guides_cluster dns knot
guide_open doc/guides/dnssec.md - 'Use existing keys' 'BIND on Debian 12'
near=192.0.2.10 far=192.0.2.53
start_far
turn=0

# Prints the guide's sections policy and zone for another zone.
other_zone() { # DOMAIN POLICY [WORD=VALUE...]
    guide_text keystore: "example.org=$1" "id: ecdsa=id: $2" "policy: ecdsa=policy: $2" "${@:3}" | sed -n '/^policy:/,$p'
}

write_config() {
    local zone manual=$'sha256=sha256\n    manual: on'

    {
        printf '%s\n' server: "    listen: $near" '    tcp-io-timeout: 40000' control: '    timeout: 40' \
            log: '  - target: stderr' '    any: info'
        guide_text to_bind
        guide_text keystore: "PIN=$PIN"
        printf '    %s\n' 'notify: bind' 'acl: to_bind'
        other_zone rsa.test rsa $'ecdsap256sha256=rsasha256\n    ksk-size: 2048\n    zsk-size: 2048'
        other_zone own.test own "$manual"
        other_zone moved.test moved "$manual"
    } >>/etc/knot/knot.conf
    for zone in example.org {rsa,own,moved}.test; do
        printf '%s\n' '@ 60 SOA ns hostmaster 1 3600 600 86400 60' '@ 60 NS ns' "ns 60 A $far" >"/var/lib/knot/$zone.zone"
    done
}

imports_keys() {
    guide_sh ID= && settled guide_sh 'key generate' && guide_sh keymgr example.org=own.test &&
        guide_sh ID= && settled guide_with 'key generate' ksk zsk &&
        guide_with keymgr example.org own.test 'ksk=yes zsk=no' 'ksk=no zsk=yes'
}

# A zone keeps the key that BIND has made, so its parent needs no new DS record.
imports_key_of_bind() {
    moved=$(dnssec-keygen -q -a ECDSAP256SHA256 -f KSK moved.test) && guide_sh ID= &&
        settled guide_sh 'key import' "Kexample.org.+013+12345.private=$moved.private" example.org-ksk=moved.test &&
        guide_with keymgr example.org moved.test zsk=no zsk=yes
}

keeps_its_key() {
    soon key_count_is moved.test 1 && is_verified moved.test &&
        [ "$(ask moved.test DNSKEY +short | tr -d ' ')" = "$(sed -n 's/.* DNSKEY //p' "$moved.key" | tr -d ' ')" ]
}

ask() { # NAME TYPE [OPTION...]
    kdig "@$near" +tcp +timeout=40 "$@"
}

key_count_is() { # DOMAIN COUNT
    [ "$(ask "$1" DNSKEY +short | grep -c .)" -eq "$2" ]
}

# Two programs that know nothing of the token check every signature.
is_signed() { # DOMAIN
    soon key_count_is "$1" 2 && is_verified "$1"
}

is_verified() { # DOMAIN
    local dump=/var/lib/knot/dump

    rm -f "$dump/$1.zone"
    knotc -b zone-flush "$1" +outdir "$dump" && kzonecheck -d on -o "$1" "$dump/$1.zone" && dnssec-verify -z -o "$1" "$dump/$1.zone"
}

# One record more, and its signature is given out at once.
changes() { # DOMAIN
    turn=$((turn + 1))
    knotc zone-begin "$1" && knotc zone-set "$1" "new$turn" 60 A 127.0.0.9 &&
        knotc zone-commit "$1" && prints "^A (8|13) " ask "new$turn.$1" A +dnssec +short
}

changes_both() {
    changes example.org && changes rsa.test
}

# The server makes a key in the cluster by itself, and signs by it.
rolls_its_key() {
    knotc zone-key-rollover example.org zsk && soon key_count_is example.org 3 &&
        is_verified example.org
}

start_bind() {
    guide_text secondary >>/etc/bind/named.conf
    far systemctl start named
}

bind_has_signature() { # NAME
    soon prints '^A 13 ' kdig "@$far" +tcp +norecurse "$1.example.org" A +dnssec +short
}

bind_is_notified() {
    turn=9999 # the loops have counted in subshells
    changes example.org && bind_has_signature "new$turn"
}

write_config
check "keys of the token are made known to Knot" imports_keys
check "a key of dnssec-keygen is imported" imports_key_of_bind
run systemctl restart knot
check "a zone is signed by keys that Knot made, ECDSA" is_signed example.org
check "a zone is signed by keys that Knot made, RSA" is_signed rsa.test
check "a zone is signed by keys that were there" is_signed own.test
check "a zone is signed by the key from BIND" keeps_its_key
run nodes_catch_up alpha beta
check "zones change while each node is killed once" steady_outlives changes_both
steady_say "Knot, a change of an ECDSA and of an RSA zone each"
check "the changed ECDSA zone is signed well" is_verified example.org
check "the changed RSA zone is signed well" is_verified rsa.test
check "changes wait while both nodes are gone, and go on" steady_outlives_both changes own.test
steady_say "Knot, both nodes gone"
check "the key of a zone is changed after that" rolls_its_key
run start_bind
check "BIND serves the signed zone" bind_has_signature ns
check "and learns of a change" bind_is_notified
guide_admits imported moved.test 'An imported key is only as secret as its file'
guide_close
finish
