#!/bin/bash
# A program lists all slots while the node hangs, is down, or has revoked its client. The list succeeds long before timeout_ms,
# because p11-kit's proxy would otherwise lose the tokens of all modules.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
need pkcs11-tool
start_cluster
echo 'timeout_ms: 600000' >>"$QUADHSM_CONFIG"

# pkcs11-tool calls C_GetSlotList(CK_FALSE) and C_GetSlotInfo.
slots() {
    with_reasons timeout 120 pkcs11-tool --module "$MODULE" --list-slots
}

has_empty_slot() { # CAUSE
    prints '^  \(empty\)' slots && grep -E "C_GetSlotList: .*$1" "$work/printed"
}

run node_freeze alpha
check "a node that hangs leaves an empty slot" has_empty_slot 'deadline has passed'
node_kill alpha
check "so does a node that is down" has_empty_slot refused
run node_restart alpha
check "the token is back with its node" soon prints 'token label +: interop' slots
run as_officer officer client revoke app --yes
check "a revoked client has an empty slot" soon has_empty_slot revoked
finish
