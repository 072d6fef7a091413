#!/bin/bash
# doc/guides/strongswan.md: a gateway authenticates in IKEv2 with keys and certificates of the token, and its tunnels carry
# packets, while each node is killed once. The other gateway has its key in a file.
#
# ESP is strongSwan's own (kernel-libipsec), so that the kernel needs only TUN.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
# shellcheck source=tests/interop/network.sh
. "$top_srcdir/tests/interop/network.sh"
need charon-systemd swanctl
[ -e /usr/lib/ipsec/plugins/libstrongswan-kernel-libipsec.so ] || skip "strongSwan's plugin kernel-libipsec is not installed"
need_tun
guides_cluster web root
start_far
echo "$far vpn.example.org" >>/etc/hosts

start_near() {
    guide_text 'load = yes' >/etc/strongswan.d/charon/pkcs11.conf
    guide_text connections >/etc/swanctl/conf.d/gw1.conf
    guide_text connections office=rsa gw1=gw2 6701=6702 10.1.0=10.3.0 >/etc/swanctl/conf.d/gw2.conf
    (umask 077 && printf 'pin = "%s"\n' "$PIN" >/etc/quadhsm/pin.conf)
    sed -i 's/load = no/load = yes/' /etc/strongswan.d/charon/kernel-libipsec.conf
    printf '%s\n' {charon-systemd,filelog,stderr}' {' 'default = 1' '}}}' >/etc/strongswan.d/test.conf
    guide_sh apt-get && cp authority.crt /etc/swanctl/x509ca/ && ip address add 10.1.0.1/32 dev lo &&
        ip address add 10.3.0.1/32 dev lo && systemctl restart strongswan
}

start_far_gateway() {
    mkdir -p far/{private,x509,x509ca} && file_request vpn && issue vpn subjectAltName=DNS:vpn.example.org &&
        cp vpn.key far/private/ && cp vpn.crt far/x509/ && cp authority.crt far/x509ca/ && far ip address add 10.2.0.1/32 dev lo ||
        return 1
    cat >far/swanctl.conf <<END
connections {
    any {
        local {
            id = vpn.example.org
            certs = vpn.crt
        }
        remote {
            auth = pubkey
        }
        children {
            any {
                local_ts = 10.2.0.0/16
                remote_ts = 10.0.0.0/8
            }
        }
    }
}
END
    cat >far.conf <<END
charon-systemd {
    load = pem pkcs1 pkcs8 x509 revocation constraints pubkey openssl random nonce hmac kdf kernel-libipsec kernel-netlink socket-default vici
    plugins {
        vici {
            socket = unix://$work/far.vici
        }
    }
}
include /etc/strongswan.d/test.conf
END
    STRONGSWAN_CONF=$work/far.conf far_start far-gateway charon-systemd
    far_start server openssl s_server -www -accept 10.2.0.1:4433 -cert vpn.crt -key vpn.key
    process_soon server grep -q ACCEPT server.log &&
        SWANCTL_DIR=$work/far process_soon far-gateway swanctl --load-all --uri "unix://$work/far.vici" --noprompt
}

has_no_route() {
    fails_with 2 'unreachable' ip route get 10.2.0.1
}

# Each time the token signs for a new IKE_SA, and a TCP connection passes through the tunnel. The daemon removes the tunnel's
# route after swanctl has returned.
connects() { # NAME
    swanctl --initiate --child "$1" --timeout 60 && listens 10.2.0.1 4433 && swanctl --terminate --ike "$1" --timeout 60 &&
        soon has_no_route
}

connects_both() {
    connects office && connects rsa
}

check "a P-256 key and its certificate are in the token" key_gets_certificate gw1 ec:P-256 6701 gw1.example.org
check "an RSA key and its certificate are in the token" key_gets_certificate gw2 rsa:3072 6702 gw2.example.org
guide_open doc/guides/strongswan.md
check "the gateway starts with the token" start_near
run start_far_gateway
check "a tunnel is authenticated by the P-256 key and carries packets" connects office
check "a tunnel is authenticated by the RSA key and carries packets" connects rsa
[ "$failed" -eq 0 ] || finish
check "tunnels are made while each node is killed once" steady_outlives connects_both
steady_say "strongSwan, two tunnels each"
check "tunnels wait while both nodes are gone, and are made" steady_outlives_both connects_both
steady_say "strongSwan, both nodes gone"
guide_close
finish
