#!/bin/bash
# The vault command with the commands of doc/guides/vault-command.md: keys, a login by certificate, a rotation, and the
# loss of the node in use.
client_package=vault=2.0.1
# shellcheck source=tests/gateway/client.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/client.sh"

round() {
    client_does 'vault login' && client_does transit/encrypt && [ "$(client_does transit/decrypt)" = hello ] &&
        client_does transit/sign && [ "$(client_does transit/verify)" = true ]
}

client_prepare vault
guide_open doc/guides/vault-command.md
export VAULT_MAX_RETRIES=0
echo hello >note.txt

check "the gateway is unsealed" prints '^Sealed +false' client_does 'vault status'
check_refused "a user of cu makes no key" 2 'Code: 403' client_does '-f transit/keys/orders type'
check "a user of co makes one" client_changes client_does '-f transit/keys/orders type'
check "and one that signs" client_changes client_does 'transit/keys/receipts type'
check "both are listed" test "$(client_does 'vault list' | tail -n +3 | xargs)" = 'orders receipts'
check "a key has its type" prints '^type +aes256-gcm96' client_does 'vault read'
check "a user of cu encrypts" client_does transit/encrypt
check "and decrypts" prints '^hello$' client_does transit/decrypt
check "signs" client_does transit/sign
check "and verifies" prints '^true$' client_does transit/verify
echo other >note.txt
check "another text does not verify, and the exit status is 0" prints '^false$' client_does transit/verify
echo hello >note.txt

check "the key is rotated" client_changes client_does orders/rotate
check "a ciphertext is rewrapped" client_does transit/rewrap
check "for the second version" grep -q '^vault:v2:' note.new
check "the first version is retired" client_changes client_does orders/config
check_refused "and refuses its ciphertext" 2 'Code: 400' vault write transit/decrypt/orders ciphertext=@note.enc
mv note.new note.enc
check "the rewrapped one opens" prints '^hello$' client_does transit/decrypt

unset VAULT_TOKEN
run gateway_certificate app
check_refused "an unknown certificate does not log in" 2 'Code: 403' client_does 'vault login'
run client_does 'credential add' --pin-file "$pins/po"
run nodes_catch_up alpha beta
check "a user's certificate does" client_does 'vault login'
check "the command keeps the session token" grep -q '^qhs_' .vault-token
check "which names the user" prints '^display_name +app$' client_does 'token lookup'

check "the command logs in and works while the node in use is killed" client_outlives round
node_kill alpha beta
check "without a node the gateway is sealed" soon fails_with 2 '^Sealed +true' vault status
client_finish
