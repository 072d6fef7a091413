#!/bin/bash
# wpa_supplicant on a pair of nodes: EAP-TLS on a wired network with a P-256 and an RSA key of the token, by
# libp11's engine, while each node is killed once. hostapd is the other side, with its key in a file.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/network.sh
. "$(dirname "$0")/network.sh"
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/steady.sh
. "$(dirname "$0")/steady.sh"
# shellcheck source=tests/interop/engine.sh
. "$(dirname "$0")/engine.sh"
PATH=$PATH:/usr/sbin:/sbin
need wpa_supplicant wpa_cli hostapd openssl ip
start_pair
start_engine
start_far

issue() { # NAME USAGE
    printf '%s\n' keyUsage=digitalSignature "extendedKeyUsage=$2" >"$work/extensions"
    openssl x509 -req -in "$work/$1.csr" -CA "$work/ca.crt" -CAkey "$work/ca.key" -days 2 \
        -extfile "$work/extensions" -out "$work/$1.crt"
}

# The authority's key and the switch's are files.
make_switch() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/ca.key" \
        -out "$work/ca.crt" -subj /CN=authority -days 2 &&
        openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/switch.key" \
            -subj /CN=switch -out "$work/switch.csr" && issue switch serverAuth
}

make_laptop() { # NAME TYPE
    new_key "$1" "$2" && engine req -new -subj "/CN=$1" -key "$(key_uri "$1")" -out "$work/$1.csr" &&
        issue "$1" clientAuth
}

start_switch() {
    echo '* TLS' >"$work/eap_user"
    cat >"$work/hostapd.conf" <<END
interface=wire
driver=wired
ieee8021x=1
use_pae_group_addr=1
eap_server=1
eap_user_file=$work/eap_user
ca_cert=$work/ca.crt
server_cert=$work/switch.crt
private_key=$work/switch.key
END
    far_start hostapd hostapd "$work/hostapd.conf"
    process_soon hostapd grep -q AP-ENABLED "$work/hostapd.log"
}

# One supplicant, which knows both identities. The PIN is in its file, or in the configuration itself.
write_laptop() {
    cat >"$work/wpa.conf" <<END
ctrl_interface=$work/wpa
ap_scan=0
network={
    disabled=1
    key_mgmt=IEEE8021X
    eap=TLS
    identity="p256"
    ca_cert="$work/ca.crt"
    client_cert="$work/p256.crt"
    private_key="$(key_uri p256)"
}
network={
    disabled=1
    key_mgmt=IEEE8021X
    eap=TLS
    identity="rsa"
    ca_cert="$work/ca.crt"
    client_cert="$work/rsa.crt"
    private_key="pkcs11:token=interop;object=rsa;type=private"
    pin="$PIN"
}
END
    chmod 600 "$work/wpa.conf"
}

wpa() { # COMMAND...
    prints '^OK$' wpa_cli -p "$work/wpa" -i wire "$@"
}

start_laptop() {
    write_laptop
    OPENSSL_CONF=$work/openssl.cnf process_start laptop wpa_supplicant -D wired -i wire -c "$work/wpa.conf"
    process_soon laptop test -S "$work/wpa/wire"
}

successes() {
    grep -c CTRL-EVENT-EAP-SUCCESS "$work/laptop.log"
}

more_successes() { # THAN
    [ "$(successes)" -gt "$1" ]
}

# The same process each time, and a handshake of its own each time.
joins() { # NETWORK
    local before

    before=$(successes)
    wpa select_network "$1" && process_soon laptop more_successes "$before"
}

joins_both() {
    joins 0 && joins 1
}

run make_switch
check "a P-256 key gets a certificate" make_laptop p256 ec:P-256
check "an RSA key gets a certificate" make_laptop rsa rsa:2048
check "the switch starts" start_switch
check "the supplicant starts" start_laptop
check "it joins the network by the P-256 key" joins 0
check "it joins the network by the RSA key" joins 1
[ "$failed" -eq 0 ] || finish
check "it joins again and again while each node is killed once" steady_outlives joins_both
steady_say "wpa_supplicant, joined twice each"
check "it waits while both nodes are gone, and joins" steady_outlives_both joins_both
steady_say "wpa_supplicant, both nodes gone"
finish
