#!/bin/bash
# The external key stores of AWS and Azure, on a cluster as the guides advise. curl and botocore sign the requests, and
# python3-cryptography checks the results with the bytes of imported keys.
# shellcheck source=tests/interop/network.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/interop/network.sh"
# shellcheck source=tests/lib/production.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/production.sh"
# shellcheck source=tests/gateway/clouds.sh
. "$top_srcdir/tests/gateway/clouds.sh"
need curl openssl
python3 -c 'import botocore, cryptography' 2>/dev/null || skip "python3-botocore or python3-cryptography is not installed"

text='"encryptionAlgorithm": "AES_GCM", "plaintext": "dGV4dA=="'
sections=("$(cloud_section azure 8444 200)" "$(cloud_section xks 8443 200)")

steps() { # FUNCTION [ARGUMENT...]
    python3 "$top_srcdir/tests/gateway/clouds.py" "$@"
}

id_of() { # ACCESS-KEY
    gateway_credential list | awk -v key="$(cut -d: -f1 "$1.access")" '$NF == key { print $1 }'
}

rounds_exceed() { # COUNT
    [ "$(grep -c '^round' steady.log)" -gt "$1" ]
}

clouds_go_on() {
    process_soon steady rounds_exceed $(($(grep -c '^round' steady.log) + 5))
}

secret_is_stored() { # ACCESS-KEY FILE...
    files_have "\Q$(cut -d: -f2 "$1.access")" "${@:2}"
}

reads() {
    curl -fsS "http://$host:7603/metrics" "http://$host:7604/metrics" |
        awk '/^quadhsm_operations_total.operation="(read|find)"/ { sum += $2 } END { print sum; exit !sum }'
}

cd "$work" || exit 1
node_config alpha east hsm metrics: "  local: $host:7603"
node_config beta east hsm metrics: "  local: $host:7604"
run cluster_make alpha beta
run partition_make apps
# Until the part on failures the checks judge answers, and a busy machine must not replace one by a missed deadline.
run gateway_make "$(cloud_section azure 8444 10000)" "$(cloud_section xks 8443 10000)"
run openssl rand -out known.bin 32
run openssl genrsa -out rsa.pem 2048
run key import known.bin --secret aes --format raw --name known
run key import rsa.pem --name rsa
run key generate --type aes:128 --name short
run key generate --type aes:256 --name turning
run steps make_keys "$bin/.libs/libquadhsm.so" "$pins/co"
run gateway_certificate azure
run gateway_certificate other
run cloud_user aws
run cloud_user azure
run approved gateway_credential add azure --role cu --authority web.crt --common-name azure
run officer partition rules apps --fips on --audit all

# ---- access keys

check_refused "one officer makes no access key" 1 "must approve" cloud_access_key first aws
check "with an approval the command prints one" approved cloud_access_key first aws
check "in the form that AWS takes" grep -Eqx '[A-Z2-7]{20}:[A-Za-z0-9+/]{47}' first.access
run nodes_catch_up alpha beta
check "curl's signature is accepted" xks_answers 200 '"healthStatus":"ACTIVE"' first health
check "and encrypts under the rule fips" xks_answers 200 '"ciphertextMetadata":"AQAAAAE="' first keys/known/encrypt "$text"
check "a load balancer needs no signature" prints '^ok' curl -fsS --cacert web.crt "https://$host:8443/health"

# ---- both APIs

check "XKS agrees with another AES-GCM, and refuses what was changed" steps xks_ciphers
check "wrong signatures reach no key and leave no login" steps xks_signatures
check "and the log names their user" grep -q 'signature is wrong for credential [0-9a-f]* of user aws' gateway.log
check "bad requests to XKS get the errors of the specification" steps xks_bad_input
check "Azure's four algorithms agree with another implementation" steps azure_ciphers
before=$(reads)
run steps wraps known-v1
check "a wrap and an unwrap need no second request for the key" prints "^$before$" reads
check "Azure gets no key that wraps the cluster's keys, and bad requests get errors" steps azure_bad_input
run key generate --type rsa:2048 --name halves
run nodes_catch_up alpha beta
check "nor a pair whose other half does" steps mark_half "$bin/.libs/libquadhsm.so" "$pins/co"
check "the trail has the user and AWS's id of the request" \
    wait_for 5 prints '"reference": *"by-botocore"' officer audit list --by-user aws --json
check "and Azure's" wait_for 5 prints '"reference": *"by-azure"' officer audit list --by-user azure --json
check "the metrics count both" gateway_metric 'requests_total\{protocol="azure",operation="unwrapkey",code="200"'

# ---- versions and states

run steps keep
run key rotate turning
run nodes_catch_up alpha beta
check "after a rotation the new version encrypts, and the old one decrypts" steps rotated
run key set turning --min-encrypt-version 1
run nodes_catch_up alpha beta
check "the old one wraps for Azure again if the name allows it" steps wraps turning-v1
run key generate --type aes:256 --name xks-health
run key disable turning
run key disable xks-health
run approved key destroy short --yes
run nodes_catch_up alpha beta
check "a disabled key is refused as such" steps disabled
check "the advice for a destroyed key is to restore it" steps destroyed
check "the health check uses its key" xks_answers 400 InvalidStateException first health
run approved key enable xks-health
check "and passes with it" soon xks_answers 200 ACTIVE first health
before=$(reads)
run xks_answers 200 ACTIVE first health
check "which it then does not look for" prints "^$before$" reads
run approved key destroy xks-health --yes
run nodes_catch_up alpha beta
check "it passes again without the key" xks_answers 200 ACTIVE first health
run approved officer partition delete apps --yes --force
check "but not without its partition" soon xks_answers '40[0-9]' 'partition' first health
check "which the log names" soon grep -q 'partition was deleted' "$work/gateway.log"
run approved officer partition undelete apps
run soon xks_answers 200 ACTIVE first health

# ---- replacement, removal and backups

check "an access key is replaced with an overlap" approved cloud_access_key second aws --replace "$(id_of first)" --overlap 1h
check "the new one works" xks_answers 200 ciphertext second keys/known/encrypt "$text"
check "and so does the old one" xks_answers 200 ciphertext first keys/known/encrypt "$text"
run "$quadhsm" backup create backup
run gateway_credential remove "$(id_of first)" --yes
run nodes_catch_up alpha beta
check "a removed one fails at once, although its signing key was cached" \
    xks_answers 401 AuthenticationFailed first keys/known/encrypt "$text"
check "the trail names the kind" prints 'credential_add.*kind=access_key' officer audit list
check "no secret is in the trail, a log, a backup or a data directory" \
    not secret_is_stored first printed gateway.log backup alpha* beta*
run approved "$quadhsm" user remove aws --role cu --partition apps --pin-file "$pins/po" --yes
run nodes_catch_up alpha beta
check "the access keys of a removed user fail the health check" xks_answers 401 AuthenticationFailed second health
run officer backup restore-partition backup apps --recovery "$recovery_secret" --yes --users
run nodes_catch_up alpha beta
check "they come back from a backup" xks_answers 200 ciphertext first keys/known/encrypt "$text"

# ---- failures

run process_stop gateway INT
gateway_config "${sections[@]}"
run gateway_start
run soon xks_answers 200 ciphertext first keys/known/encrypt "$text"
run soon steps wraps known-v1
process_start steady "$(type -p python3)" "$top_srcdir/tests/gateway/clouds.py" steady
check "both clouds are served" process_soon steady rounds_exceed 5
node_kill alpha
check "while alpha is dead" clouds_go_on
run node_restart alpha
node_kill beta
check "and while beta is dead" clouds_go_on
touch enough
check "none of their requests has failed" process_wait steady

# ---- client certificates for XKS, and the deadline

check "the gateway stops cleanly" process_stop gateway INT
run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=azure -keyout self.key -out self.crt
gateway_config "$(cloud_section azure 8444 50)" "${sections[1]}" '  client_authority: web.crt'
check_refused "an authority needs names" 1 client_names "$bin/quadhsm-gateway" --config gateway.yaml --check
echo '  client_names: [kms, azure]' >>gateway.yaml
run gateway_start
check "a new gateway gets a signing key without a majority" xks_answers 200 ACTIVE first health '' --cert azure.crt --key azure.key
check_refused "the handshake fails without a client certificate" 56 'alert certificate required' xks_ask first health
# The gateway sends the same alert for each certificate that it refuses.
check_refused "with another name" 56 'alert handshake failure' xks_ask first health '' --cert other.crt --key other.key
check_refused "and with another authority" 56 'alert handshake failure' xks_ask first health '' --cert self.crt --key self.key
check "a request ends at its deadline while the last node is frozen" steps late "${node_pid[alpha]}"
finish
