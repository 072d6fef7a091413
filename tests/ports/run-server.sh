#!/bin/bash
# The portable node and gateway for x86_64, in a root that has glibc 2.34 and nothing else: their files, what differs from Debian,
# and the drill. Needs root.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/ports/portable.sh
. "$(dirname "$0")/portable.sh"
# shellcheck source=tests/gateway/issuer.sh
. "$top_srcdir/tests/gateway/issuer.sh"
unset LD_PRELOAD
guest=$work/root

# The program "inside" runs a command in the root, with no other capability than chroot. The mounts exist only for that command.
make_root() {
    mkdir -p "$guest"/{dev,proc,tmp,usr/lib64,"$work"} && ln -s usr/lib64 "$guest/lib64" &&
        cp -a "$sysroot"/lib64/*.so* "$guest/usr/lib64" && cp -a "$client" "$guest/usr/local" &&
        install /dev/stdin inside <<END
#!/bin/sh
exec unshare --mount sh -c 'for folder in /dev /proc "$work"; do mount --bind "\$folder" "$guest\$folder" || exit; done
    exec setpriv --bounding-set=-all,+sys_chroot chroot "$guest" "\$@"' sh "\$@"
END
}

# From here on, the scenario's programs are those in the root.
use_root() {
    local program

    bin=$work/bin quadhsm=$work/bin/quadhsm
    for program in bin/quadhsm sbin/quadhsm{d,-gateway}; do
        printf '#!/bin/sh\nexec %s /usr/local/%s "$@"\n' "$work/inside" "$program" | install -D /dev/stdin "$bin/${program#*/}" || return
    done
}

# As in FIPS mode, this leaves an OpenSSL without the system's provider no algorithm.
write_openssl_cnf() {
    printf '%s\n' 'openssl_conf = init' '[init]' 'alg_section = algorithms' '[algorithms]' 'default_properties = fips=yes' |
        install -D /dev/stdin "$guest/usr/lib/ssl/openssl.cnf"
}

check_services() {
    node_config alpha east hsm metrics: "  local: $net.1:7602"
    check "a node starts in spite of the system's openssl.cnf" cluster_make alpha
    [ "$failed" -eq 0 ] || finish
    check "it has its filter of system calls" grep -E '^Seccomp:\s+2' "/proc/${node_pid[alpha]}/status"
    check "it serves its metrics" prints '^quadhsm_' curl -fsS "http://$net.1:7602/metrics"
    run partition_make interop
    run key generate --type aes:256 --name app
    check "a gateway starts" gateway_make
    run gateway_user shop cu
    check "it encrypts" gateway_answers 200 vault:v1: shop POST transit/encrypt/app '{"plaintext": "aGk="}'
    process_stop gateway
}

# FIPS 204 gives the size of the signature.
check_post_quantum() {
    echo text >message
    check "it makes an ML-DSA key" key generate --type ml-dsa-65 --label pq
    check "it signs" key sign pq --in "$work/message" --out "$work/signature"
    check "the signature has the size of ML-DSA-65" prints '^3309$' stat -c %s signature
    check "it is verified" key verify pq --in "$work/message" --signature "$work/signature"
    echo more >>message
    check_refused "but not for another message" 1 'the signature is invalid' key verify pq --in "$work/message" --signature "$work/signature"
}

check_authorities() {
    local bundle

    run issuer_publish first
    run issuer_start
    unset SSL_CERT_FILE SSL_CERT_DIR
    run officer client enroll keys1 --monitor --out "$work/keys1"
    run as_po issuer add ci --url "$issuer_url" --refresher keys1
    check_refused "an issuer with an unknown authority is refused" 1 certificate refresh
    for bundle in /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem /etc/ssl/certs/ca-certificates.crt; do
        run install -D web.crt "$guest$bundle"
        check "the authorities in $bundle count" refresh
        SSL_CERT_FILE=$work/admin/ca.crt check_refused "unless SSL_CERT_FILE names others" 1 certificate refresh
        rm "$guest$bundle"
    done
}

# The drill finds the product as in a build folder, and runs env. Its own programs would read the openssl.cnf.
add_drill() (
    cross_make "$flags" tests/drill/qh-{drill,delay,flood,load} QH_PROGRAM_LDFLAGS='-pie -Wl,-rpath,/usr/local/lib/quadhsm'
    debian_libraries tools x86_64 coreutils
    install -D -t "$guest/usr/bin" "$libraries/usr/bin/env" &&
        install -D -t "$guest/build/tests/drill" "$built"/tests/drill/qh-{drill,delay,flood,load} &&
        ln -s /usr/local/{sbin/quadhsmd,bin/quadhsm{,-history}} "$guest/build" && ln -s /usr/local/lib/pkcs11 "$guest/build/.libs" &&
        rm "$guest/usr/lib/ssl/openssl.cnf"
)

unshare --mount true 2>/dev/null || skip "a root of its own needs root and a mount namespace"
make_packages server x86_64 '-O2 -Werror'
check_server_files
check "the unpacked node takes only glibc from this system" prints_no '=> (/usr)?/lib.*/lib([^c]|c[^.])' ldd "$client"/sbin/*
run make_root
check "the root has glibc 2.34" prints 'version 2\.34' ./inside /lib64/libc.so.6
check "the node finds its libraries where \$ORIGIN does not work" chroot "$guest" /usr/local/sbin/quadhsmd --version
run use_root
run write_openssl_cnf
check_services
check_post_quantum
check_authorities
node_stop alpha
run add_drill
./inside /build/tests/drill/qh-drill --quick --dir /tmp/drill # A check would show only the end of its report.
check "the drill passes" test $? -eq 0
[ "$failed" -eq 0 ] || cp "$guest/tmp/drill/flood/log" "$work/flood.log"
finish
