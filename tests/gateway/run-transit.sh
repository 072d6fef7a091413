#!/bin/bash
# Transit on a pair of nodes, through hvac and curl: keys, roles, logins and their end, the refusals of the cluster, the
# audit trail, and the loss of the node in use.
# shellcheck source=tests/interop/network.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/interop/network.sh"
# shellcheck source=tests/gateway/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/lib.sh"
need curl openssl
python3 -c 'import hvac' 2>/dev/null || skip "python3-hvac is not installed"

steps=$top_srcdir/tests/gateway/transit.py
text='{"plaintext": "dGV4dA=="}'

credential_remove() { # FILE with the JSON of `credential add`
    gateway_credential remove --yes "$(sed -nE 's/.*"id": *"([^"]+)".*/\1/p' "$1")"
}

# The library waits for a rate limit until its deadline, so only a burst meets the limit.
burst() {
    curl -sS --parallel --parallel-immediate --cacert "$VAULT_CACERT" -H "X-Vault-Token: $(cat "$work/shop.token")" \
        --data "$text" -w '%{http_code}\n' "$VAULT_ADDR/v1/transit/encrypt/app?[1-16]"
}

audit_has_reference() {
    officer audit list --json | tr -d ' \n' | grep -Eq '"user":"shop"[^{]*(\{[^{}]*\}[^{}]*)*"reference":"order-17"'
}

rounds_exceed() { # COUNT
    [ "$(grep -c '^round' "$work/steady.log")" -gt "$1" ]
}

hvac_goes_on() {
    process_soon steady rounds_exceed $(($(grep -c '^round' "$work/steady.log") + 5))
}

run cluster_pair
run partition_make apps
run gateway_make '  mounts: [other, team/keys]'
run gateway_user shop co
run gateway_user reader cu

check "hvac encrypts, rotates, rewraps and makes data keys" python3 "$steps" ciphers
check "OpenSSL verifies the signatures of each type of key" python3 "$steps" signatures
check "a signature verifies with the field algorithm, whether its signer obeyed that or not" python3 "$steps" older_field
run key generate --type aes:192 --name odd
run nodes_catch_up alpha beta
check "an AES-192 key outlasts a truncated ciphertext" python3 "$steps" odd_size
check "Transit makes no such key" gateway_answers 400 type shop POST transit/keys/other '{"type": "aes192-gcm96"}'
check "malformed JSON is refused" gateway_answers 400 'parse JSON' shop POST transit/encrypt/app '{'
check "and the log says why" soon grep -q "parse JSON.* user=shop" "$work/gateway.log"
check "a user of cu uses keys and changes none" python3 "$steps" roles
check "further mounts, tools and public keys are served" python3 "$steps" others
check "another path names the guide" gateway_answers 404 'transit.md' shop GET secret/data/x
check "and so does another login" gateway_answers 404 'auth/cert/login.*transit.md' shop POST auth/approle/login
check "a part that Transit lacks here names the command" gateway_answers 404 'quadhsm key request' shop POST transit/keys/x/csr
check "another one does not blame the mount" gateway_answers 404 'the mount is right' shop GET transit/cache-config
check "an import begins with a refusal that Vault shows" gateway_answers 400 'quadhsm key import' shop GET transit/wrapping_key

# ---- deletion

allowed='{"deletion_allowed": true}'
check "a gateway deletes nothing by default" gateway_answers 400 allow_deletion shop DELETE transit/keys/mounted
check "and does not take the setting" gateway_answers 400 allow_deletion shop POST transit/keys/mounted/config "$allowed"
run process_stop gateway INT
gateway_config '  allow_deletion: true'
run gateway_start
check "a cluster that keeps nothing refuses it too" gateway_answers 400 'trash keep' shop POST transit/keys/mounted/config "$allowed"
run officer backup keep 1d
run key tag mounted --set owner=shop
run nodes_catch_up alpha beta
check "a key without the setting stays" gateway_answers 400 'for this key' shop DELETE transit/keys/mounted
check "a key shows the setting" gateway_answers 200 '"deletion_allowed":true' shop POST transit/keys/mounted/config "$allowed"
check "and keeps its other tags" prints owner key show mounted
check "a user of cu cannot delete it" gateway_answers 403 errors reader DELETE transit/keys/mounted
run officer backup keep none
check "nor can anybody while the cluster keeps nothing" gateway_answers 400 'trash keep' shop DELETE transit/keys/mounted
run officer backup keep 1d
check "otherwise it is deleted" prints '^status 204' gateway_ask shop DELETE transit/keys/mounted
run nodes_catch_up alpha beta
check "with all its parts" prints_no mounted key list

# ---- logins

run gateway_certificate program
run gateway_certificate unknown
gateway_credential add reader --role cu --certificate "$work/program.crt" --json >"$work/program.json"
check "a certificate gets a token" python3 "$steps" certificate program
check "which encrypts" gateway_answers 200 vault:v2: program POST transit/encrypt/app "$text"
check_refused "another certificate gets none" 1 'Forbidden.*no user has this' python3 "$steps" certificate unknown
check "nor does a caller without one" gateway_answers 400 'certificate must be' shop POST auth/cert/login
run credential_remove "$work/program.json"
run nodes_catch_up alpha beta
check "the token ends with the certificate's credential" \
    gateway_answers 403 'invalid token' program POST transit/encrypt/app "$text"
check "the user's other token holds" gateway_answers 200 vault:v2: reader POST transit/encrypt/app "$text"
run credential_remove "$work/reader.json"
run nodes_catch_up alpha beta
check "a removed token fails at once, although its login was cached" \
    gateway_answers 403 'invalid token' reader GET auth/token/lookup-self
check "and the gateway has forgotten both logins" gateway_metric 'logins 1$'
run gateway_credential add shop --role co --certificate "$work/unknown.crt"
run nodes_catch_up alpha beta
run python3 "$steps" certificate unknown
check "a session token revokes itself" python3 "$steps" revoke unknown
check "and the log names its user" grep -q 'it was revoked.* user=shop' "$work/gateway.log"
check "simultaneous logins get tokens of their own" python3 "$steps" crowd unknown
check "a credential does not revoke itself" gateway_answers 400 'credential remove' shop POST auth/token/revoke-self

# ---- the cluster decides

run key disable app
run nodes_catch_up alpha beta
check "a disabled key is refused with the reason" gateway_answers 400 disabled shop POST transit/encrypt/app "$text"
check "and reading it says so" gateway_answers 200 'the key is disabled' shop GET transit/keys/app
run key enable app
run key state ecdsa-p521 compromised --yes
run nodes_catch_up alpha beta
check "reading shows a compromised version" gateway_answers 200 'version 1 is compromised' shop GET transit/keys/ecdsa-p521
run gateway_answers 200 rsa shop POST transit/keys/longer '{"type": "rsa-2048"}'
run gateway_answers 200 vault:v1: shop POST transit/sign/longer '{"input": ""}'
run key destroy longer --yes
run openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:3072 -out "$work/longer.pem"
run key import "$work/longer.pem" --name longer --version 1
run nodes_catch_up alpha beta
signature=$(openssl dgst -sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:max -sign "$work/longer.pem" </dev/null | base64 -w 0)
check "a name that comes back with a longer key verifies" gateway_answers 200 '"valid":true' shop POST transit/verify/longer \
    "{\"input\": \"\", \"signature\": \"vault:v1:$signature\"}"
run key destroy ecdsa-p384 --yes
run gateway_answers 200 ed25519 shop POST transit/keys/ecdsa-p384 '{"type": "ed25519"}'
check "a name that comes back with another type signs" gateway_answers 200 vault:v1: shop POST transit/sign/ecdsa-p384
run officer partition rules apps --operations 1
run nodes_catch_up alpha beta
check "the partition's rate limit gives 429" prints '^429' burst
run officer partition rules apps --operations 100000 --fips on
run nodes_catch_up alpha beta
check "a partition with the rule fips encrypts" soon gateway_answers 200 vault:v2: shop POST transit/encrypt/app "$text"
check "and signs with PSS" gateway_answers 200 vault:v1: shop POST transit/sign/rsa-2048 '{"input": ""}'
check "what its rules forbid gets 403" gateway_answers 403 fips shop POST transit/sign/ecdsa-p256/sha1 '{"input": ""}'
run nodes_catch_up alpha beta
run curl -fsS --cacert "$VAULT_CACERT" -H "Authorization: Bearer $(cat "$work/shop.token")" -H 'X-Correlation-Id: order-17' \
    -X POST "$VAULT_ADDR/v1/transit/keys/ed25519/rotate"
check "the audit trail has the caller and its request id" wait_for 5 audit_has_reference

# ---- failures

process_start steady "$(type -p python3)" "$steps" steady
check "hvac works" process_soon steady rounds_exceed 5
node_kill alpha
check "while alpha is dead" hvac_goes_on
check "a rotation is refused without a majority" gateway_answers '50[34]' errors shop POST transit/keys/ed25519/rotate
run node_restart alpha
node_kill beta
check "and while beta is dead" hvac_goes_on
touch "$work/enough"
check "none of its requests has failed" process_wait steady
node_kill alpha
check "without a node a use gets 503" gateway_answers 503 errors shop POST transit/encrypt/app "$text"
check "and so does the health path" soon gateway_answers 503 '"sealed":true' shop GET sys/health
node_start alpha
node_start beta
run soon gateway_answers 200 ed25519 shop GET transit/keys/ed25519
check "the gateway is ready again" soon curl -fsS "$gateway_metrics/ready"
run soon officer partition delete apps --force --yes
check "but not without a partition" soon fails_with 22 503 curl -fsS "$gateway_metrics/ready"
check "although it is healthy" soon gateway_is_healthy
check "a deleted partition is not reported as a missing key" soon gateway_answers 403 'partition was deleted' shop GET transit/keys/ed25519
run soon officer client revoke gateway --yes
check "a revoked gateway says so" soon gateway_answers 503 'not enrolled' shop POST transit/encrypt/app "$text"
check "without the path of its configuration" not grep client.yaml "$work/printed"
check "the gateway stops cleanly" process_stop gateway INT
finish
