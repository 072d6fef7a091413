#!/bin/bash
# The certificate authority of doc/guides/signing-engine.md: openssl ca issues and revokes with its P-384 key "ca" and with an RSA
# key, and openssl ocsp answers, while each node is killed once.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
guides_cluster signing root
guide_open doc/guides/signing-engine.md 'A certificate authority'

# Each authority has a folder with the label of its key. The guide's commands then use this key.
enter() { # LABEL
    cd "$work/$1" && guide_with CA= =ca "=$1"
}

write_authority() { # LABEL
    mkdir -p "$work/$1/issued" && enter "$1" || return 1
    : >index
    echo 1000 >serial
    echo 01 >crl-number
    cat >ca.cnf <<END
[ca]
default_ca = this
[this]
database = index
new_certs_dir = issued
serial = serial
crlnumber = crl-number
certificate = ca.crt
default_md = sha384
default_days = 2
default_crl_days = 1
unique_subject = no
policy = policy
x509_extensions = server
[policy]
commonName = supplied
[server]
basicConstraints = CA:false
keyUsage = digitalSignature
extendedKeyUsage = serverAuth
[responder]
basicConstraints = CA:false
keyUsage = digitalSignature
extendedKeyUsage = OCSPSigning
END
}

is_made() { # LABEL TYPE NAME
    write_authority "$1" && settled guide_with 'key generate --type ec' ' ca' " $1" ec:P-384 "$2" &&
        guide_with 'openssl req' Example "$3" && openssl verify -CAfile ca.crt ca.crt && file_request www
}

# The serial number rises by one each time.
issues() { # LABEL [OLD NEW]...
    local serial

    enter "$1" && serial=$(cat serial) && guide_with www.csr "${@:2}" &&
        prints "^serial=$serial\$" openssl x509 -in www.crt -noout -serial &&
        openssl verify -CAfile ca.crt -purpose sslserver www.crt
}

lists_revoked() { # LABEL
    enter "$1" && guide_sh -gencrl && openssl crl -in ca.crl -CAfile ca.crt -noout
}

verify_with_list() { # CERTIFICATE
    openssl verify -crl_check -CRLfile ca.crl -CAfile ca.crt "$1"
}

revokes() { # LABEL
    cp www.crt good.crt && issues "$1" && cp www.crt revoked.crt && guide_sh -revoke &&
        issues "$1" && guide_with -revoke www.crt 'www.crt -crl_reason keyCompromise' && lists_revoked "$1" &&
        verify_with_list good.crt && fails_with 2 'certificate revoked' verify_with_list revoked.crt &&
        prints 'Key Compromise' openssl crl -in ca.crl -noout -text
}

# An authority below the root, both in the cluster.
certifies_authority() {
    enter ca && guide_with 'openssl req' ' -x509' '' '-days 3650 -out ca.crt' '-out ../rsa/below.csr' && enter rsa &&
        printf '%s\n' basicConstraints=critical,CA:true keyUsage=keyCertSign,cRLSign >extensions &&
        guide_with www.csr www below -batch '-batch -extfile extensions' &&
        openssl verify -CAfile ca.crt -untrusted below.crt ../ca/good.crt
}

start_responder() {
    enter ca && settled key generate --label responder --type ec:P-256 && key request responder --out responder.csr &&
        guide_with www.csr www responder -batch '-batch -extensions responder' &&
        guide_start responder 'openssl ocsp' && process_soon responder answers good
}

answers() { # good|revoked
    prints "$1\.crt: $1" openssl ocsp -url http://127.0.0.1:2560 -issuer ca.crt -cert "$1.crt" -CAfile ca.crt &&
        grep -q 'Response verify OK' "$work/printed"
}

# A turn of the authority's day.
works() {
    issues ca && lists_revoked rsa
}

answers_both() {
    answers good && answers revoked
}

serials_are_unique() { # LABEL
    [ -z "$(cut -f 4 "$work/$1/index" | sort | uniq -d)" ]
}

run guide_sh export
check "a P-384 authority is made" is_made ca ec:P-384 Example
check "an RSA authority is made" is_made rsa rsa:3072 Root
for label in ca rsa; do
    check "$label issues a certificate" issues "$label"
    check "$label revokes one, and lists it" revokes "$label"
done
check "RSA PSS signs a certificate" issues rsa -batch '-batch -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:-1'
check "the RSA authority certifies the P-384 one" certifies_authority
check "issuing goes on while each node is killed once" steady_outlives works
steady_say "openssl ca, a certificate and a list each"
run slot_make_not_removable
check "issuing waits while both nodes are gone, and goes on" steady_outlives_both works
steady_say "openssl ca, both nodes gone"
for label in ca rsa; do
    check "no serial number of $label was given twice" serials_are_unique "$label"
done
check "an OCSP responder starts with a key of the token" start_responder
check "it knows good certificates from revoked ones" answers_both
check "it goes on while each node is killed once" steady_outlives answers_both
steady_say "openssl ocsp, two answers each"
check "it waits while both nodes are gone, and goes on" steady_outlives_both answers_both
steady_say "openssl ocsp, both nodes gone"
guide_close
finish
