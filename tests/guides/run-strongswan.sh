#!/bin/bash
# strongSwan on a pair of nodes: a gateway authenticates by keys and certificates of the token in IKEv2, and
# its tunnels carry packets, while each node is killed once. The other gateway has its key in a file.
#
# ESP is strongSwan's own (kernel-libipsec), so that the kernel needs TUN only.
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
need charon-systemd swanctl openssl pkcs11-tool ip
plugins=/usr/lib/ipsec/plugins
for plugin in pkcs11 kernel-libipsec; do
    [ -e "$plugins/libstrongswan-$plugin.so" ] || skip "strongSwan's plugin $plugin is not installed"
done
ip tuntap add dev probe mode tun 2>/dev/null || skip "the kernel gives no TUN device"
ip tuntap del dev probe mode tun
start_pair
start_engine
start_far

# swanctl takes a PIN from a file of its own, which strongSwan's syntax includes.
write_near() {
    cat >"$work/near.swanctl/swanctl.conf" <<END
connections {
    ecdsa {
        remote_addrs = $far
        local {
            id = ecdsa
            cert {
                handle = 6701
                module = quadhsm
            }
        }
        remote {
            id = far
        }
        children {
            ecdsa {
                local_ts = 10.98.1.1/32
                remote_ts = 10.98.0.2/32
            }
        }
    }
    rsa {
        remote_addrs = $far
        local {
            id = rsa
            cert {
                handle = 6702
                module = quadhsm
            }
        }
        remote {
            id = far
        }
        children {
            rsa {
                local_ts = 10.98.2.1/32
                remote_ts = 10.98.0.2/32
            }
        }
    }
}
authorities {
    far {
        file = $work/far.crt
    }
}
secrets {
    token-ecdsa {
        handle = 6701
        module = quadhsm
        include $work/pin.conf
    }
    token-rsa {
        handle = 6702
        module = quadhsm
        include $work/pin.conf
    }
}
END
    (umask 077 && printf 'pin = "%s"\n' "$PIN" >"$work/pin.conf")
}

write_far() {
    cat >"$work/far.swanctl/swanctl.conf" <<END
connections {
    any {
        local {
            id = far
            cert {
                file = $work/far.crt
            }
        }
        remote {
            auth = pubkey
        }
        children {
            any {
                local_ts = 10.98.0.2/32
                remote_ts = 10.98.0.0/16
            }
        }
    }
}
authorities {
    ecdsa {
        file = $work/ecdsa.crt
    }
    rsa {
        file = $work/rsa.crt
    }
}
END
}

write_daemon() { # NAME [PLUGIN]
    cat >"$work/$1.daemon" <<END
charon-systemd {
    load = pem pkcs1 pkcs8 x509 revocation constraints pubkey openssl random nonce hmac kdf ${2:-} kernel-libipsec kernel-netlink socket-default vici updown
    plugins {
        vici {
            socket = unix://$work/$1.vici
        }
        pkcs11 {
            modules {
                quadhsm {
                    path = $MODULE
                }
            }
        }
    }
    filelog {
        stderr {
            default = 1
        }
    }
}
END
}

# The certificate goes into the token beside its key, where strongSwan finds both by their id.
make_gateway() { # LABEL ID TYPE
    replicated key generate --label "$1" --type "$3" --id "$2" &&
        engine req -new -x509 -subj "/CN=$1" -addext "subjectAltName=DNS:$1" -days 2 \
            -key "$(key_uri "$1")" -out "$work/$1.crt" &&
        openssl x509 -in "$work/$1.crt" -outform DER -out "$work/$1.der" &&
        write_certificate "$work/$1.der" --label "$1" --id "$2"
}

swan() { # NAME COMMAND [OPTION...]
    SWANCTL_DIR=$work/$1.swanctl swanctl "--$2" --uri "unix://$work/$1.vici" "${@:3}"
}

loads() { # NAME
    swan "$1" load-all --noprompt
}

start_gateways() {
    mkdir -p "$work/near.swanctl" "$work/far.swanctl/private"
    run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
        -keyout "$work/far.swanctl/private/far.key" \
        -out "$work/far.crt" -subj /CN=far -addext subjectAltName=DNS:far -days 2
    run ip address add 10.98.1.1/32 dev lo
    run ip address add 10.98.2.1/32 dev lo
    run far ip address add 10.98.0.2/32 dev lo
    write_near
    write_far
    write_daemon near pkcs11
    write_daemon far
    STRONGSWAN_CONF=$work/near.daemon process_start near charon-systemd
    STRONGSWAN_CONF=$work/far.daemon far_start far-gateway charon-systemd
    far_start server openssl s_server -www -accept 10.98.0.2:4433 -cert "$work/far.crt" \
        -key "$work/far.swanctl/private/far.key"
    process_soon server grep -q ACCEPT "$work/server.log" && process_soon near loads near && process_soon far-gateway loads far
}

# A TCP connection through the tunnel. Without one there is no route.
passes() {
    listens 10.98.0.2 4433
}

has_no_route() {
    fails_with 2 'unreachable' ip route get 10.98.0.2
}

# Each time the token signs for a new IKE_SA. The daemon removes a tunnel's route after swanctl has returned.
connects() { # NAME
    swan near initiate --child "$1" --timeout 60 && passes &&
        swan near terminate --ike "$1" --timeout 60 && soon has_no_route
}

connects_both() {
    connects ecdsa && connects rsa
}

check "a P-256 key and its certificate are in the token" make_gateway ecdsa 6701 ec:P-256
check "an RSA key and its certificate are in the token" make_gateway rsa 6702 rsa:3072
check "the gateways start, one with the token" start_gateways
check "a tunnel is authenticated by the P-256 key and carries packets" connects ecdsa
check "a tunnel is authenticated by the RSA key and carries packets" connects rsa
[ "$failed" -eq 0 ] || finish
check "tunnels are made while each node is killed once" steady_outlives connects_both
steady_say "strongSwan, two tunnels each"
check "tunnels wait while both nodes are gone, and are made" steady_outlives_both connects_both
steady_say "strongSwan, both nodes gone"
finish
