# What the tests of TLS servers share: RSA-2048 and P-256 keys in a pair of nodes, certificates for
# them, OpenSSL's configuration, and storms of handshakes. Sourced by bash after lib.sh, not run.
# shellcheck shell=bash disable=SC2154
#
# After start_tls:
#   $work/openssl.cnf   for the server: OPENSSL_CONF
#   $work/rsa.crt, $work/p256.crt, $work/both.crt
#   key_rsa, key_p256   their keys' URIs, which name the file of the PIN
#   server_user         who runs the workers: "" is who runs the test
# The PIN stands in that file alone.
# shellcheck source=tests/interop/engine.sh
. "$(dirname "${BASH_SOURCE[0]}")/engine.sh"

make_key() { # LABEL TYPE
    run new_key "$1" "$2"
    run engine req -new -x509 -subj "/CN=$1" -days 2 -key "$(key_uri "$1")" -out "$work/$1.crt"
}

start_tls() {
    need openssl
    start_pair
    start_engine
    make_key rsa rsa:2048
    make_key p256 ec:P-256
    cat "$work/rsa.crt" "$work/p256.crt" >"$work/both.crt"
    prepare_workers
    # shellcheck disable=SC2034 # for who sources this
    key_rsa=$(key_uri rsa) key_p256=$(key_uri p256)
}

# As root, servers have their workers run as www-data, as Debian's do. These log in for themselves, so
# the client's files must be theirs to read; the PIN stays root's.
prepare_workers() {
    server_user=
    if [ "$(id -u)" -eq 0 ]; then
        server_user=www-data
        run chgrp -R "$server_user" "$work/app"
        run chmod 750 "$work/app"
        run chmod 640 "$work/app/client.key"
        run chmod 711 "$work"
    else
        skip_part "workers that run as another user" "it needs root"
    fi
}

# Which keys and versions a server has at one port.
targets_at() { # PORT KIND...
    local port=$1 kind

    shift
    for kind in "$@"; do
        printf '%s:%s/%s\n' "$host" "$port" "$kind"
    done
}

shake_hands() { # COUNT TARGET...
    local count=$1

    shift
    "$bin/tests/interop/qh-handshakes" --ca "$work/both.crt" --count "$count" "$@"
}

serves_soon() { # TARGET
    soon shake_hands 1 "$1"
}

begin_storm() { # TARGET...
    process_start storm "$bin/tests/interop/qh-handshakes" --ca "$work/both.crt" --threads 8 --pause 30 "$@"
}

# Everything went well, and while it lasted each target was used.
end_storm() {
    process_result storm
}
