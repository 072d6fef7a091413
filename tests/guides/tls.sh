# What the scenarios of doc/guides/tls-servers.md share: its key and a second one of RSA, and storms of handshakes. Sourced by
# bash in the place of lib.sh, not run.
# shellcheck shell=bash disable=SC2154
# shellcheck source=tests/guides/interop.sh
. "$(dirname "${BASH_SOURCE[0]}")/interop.sh"

makes_keys() {
    settled guide_sh 'key generate' && guide_sh 'key request site ' && issue site && cp site.crt /etc/ssl/ &&
        settled guide_with 'key generate' site rsa ec:P-256 rsa:2048 &&
        guide_with 'key request site ' site rsa '--out rsa.csr' '--self-signed --out /etc/ssl/rsa.crt' &&
        cat authority.crt /etc/ssl/rsa.crt >both.crt
}

# Repeats the lines of the certificate and the key, as the guide says.
with_rsa() {
    sed -E '/site\.crt|object=site/{p;s/site/rsa/}'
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
