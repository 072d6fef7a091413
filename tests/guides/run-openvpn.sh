#!/bin/bash
# doc/guides/openvpn.md: a server with a P-256 key of the token and a client with an RSA key of it, each against one whose key
# is in a file, while each node is killed once. conf/openvpn-pin gives the PIN.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
# shellcheck source=tests/interop/network.sh
. "$top_srcdir/tests/interop/network.sh"
need openvpn
need_tun
# Characters that OpenVPN's management port wants escaped.
printf '%s' 'co "pin" \1234' >"$pins/co"
guides_cluster vpn root
start_far
server_usage=(keyUsage=digitalSignature extendedKeyUsage=serverAuth)
client_usage=(keyUsage=digitalSignature extendedKeyUsage=clientAuth)

make_file_keys() {
    file_request visitor && issue visitor "${client_usage[@]}" && file_request host && issue host "${server_usage[@]}"
}

# Prints the guide's lines for a key. Only the token's serial number differs from the guide's name for the key.
token_key() { # ID PORT
    local serial

    serial=$(guide_sh --show-pkcs11-ids | sed -n "s|.*Serialized id: *Quadhsm/Quadhsm/\(.*\)/vpn/$1\$|\1|p")
    guide_text pkcs11-id "7505=$2" "/6701=/$1" "423328589f7af8a0=$serial"
}

file_key() { # NAME
    printf '%s\n' "cert $1.crt" "key $1.key"
}

server_lines() { # ADDRESS NETWORK
    printf '%s\n' "local $1" "server $2 255.255.255.0" 'topology subnet' 'dev tun' 'dh none' "ca $work/authority.crt" 'verb 3' \
        'keepalive 10 60'
}

client_lines() { # SERVER
    printf '%s\n' client 'dev tun' nobind "remote $1" 'remote-cert-tls server' 'ca authority.crt' 'verb 3' 'connect-retry 1 1' \
        persist-tun
}

completed() { # NAME COUNT
    [ "$(grep -c 'Initialization Sequence Completed' "$work/$1.log")" -ge "$2" ]
}

answers_pin() { # NAME PORT [PIN-FILE]
    process_start "$1-pin" openvpn-pin "$2" vpn "${3:-$PIN_FILE}"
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
    {
        server_lines "$near" 10.99.1.0 && token_key 6701 7505
        # Like many servers, it gives up root when it has started. It then cannot read the client's files.
        printf '%s\n' 'user nobody' 'group nogroup' persist-key persist-tun
    } >/etc/openvpn/server/office.conf
    mkdir /run/openvpn-server && (cd "$top_srcdir" && guide_sh 'install -m') && guide_edit &&
        systemctl start openvpn-server@office && soon completed openvpn-server@office 1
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
    { server_lines "$far" 10.99.2.0 && file_key host; } >host.conf
    far_start host openvpn --config host.conf
    process_soon host completed host 1 || return 1
    { client_lines "$far" && token_key 6802 7506; } >client.conf
    process_start client openvpn --config client.conf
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

run make_file_keys
{ client_lines "$near" && file_key visitor; } >visitor.conf
far_start web openssl s_server -www -accept 4433 -cert host.crt -key host.key
run process_soon web listens "$far" 4433
check "a P-256 key and its certificate are in the token" key_gets_certificate server ec:P-256 6701 server "${server_usage[@]}"
check "an RSA key and its certificate are in the token" key_gets_certificate client rsa:2048 6802 client "${client_usage[@]}"
guide_open doc/guides/openvpn.md
check "a server starts with the P-256 key" start_server
check "a client reaches it, and packets pass" serves
[ "$failed" -eq 0 ] || finish
check "clients reach it while each node is killed once" steady_outlives serves
steady_say "OpenVPN server, one client each"
check "clients wait while both nodes are gone, and reach it" steady_outlives_both serves
steady_say "OpenVPN server, both nodes gone"
run systemctl stop openvpn-server@office
check "a client connects with the RSA key, and packets pass" start_client
[ "$failed" -eq 0 ] || finish
check "it connects again and again while each node is killed once" steady_outlives connects
steady_say "OpenVPN client"
check "it waits while both nodes are gone, and connects" steady_outlives_both connects
steady_say "OpenVPN client, both nodes gone"
check "a wrong PIN is given once" gives_wrong_pin_once
guide_close
finish
