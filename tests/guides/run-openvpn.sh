#!/bin/bash
# OpenVPN on a pair of nodes: a server with a P-256 key of the token and a client with an RSA key of it, each
# against one whose key is in a file, while each node is killed once. conf/openvpn-pin gives the PIN.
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
need openvpn openssl pkcs11-tool ip
ip tuntap add dev probe mode tun 2>/dev/null || skip "the kernel gives no TUN device"
ip tuntap del dev probe mode tun
# Characters that OpenVPN's management port wants escaped.
printf '%s' 'co "pin" \1234' >"$pins/co"
start_pair
start_engine
start_far

make_authority_file() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/ca.key" \
        -out "$work/ca.crt" -subj /CN=authority -days 2
}

issue() { # NAME USAGE
    printf '%s\n' keyUsage=digitalSignature "extendedKeyUsage=$2" >"$work/extensions"
    openssl x509 -req -in "$work/$1.csr" -CA "$work/ca.crt" -CAkey "$work/ca.key" -days 2 \
        -extfile "$work/extensions" -out "$work/$1.crt"
}

make_file_key() { # NAME USAGE
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/$1.key" \
        -subj "/CN=$1" -out "$work/$1.csr" && issue "$1" "$2"
}

# OpenVPN finds a key by the certificate in the token that has its id.
make_token_key() { # NAME USAGE TYPE ID
    replicated key generate --label "$1" --type "$3" --id "$4" &&
        engine req -new -subj "/CN=$1" -key "$(key_uri "$1")" -out "$work/$1.csr" && issue "$1" "$2" &&
        openssl x509 -in "$work/$1.crt" -outform DER -out "$work/$1.der" &&
        write_certificate "$work/$1.der" --label "$1" --id "$4"
}

# What --pkcs11-id wants for a certificate.
serialized_id() { # NAME
    openvpn --show-pkcs11-ids "$MODULE" | sed -n "/DN: *CN=$1\$/,/Serialized id:/s/.*Serialized id: *//p"
}

# The key of a configuration: "token", or that of a file.
write_key() { # NAME token|file [PORT]
    if [ "$2" = token ]; then
        printf '%s\n' "pkcs11-providers $MODULE" "pkcs11-id '$(serialized_id "$1")'" \
            "management 127.0.0.1 $3" management-query-passwords
    else
        printf '%s\n' "cert $work/$1.crt" "key $work/$1.key"
    fi
}

write_server() { # NAME ADDRESS NETWORK KEY...
    {
        printf '%s\n' "local $2" "server $3 255.255.255.0" 'topology subnet' 'dev tun' 'dh none' \
            "ca $work/ca.crt" 'verb 3' 'keepalive 10 60'
        write_key "$1" "${@:4}"
    } >"$work/$1.conf"
}

write_client() { # NAME SERVER KEY...
    {
        printf '%s\n' client 'dev tun' nobind "remote $2" 'remote-cert-tls server' \
            "ca $work/ca.crt" 'verb 3' 'connect-retry 1 1' persist-tun
        write_key "$1" "${@:3}"
    } >"$work/$1.conf"
}

completed() { # NAME COUNT
    [ "$(grep -c 'Initialization Sequence Completed' "$work/$1.log")" -ge "$2" ]
}

answers_pin() { # NAME PORT [PIN-FILE]
    process_start "$1-pin" "$top_srcdir/conf/openvpn-pin" "$2" interop "${3:-$PIN_FILE}"
}

# Many wrong ones would lock the role.
gives_wrong_pin_once() {
    printf wrong >"$work/wrong"
    sed 's/7506/7507/' "$work/client.conf" >"$work/stranger.conf"
    process_start stranger openvpn --config "$work/stranger.conf"
    answers_pin stranger 7507 "$work/wrong"
    soon grep -q 'the token refuses the PIN' "$work/stranger-pin.log" &&
        fails_with 1 'the token refuses the PIN' process_result stranger-pin 0
}

start_server() {
    write_server server "$near" 10.99.1.0 token 7505
    # Like many servers, it gives up root when it has started. It then cannot read the client's files.
    printf '%s\n' 'user nobody' 'group nogroup' persist-key persist-tun >>"$work/server.conf"
    process_start server openvpn --config "$work/server.conf"
    answers_pin server 7505
    process_soon server completed server 1
}

# A new client each time; the server is the same process.
serves() {
    local status=0

    rm -f "$work/visitor.log"
    far_start visitor openvpn --config "$work/visitor.conf"
    process_soon visitor completed visitor 1 && listens 10.99.1.2 4433 || status=1
    process_stop visitor
    return "$status"
}

start_client() {
    write_server host "$far" 10.99.2.0 file
    far_start host openvpn --config "$work/host.conf"
    process_soon host completed host 1 || return 1
    write_client client "$far" token 7506
    process_start client openvpn --config "$work/client.conf"
    answers_pin client 7506
    process_soon client completed client 1 && listens 10.99.2.1 4433
}

# SIGUSR1 has the same process shake hands again.
connects() {
    local count

    count=$(grep -c 'Initialization Sequence Completed' "$work/client.log")
    process_signal client USR1 && process_soon client completed client $((count + 1)) &&
        listens 10.99.2.1 4433
}

run make_authority_file
run make_file_key visitor clientAuth
run make_file_key host serverAuth
write_client visitor "$near" file
far_start web openssl s_server -www -accept 4433 -cert "$work/host.crt" -key "$work/host.key"
run process_soon web listens "$far" 4433
check "a P-256 key and its certificate are in the token" make_token_key server serverAuth ec:P-256 6801
check "an RSA key and its certificate are in the token" make_token_key client clientAuth rsa:2048 6802
check "a server starts with the P-256 key" start_server
check "a client reaches it, and packets pass" serves
[ "$failed" -eq 0 ] || finish
check "clients reach it while each node is killed once" steady_outlives serves
steady_say "OpenVPN server, one client each"
check "clients wait while both nodes are gone, and reach it" steady_outlives_both serves
steady_say "OpenVPN server, both nodes gone"
process_stop server
check "a client connects with the RSA key, and packets pass" start_client
[ "$failed" -eq 0 ] || finish
check "it connects again and again while each node is killed once" steady_outlives connects
steady_say "OpenVPN client"
check "it waits while both nodes are gone, and connects" steady_outlives_both connects
steady_say "OpenVPN client, both nodes gone"
check "a wrong PIN is given once" gives_wrong_pin_once
finish
