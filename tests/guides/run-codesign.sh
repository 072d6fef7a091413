#!/bin/bash
# The code signing of doc/guides/signing-engine.md: osslsigncode, sbsign and openssl cms sign with its RSA key "code" and with a
# P-256 key, while each node is killed once.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
# shellcheck source=tests/guides/program.sh
. "$top_srcdir/tests/guides/program.sh"
need osslsigncode sbsign sbverify
guides_cluster signing root
guide_open doc/guides/signing-engine.md - 'Windows programs' 'Boot loaders and kernels' 'Other files and kernel modules'

makes_key() { # LABEL TYPE
    settled guide_with 'key generate --type rsa' code "$1" rsa:3072 "$2" && guide_with 'key request' code "$1" &&
        issue "$1" keyUsage=digitalSignature extendedKeyUsage=codeSigning && cp authority.crt ca.crt
}

signs_program() { # LABEL [OLD NEW]...
    rm -f signed.exe
    guide_with 'osslsigncode sign' =code "=$1" code.crt "$1.crt" "${@:2}" && guide_sh 'osslsigncode verify'
}

# A byte of the code; the signature stands behind.
refuses_changed_program() {
    byte_invert signed.exe 600 && fails_with 1 MISMATCH guide_sh 'osslsigncode verify'
}

finds_certificate() {
    settled key import code.crt --label code &&
        signs_program code '-certs code.crt' '-pkcs11cert "pkcs11:token=signing;object=code;type=cert"'
}

signs_boot_loader() {
    rm -f signed.efi
    guide_sh sbsign && guide_sh sbverify
}

sign_file() { # LABEL [OLD NEW]...
    rm -f update.p7s
    guide_with CODE= =code "=$1" && guide_with 'cms -engine' code.crt "$1.crt" "${@:2}" && guide_sh CODE=
}

# As the kernel's sign-file makes what it appends to a module: no certificate, no attribute.
signs_module() { # LABEL
    sign_file "$1" -cades '-noattr -nocerts' && guide_with 'cms -verify' -cades "-nointern -certfile $1.crt"
}

signs_update() { # LABEL [OLD NEW]...
    sign_file "$@" && guide_sh 'cms -verify' && fails_with 4 'content verify error' guide_with 'cms -verify' update.img other.img
}

# A release: a fresh process each, as a build server does it.
signs_release() {
    signs_program code && signs_boot_loader && signs_update p256
}

make_program 3 >program.exe
make_program 10 >loader.efi
head -c 100000 /dev/urandom >update.img
head -c 100000 /dev/urandom >other.img

check "an RSA key gets its certificate" makes_key code rsa:3072
check "a P-256 key gets its certificate" makes_key p256 ec:P-256
run guide_sh export
for label in code p256; do
    check "osslsigncode signs a program with $label" signs_program "$label"
    check "a changed program is refused" refuses_changed_program
    check "openssl cms signs a kernel's module with $label" signs_module "$label"
    check "openssl cms signs an update with $label" signs_update "$label"
    check "also with SHA-384" signs_update "$label" sha256 sha384
done
check "page hashes and a description are signed" signs_program code ' -in ' ' -ph -n "A program" -in '
check "osslsigncode finds the certificate in the token" finds_certificate
check "sbsign signs a boot loader" signs_boot_loader
check "sbverify takes what osslsigncode signed" guide_with sbverify signed.efi signed.exe
check "RSA PSS signs an update" signs_update code ' -in ' ' -keyopt rsa_padding_mode:pss -in '
check_refused "a key that is not there does not sign" 255 'private key was not found' signs_program code =code =nothing
check "signing goes on while each node is killed once" steady_outlives signs_release
steady_say "osslsigncode, sbsign and openssl cms, a signature each"
run slot_make_not_removable
check "signing waits while both nodes are gone, and goes on" steady_outlives_both signs_release
steady_say "code signing, both nodes gone"
guide_close
finish
