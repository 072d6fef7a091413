#!/bin/bash
# doc/guides/applications.md on the installed packages. guides_cluster runs its first half.
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
need openssl p11-kit pkcs11-tool

# Runs a command as a service would, with the environment of the guide's drop-in.
as_service() { # COMMAND...
    runuser -u www -- env "$(guide_text '[Service]' | sed -n 's/^Environment=//p')" "$@"
}

engine_signs() {
    as_service openssl dgst -sha256 -engine pkcs11 -keyform engine -out /var/tmp/signature \
        -sign 'pkcs11:token=web;object=site;type=private;pin-source=file:/etc/quadhsm.pin' site.csr &&
        openssl dgst -sha256 -verify <(openssl x509 -in site.crt -noout -pubkey) -signature /var/tmp/signature site.csr
}

guides_cluster
run settled as_admin guide_sh --fixed-keys
check "p11-kit shows the token to the application's user" prints 'token: web' runuser -u www -- p11-kit list-modules
check_refused "another user cannot read the PIN" 1 'Permission denied' runuser -u nobody -- cat /etc/quadhsm.pin
check "a key is made" settled guide_sh 'key generate'
check "and a request" guide_sh 'key request'
check "which has the name" prints 'DNS:www.example.org' openssl req -in site.csr -verify -noout -text
run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=authority -keyout ca.key -out ca.crt
run openssl x509 -req -in site.csr -CA ca.crt -CAkey ca.key -out site.crt
check "the certificate is stored" settled guide_sh 'key import'
check "the module finds it by the key's id" prints 'ID: +6701' pkcs11-tool --module "$MODULE" --list-objects --type cert
check "a service signs through the engine" engine_signs
check "pkcs11-tool makes a secret key" settled guide_sh --keygen --pin "$PIN"
guide_check_keys doc/guides/applications.md
guide_close

# The check of the keys can fail.
run settled officer partition rules web --fixed-keys off
run pkcs11-tool --module "$MODULE" --login --pin "$PIN" --keygen --key-type aes:32 --label open --extractable
run quadhsm key import ca.key --label outside
for breach in 'open is public' 'open is extractable' 'outside is imported'; do
    check_refused "the check notices that the key $breach" 1 "the key $breach" guide_keys_hold "$guide_file"
done
guide_admits imported outside 'Import all keys'
check_refused "an exception must quote the guide" 1 'does not say "Import all keys"' guide_keys_hold "$guide_file"
guide_admits public data 'needs no PIN'
check_refused "an exception must be needed" 1 'no key data is public' guide_keys_hold "$guide_file"
finish
