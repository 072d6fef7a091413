#!/bin/bash
# doc/guides/keys.md, rotation.md and bulk.md on the installed packages.
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
need gcc openssl pkg-config pkcs11-tool

guides_cluster
head -c 100000 /dev/urandom >release.tar

guide_open doc/guides/keys.md
run settled guide_sh '--type ec:P-256'
check "a file is signed" guide_sh 'key sign'
check "the command verifies the signature" guide_sh 'key verify'
run guide_sh 'key public'
check "and so does OpenSSL" prints '^Verified OK' guide_sh 'openssl dgst'
check_refused "another file does not verify" 1 invalid guide_sh 'key verify' release.tar=site.pem
run settled guide_sh '--type aes:256'
check "a file is encrypted" guide_sh 'key encrypt'
check "into an AuthEnvelopedData" prints authEnvelopedData openssl asn1parse -inform DER -in release.cms
run guide_sh 'key decrypt'
check "it is decrypted" cmp release.tar copy.tar
openssl rand -hex 32 >copy.hex
run settled quadhsm key import copy.hex --secret aes --format hex --label copy
guide_sh 'openssl cms' HEX="$(cat copy.hex)" FILE=release.tar >openssl.cms
check "the cluster decrypts what OpenSSL has encrypted with a copy" cmp release.tar <(quadhsm key decrypt copy --in openssl.cms)
run guide_sh '--out site.csr'
check "a request has the subject" prints 'O ?= ?Example, CN ?= ?www.example.com' openssl req -in site.csr -verify -noout -subject
run guide_sh --self-signed
check "a certificate has the address" openssl verify -CAfile site.crt -verify_ip 127.0.0.1 site.crt
run settled guide_sh 'key import'
check "it is stored" prints 'label: +site' pkcs11-tool --module "$MODULE" --list-objects --type cert
guide_close

guide_open doc/guides/rotation.md
run settled quadhsm key destroy data --yes
run settled guide_sh 'aes:256 --name data'
run quadhsm key encrypt data --in release.tar --out first.cms
run settled guide_sh 'key rotate data'
check "a rotation makes a second version" prints '^ *(v|data:v)?2 ' guide_sh 'key versions'
check "the name still decrypts old data" cmp release.tar <(quadhsm key decrypt data --in first.cms)
run settled guide_sh '--name signer'
run settled guide_sh --prepare
check "a pending version signs its request" guide_sh 'key request'
run quadhsm key request signer:v2 --subject /CN=signer --self-signed --out signer.crt
run settled guide_sh signer.crt
check "it is promoted" prints 'has version 2 now' settled guide_sh --promote
run settled guide_sh 'key set'
check_refused "a retired version decrypts nothing" 1 'version' quadhsm key decrypt data:v1 --in first.cms --out plain
run settled guide_sh 'key destroy' --yes
check "it is destroyed" prints_no '^ *(v|data:v)?1 ' guide_sh 'key versions'
run settled quadhsm key destroy data --yes
for version in 2 1; do
    openssl rand -out "v$version.key" 32
    check "version $version of another system is imported" settled guide_sh "v$version.key"
done
run quadhsm key encrypt data --in release.tar --out second.cms
check "the higher one encrypts" \
    cmp release.tar <(openssl cms -decrypt -binary -inform DER -in second.cms -secretkey "$(xxd -p -c 32 v2.key)")
guide_close

guide_open doc/guides/bulk.md
run settled quadhsm key generate --type aes:256 --name customers
run settled quadhsm key rotate customers
guide_text encrypt_rows >rows.c
cat >>rows.c <<'END'
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
    static struct row rows[1000];
    struct quadhsm *handle;
    struct quadhsm_token *token;
    int count = 0;

    if (argc != 2 || quadhsm_open(NULL, &handle) || quadhsm_token_open_name(handle, "web", &token) ||
        quadhsm_login(token, QUADHSM_CO, argv[1], strlen(argv[1])) || encrypt_rows(token, rows, 1000)) {
        return puts(quadhsm_error_detail()), 1;
    }
    for (int i = 0; i < 1000; i++) {
        count += rows[i].version == 2 && memcmp(rows[i].sealed, rows[i].text, sizeof rows[i].text) != 0;
    }
    printf("%d rows\n", count);
    return 0;
}
END
# shellcheck disable=SC2046 # the flags are words
run gcc -Wall -Wextra -Werror -o rows rows.c $(pkg-config --cflags --libs quadhsm)
check "the function encrypts 1000 rows with the newest version" prints '^1000 rows$' ./rows "$PIN"
guide_close
finish
