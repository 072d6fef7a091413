#!/bin/bash
# The portable packages for x86_64, without optimisation: their files, a failover on glibc 2.28, and how they behave beside
# the OpenSSL of a host. run-rpm.sh has the long tests.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/ports/portable.sh
. "$(dirname "$0")/portable.sh"
module=$client/lib/pkcs11/libquadhsm-pkcs11.so

client_key() { # ACTION ARGUMENT...
    "${old_glibc[@]}" "$client/bin/quadhsm" key "$1" --partition "$partition" --pin-file "$PIN_FILE" "${@:2}"
}

check_library_and_command() {
    local -a words

    check "the command makes a key" replicated client_key generate --type ec:P-256 --label portable
    read -ra words < <(PKG_CONFIG_LIBDIR=$client/lib/pkgconfig pkg-config --cflags --libs quadhsm)
    compile sign "$client/share/doc/quadhsm-client/sign.c" "${words[@]}" -Wl,-rpath,"$client/lib"
    check "the example, built with the tarball's header and library, signs" \
        prints '^[0-9a-f]{128}$' env QUADHSM_PIN="$(cat "$pins/cu")" "${old_glibc[@]}" "$work/sign" "$partition" portable text
}

# A provider that leaves a file when it is loaded.
write_openssl_cnf() {
    printf '#include <fcntl.h>\n__attribute__((constructor)) static void mark(void) { creat("%s", 0600); }\n' \
        "$work/loaded" >"$work/provider.c"
    compile provider.so -shared -fPIC "$work/provider.c"
    printf '%s\n' 'openssl_conf = init' '[init]' 'providers = providers' '[providers]' 'host = host' \
        '[host]' "module = $work/provider.so" 'activate = 1' >"$work/openssl.cnf"
}

loads_openssl_cnf() { # COMMAND...
    rm -f "$work/loaded"
    OPENSSL_CONF=$work/openssl.cnf "$@"
    test -e "$work/loaded"
}

ignores_openssl_cnf() { # COMMAND...
    rm -f "$work/loaded"
    OPENSSL_CONF=$work/openssl.cnf "$@" && test ! -e "$work/loaded"
}

sign_once() { # MODULE
    touch "$work/stop" && "${foreign[@]}" "$work/qh-signers" "$1" "$partition" "$PIN_FILE" signers "$work"
}

# The dynamic loader logs each symbol that it binds.
runs_beside_openssl() {
    LD_DEBUG=bindings LD_DEBUG_OUTPUT=$work/bindings "$bin/tools/conform/qh-conform" --token "$partition" \
        --pin-file "$PIN_FILE" --only CKM_ECDSA --only CKM_SHA256 --only CKM_AES_GCM "$module" &&
        grep -q 'qh-conform .* to .*/libcrypto\.so' "$work"/bindings.* &&
        sed -n "s|.*binding file $module .* to .*/\([^/ ]*\) .*|\1|p" "$work"/bindings.* |
        all_match 'libquadhsm-pkcs11\.so|lib(c|dl|pthread)\.so\..*|ld-linux-.*'
}

check_openssl() {
    write_openssl_cnf
    check "the module of this build loads the providers of openssl.cnf" loads_openssl_cnf sign_once "$MODULE"
    check "the portable module does not" ignores_openssl_cnf sign_once "$module"
    check "nor does the portable command" ignores_openssl_cnf client_key public portable
    check "the module works in a program with another OpenSSL, and uses none of its functions" runs_beside_openssl
    LD_PRELOAD=$bin/tests/lib/.libs/other_heap.so check "and under RTLD_DEEPBIND, beside another allocator" sign_once "$module"

    printf secret >"$work/passphrase"
    run openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$work/old.key"
    run openssl pkcs12 -export -legacy -nocerts -inkey "$work/old.key" -keypbe PBE-SHA1-RC2-40 \
        -passout "file:$work/passphrase" -out "$work/old.p12"
    check_refused "the command says where a file with RC2 can be imported" 1 'for RC2 or DES run this command on Debian' \
        client_key import "$work/old.p12" --label old --passphrase-file "$work/passphrase"
}

check_without_daemon() {
    if [ -e /usr/sbin/quadhsmd ] || [ -e /usr/local/sbin/quadhsmd ]; then
        echo "skipped: the messages for a machine without quadhsmd, because quadhsmd is installed here"
        return
    fi
    check_refused "quadhsm dev names the packages with a node" 1 'quadhsm-node or quadhsm-server' \
        env PATH=/usr/bin "$client/bin/quadhsm" dev -- true
    check_refused "a command for a node's data says where to run it" 1 "run this on the node's machine" \
        env PATH=/usr/bin "$client/bin/quadhsm" node check --config "$work/alpha.yaml"
}

check_refused "an unknown processor is refused" 1 'write x86_64 or aarch64' "$top_srcdir/scripts/package" --portable arm64
make_packages client x86_64 '-O0 -Werror'
check_files
old_glibc=("${foreign[@]}" "$sysroot/lib64/ld-linux-x86-64.so.2" --inhibit-cache --library-path "$sysroot/lib64")
compile_signers
start_nodes
# Each process is a new client, and must see the changes of the one before.
printf 'region: east\n' >>"$QUADHSM_CONFIG"
check_library_and_command
check_openssl
check_without_daemon
check_failover "${old_glibc[@]}" "$work/qh-signers" "$module"
finish
