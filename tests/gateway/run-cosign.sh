#!/bin/bash
# cosign with the commands of doc/guides/cosign.md: a key, signatures, a rotation, and the loss of the node in use.
client_package=cosign=3.0.4
# shellcheck source=tests/gateway/client.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/client.sh"

verifies() { # KEY BUNDLE [FILE]
    cosign verify-blob --key "$1" --insecure-ignore-tlog --bundle "$2" "${3:-app.tar}"
}

offline() { # COMMAND...
    VAULT_TOKEN='' VAULT_ADDR='' "$@"
}

round() {
    rm -f app.bundle
    client_does sign-blob && verifies release.pub app.bundle
}

client_prepare cosign
guide_open doc/guides/cosign.md
echo 'a release' >app.tar
echo 'another release' >other.tar

check_refused "a user of cu makes no key" 1 'only the crypto officer' client_does generate-key-pair
check "a user of co makes one" client_changes client_does generate-key-pair
check "a user of cu reads the public key" client_does 'public-key --key hashivault'
check "which is the one that was made" cmp cosign.pub release.pub
check "and signs a file" client_does sign-blob
check "the signature verifies without a token" prints 'Verified OK' offline client_does 'verify-blob --key release.pub'
check "and with the key in the cluster" verifies hashivault://release app.bundle
check_refused "but not for another file" 1 'invalid signature' verifies release.pub app.bundle other.tar

mv app.bundle old.bundle
run client_changes client_does 'key rotate'
run client_does 'public-key --key hashivault'
check "a rotation changes the public key" not cmp cosign.pub release.pub
check "cosign signs with the new version" round
check_refused "the old public key does not verify this" 1 'invalid signature' verifies cosign.pub app.bundle
check "but still the old signature" verifies cosign.pub old.bundle
check_refused "in the cluster, cosign asks for the first version" 1 'failed vault verification' \
    verifies hashivault://release app.bundle
check "unless it is told the version" prints 'Verified OK' client_does VAULT_KEY_PREFIX

check "cosign goes on while the node in use is killed" client_outlives round
check "this cosign has no PKCS#11, so tests/interop/calls/cosign.go is still needed" \
    prints 'not built with pkcs11-tool support' cosign pkcs11-tool
client_finish
