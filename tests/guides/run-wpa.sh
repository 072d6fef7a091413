#!/bin/bash
# doc/guides/wpa-supplicant.md: EAP-TLS on a wired network with a P-256 and an RSA key of the token, while each node is killed
# once. hostapd is the switch, with its key in a file.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
# shellcheck source=tests/interop/network.sh
. "$top_srcdir/tests/interop/network.sh"
need wpa_supplicant wpa_cli hostapd
unit=wpa_supplicant-wired@eth0
config=/etc/wpa_supplicant/wpa_supplicant-wired-eth0.conf
guides_cluster access root
run service_gets_engine "$unit"
guide_open doc/guides/wpa-supplicant.md
start_far

makes_key() { # LABEL TYPE
    settled guide_with 'key generate' host1 "$1" ec:P-256 "$2" && guide_with 'key request' host1 "$1" &&
        issue "$1" keyUsage=digitalSignature extendedKeyUsage=clientAuth && cp "$1.crt" /etc/ssl/ &&
        cp authority.crt /etc/ssl/access-ca.crt
}

start_switch() {
    ip link set wire down && ip link set wire name eth0 up && file_request switch &&
        issue switch keyUsage=digitalSignature extendedKeyUsage=serverAuth || return 1
    echo '* TLS' >eap_user
    printf '%s\n' interface=wire driver=wired ieee8021x=1 use_pae_group_addr=1 eap_server=1 eap_user_file=eap_user \
        ca_cert=authority.crt server_cert=switch.crt private_key=switch.key >hostapd.conf
    far_start hostapd hostapd hostapd.conf
    process_soon hostapd grep -q AP-ENABLED hostapd.log
}

successes() {
    grep -c CTRL-EVENT-EAP-SUCCESS "$unit.log"
}

more_successes() { # THAN
    [ "$(successes)" -gt "$1" ]
}

starts() {
    guide_text network >"$config" && systemctl start "$unit" && soon more_successes 0
}

# The second network has the PIN in the configuration itself.
adds_network() {
    local before

    before=$(successes)
    guide_text network host1=rsa | sed -n "s/;pin-source.*/\"\npin=\"$PIN\"\ndisabled=1/; /^network/,\$p" >>"$config"
    systemctl restart "$unit" && soon more_successes "$before"
}

# The same process each time, and a handshake of its own each time.
joins() { # NETWORK
    local before

    before=$(successes)
    prints '^OK$' wpa_cli -i eth0 select_network "$1" && soon more_successes "$before"
}

joins_both() {
    joins 0 && joins 1
}

check "a P-256 key gets a certificate" makes_key host1 ec:P-256
check "an RSA key gets a certificate" makes_key rsa rsa:2048
run start_switch
check "the supplicant joins the network by the P-256 key" starts
run adds_network
check "it joins the network by the RSA key" joins 1
[ "$failed" -eq 0 ] || finish
check "it joins again and again while each node is killed once" steady_outlives joins_both
steady_say "wpa_supplicant, joined twice each"
check "it waits while both nodes are gone, and joins" steady_outlives_both joins_both
steady_say "wpa_supplicant, both nodes gone"
guide_close
finish
