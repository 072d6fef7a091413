#!/bin/bash
# sops with the commands of doc/guides/sops.md: a file, a rotation, and the loss of the node in use.
client_package=go-sops=3.13.1
# shellcheck source=tests/gateway/client.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/client.sh"

round() {
    sops encrypt --hc-vault-transit "$VAULT_ADDR/v1/transit/keys/sops" secrets.yaml >round.yaml &&
        sops decrypt round.yaml | cmp - secrets.yaml
}

client_prepare sops
guide_open doc/guides/sops.md
echo 'password: open-sesame' >secrets.yaml
run client_changes client_does 'key generate'

check "a user of cu encrypts a file" client_does 'sops encrypt'
check "whose data key is under the first version" grep -q 'enc: vault:v1:' secrets.enc.yaml
check "and which does not show the secret" not grep -q open-sesame secrets.enc.yaml
check "sops decrypts it" prints '^password: open-sesame$' client_does 'sops decrypt'

cp secrets.enc.yaml old.yaml
run client_changes client_does 'key rotate'
check "also after a rotation" prints open-sesame client_does 'sops decrypt'
check "sops gives the file a new data key" client_does 'sops rotate'
check "under the second version" grep -q 'enc: vault:v2:' secrets.enc.yaml
run client_changes gateway_answers 200 . keeper POST transit/keys/sops/config '{"min_decryption_version": 2}'
check_refused "the old file is refused below the minimum version" 128 'version 1 is( too old|$)' sops decrypt old.yaml
check "the new one opens" prints open-sesame client_does 'sops decrypt'
check_refused "a wrong token opens nothing" 128 'invalid token' env VAULT_TOKEN=wrong sops decrypt secrets.enc.yaml

check "sops goes on while the node in use is killed" client_outlives round
client_finish
