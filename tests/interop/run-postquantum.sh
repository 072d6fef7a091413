#!/bin/bash
# Post-quantum certificates and signatures: OpenSSL 3.5 makes a chain and signs a file with ML-DSA keys
# of the token, through pkcs11-provider, by the commands of doc/guides/post-quantum.md.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/guide.sh
. "$top_srcdir/tests/lib/guide.sh"
need openssl
provider=$(openssl version -m | cut -d '"' -f 2)/pkcs11.so
openssl list -signature-algorithms | grep -q ML-DSA-65 || skip "this OpenSSL has no ML-DSA"
[ -e "$provider" ] || skip "pkcs11-provider is not installed"
refuse_sanitizers
run cluster_single
run partition_make signing
run client_make app signing
export QUADHSM_CONFIG=$work/app/client.yaml QUADHSM_PIN_FILE=$pins/co PATH=$bin:$PATH
cd "$work" || exit 1
head -c 100000 /dev/urandom >update.img

guide_open doc/guides/post-quantum.md
guide_text openssl_conf /usr/lib/x86_64-linux-gnu/ossl-modules/pkcs11.so="$provider" /etc/quadhsm.pin="$pins/co" \
    /usr/lib/x86_64-linux-gnu/pkcs11/libquadhsm-pkcs11.so="$MODULE" >openssl.cnf
check "a root with ML-DSA-87" guide_sh '--label root'
check "an issuer with ML-DSA-65" guide_sh '--label issuer'
check "a key for code with ML-DSA-65" guide_sh '--label code'
guide_value=([OPENSSL_CONF=/etc/quadhsm/openssl.cnf]=OPENSSL_CONF=$work/openssl.cnf)
run guide_sh export
run guide_sh 'KEY="'
check "the root signs itself" guide_sh '-out root.crt'
check "the issuer makes a request" guide_sh '-out issuer.csr'
check "the root certifies the issuer" guide_sh '-out issuer.crt'
check "the key for code makes a request" guide_sh '-out code.csr'
check "the issuer certifies the key for code" guide_sh '-out code.crt'
check "OpenSSL verifies the chain" guide_sh 'openssl verify'
check "also without the token" openssl verify -CAfile root.crt -untrusted issuer.crt code.crt
check "openssl cms signs" guide_sh 'cms -sign'
check "OpenSSL verifies the message" guide_sh 'cms -verify'
check "also without the token" openssl cms -verify -binary -inform DER -in update.p7s -content update.img -CAfile root.crt \
    -purpose any -out /dev/null
run guide_sh 'key public'
check "a signature without a certificate" guide_sh 'pkeyutl -sign'
check "OpenSSL verifies the signature" guide_sh 'pkeyutl -verify'
check "also without the token" openssl pkeyutl -verify -rawin -pubin -inkey code.pub -in update.img -sigfile update.signature
guide_close
finish
