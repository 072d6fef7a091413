#!/bin/bash
# The socket for Kubernetes with a real gRPC client on a pair of nodes: its three methods, a rotation, bad input, the limits
# of connections, a login that ends, and nodes that die. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/kubernetes/lib.sh
. "$(dirname "$0")/lib.sh"
python3 -c 'import grpc' 2>/dev/null || skip "python3-grpcio is not installed"

kms() { python3 "$top_srcdir/tests/kubernetes/kms.py" "$kms_socket" "$@"; }
has_version() { prints "^v2 ok secrets:$1:[0-9a-f]{32}:[0-9]+$" kms status; } # VERSION

credential_remove() {
    as_po credential remove "$(as_po credential list --json | grep -oE '\b[0-9a-f]{16}\b' | head -n 1)" --yes &&
        nodes_catch_up alpha beta
}

kms_prepare
run gateway_start
check "only the gateway's user can connect" prints '^600$' stat -c %a "$kms_socket"
check "the status names a missing credential" prints '^v2 logging in as apiserver .*credential add' kms status
check_refused "and a call is denied" 1 '^PERMISSION_DENIED: ' kms encrypt seed
run credential_add
check_refused "a missing key is not found" 1 '^NOT_FOUND: using key secrets' kms encrypt seed
check "the status names it" prints 'using key secrets' kms status
check "and the log does not" prints 'cannot be used: not found$' grep 'cannot be used' "$work/gateway.log"
run key generate --type aes:256 --name secrets
check "the status has the id of the first version" has_version 1
check "the log says that the key works" grep 'can be used again' "$work/gateway.log"
check "64 idle connections stay, and the oldest makes room for a caller" kms crowd
process_start stall "$(type -P python3)" "$top_srcdir/tests/kubernetes/kms.py" "$kms_socket" stall

run "$quadhsm" partition rules k8s --audit all --password-file "$so_password"
run nodes_catch_up alpha beta
read -r first sealed < <(kms encrypt seed 0c1f-uid-of-the-call)
check "Encrypt gives the id of the status" prints "^v2 ok $first$" kms status
check "Decrypt returns the plaintext" prints '^seed$' kms decrypt "$first" "$sealed"
check "the audit trail has the uid" soon prints '"reference": *"0c1f-uid-of-the-call"' officer audit list --json
run key rotate secrets
run nodes_catch_up alpha beta
check "a rotation changes the id" has_version 2
check "the first version still decrypts" prints '^seed$' kms decrypt "$first" "$sealed"
check "200 calls at once get their own answers" kms many

check_refused "another version does not decrypt" 1 '^INVALID_ARGUMENT: ' kms decrypt "${first/:1:/:2:}" "$sealed"
check_refused "a version that does not exist is not found" 1 '^NOT_FOUND: ' kms decrypt "${first/:1:/:3:}" "$sealed"
check "the log has the refusal" grep 'refused: gRPC status 5 protocol=kubernetes .*operation=decrypt' "$work/gateway.log"
check_refused "the id of another key is refused" 1 '^INVALID_ARGUMENT: .*"x%ü' kms decrypt "x%ü$first" "$sealed"
check_refused "so is a changed ciphertext" 1 '^INVALID_ARGUMENT: ' kms decrypt "$first" "${sealed}00"
check_refused "and one that is only an IV and a tag" 1 '^INVALID_ARGUMENT: .* 28 bytes' kms decrypt "$first" "${sealed::56}"
long=$(printf 'x%.0s' {1..512})
# shellcheck disable=SC2046 # two words
check "512 bytes are encrypted and decrypted" prints "^$long$" kms decrypt $(kms encrypt "$long")
check_refused "513 are not" 1 '^INVALID_ARGUMENT: .*1 to 512' kms encrypt "x$long"
check_refused "nor are none" 1 '^INVALID_ARGUMENT: ' kms encrypt ''
check_refused "a large message is refused" 1 '^RESOURCE_EXHAUSTED: .*4096' kms encrypt "$(printf 'x%.0s' {1..9000})"
check_refused "so is one that is not protobuf" 1 '^INTERNAL: .*EncryptRequest' kms raw /v2.KeyManagementService/Encrypt 0aff
check_refused "KMS v1 is not served" 1 '^UNIMPLEMENTED: .*v2' kms raw /v1beta1.KeyManagementService/Version ''

run key disable secrets
run nodes_catch_up alpha beta
check_refused "a disabled key does not decrypt" 1 '^FAILED_PRECONDITION: ' kms decrypt "$first" "$sealed"
run key enable secrets
run credential_remove
run credential_add
check "the gateway logs in again when its login has ended" prints '^seed$' kms decrypt "$first" "$sealed"
run credential_remove
check_refused "without a credential it cannot" 1 '^PERMISSION_DENIED: ' kms decrypt "$first" "$sealed"
run credential_add

for name in alpha beta; do
    node_kill "$name"
    check "calls go on without $name" kms many
    run node_restart "$name"
done
check "connections that stall are closed" process_wait stall

check_refused "a second gateway does not take the socket" 1 'another program listens' \
    "$bin/quadhsm-gateway" --config "$work/gateway.yaml"
process_stop gateway KILL
check "the socket of a killed gateway is replaced" gateway_start
check "the new gateway decrypts" prints '^seed$' kms decrypt "$first" "$sealed"
check "SIGTERM ends the gateway" process_stop gateway
check "and removes the socket" [ ! -e "$kms_socket" ]
finish
