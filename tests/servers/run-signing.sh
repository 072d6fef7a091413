#!/bin/bash
# doc/guides/signing.md: an authority with its key in the cluster certifies keys with which osslsigncode, sbsign and openssl cms
# sign.
# shellcheck source=tests/servers/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/guides/program.sh
. "$top_srcdir/tests/guides/program.sh"
servers_connect signing root
guide_open doc/guides/signing.md

write_authority() {
    mkdir issued && : >index && echo 1000 >serial && echo 01 >crl-number
    printf '%s\n' '[ca]' 'default_ca = this' '[this]' 'database = index' 'new_certs_dir = issued' 'serial = serial' \
        'crlnumber = crl-number' 'certificate = ca.crt' 'default_md = sha384' 'default_days = 2' 'default_crl_days = 1' \
        'unique_subject = no' 'policy = policy' 'x509_extensions = code' '[policy]' 'commonName = supplied' '[code]' \
        'keyUsage = digitalSignature' 'extendedKeyUsage = codeSigning' >ca.cnf
}

makes_authority() {
    follow '--label ca' && follow 'key uri ca' && follow 'openssl req' && openssl verify -CAfile ca.crt ca.crt
}

revokes() {
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=www -keyout www.key -out www.csr &&
        follow www.csr && openssl verify -x509_strict -CAfile ca.crt www.crt && follow -revoke && follow -gencrl &&
        fails_with 2 'certificate revoked' openssl verify -crl_check -CRLfile ca.crl -CAfile ca.crt www.crt
}

makes_key() {
    follow '--label code' && follow 'key request' && follow 'key uri code' && follow_with www.csr www code
}

# The guide's commands then use this key.
makes_p256_key() {
    follow_with '--label code' code p256 rsa:3072 ec:P-256 && follow_with 'key request' ' code ' ' p256 ' &&
        follow_with 'key uri code' ' code ' ' p256 ' && follow_with www.csr www code
}

signs_program() {
    rm -f signed.exe && follow 'osslsigncode sign' && follow 'osslsigncode verify'
}

signs_boot_loader() {
    follow sbsign && follow sbverify
}

signs_update() {
    follow 'cms -sign' && follow 'cms -verify'
}

signs_with_pss() {
    follow_with 'cms -sign' ' -in ' ' -keyopt rsa_padding_mode:pss -in ' && follow 'cms -verify'
}

signs_module() {
    follow_with 'cms -sign' -cades '-noattr -nocerts' && follow_with 'cms -verify' -cades '-nointern -certfile code.crt'
}

make_program 3 >program.exe
make_program 10 >loader.efi
head -c 100000 /dev/urandom >update.img
run write_authority
run follow export
check "a P-384 authority is made" makes_authority
check "it issues a certificate, and revokes it" revokes
check "an RSA key gets its certificate" makes_key
check "osslsigncode signs a program" signs_program
check "sbsign signs a boot loader" signs_boot_loader
check "openssl cms signs an update" signs_update
check "also with PSS" signs_with_pss
check "and a kernel's module" signs_module
check "a P-256 key gets its certificate" makes_p256_key
check "osslsigncode signs with it" signs_program
check "so does openssl cms" signs_update
guide_close
finish
