#!/bin/bash
# Go's crypto11 against a pair of nodes: keys and a certificate made, found again and used, and a
# process of many goroutines that signs while each node is killed once, and while both are. Then
# another one, with keys that ask for the PIN of each signature.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/steady.sh
. "$(dirname "$0")/steady.sh"
need go gcc
[ -d "$gopath/src/github.com/ThalesIgnite/crypto11" ] || skip "crypto11 is not installed"

builds() { # PROGRAM
    go_build "$1" "$top_srcdir/tests/interop/$1.go"
}

start_signing() {
    rm -f "$work/signing.log"
    process_start signing "$work/signer" sign "$MODULE" "$PIN_FILE"
    process_soon signing grep -q '^signing' "$work/signing.log"
}

# Did every signature come, and was it right?
stop_signing() {
    process_result signing
}

outlives_each() {
    start_signing && lose_each_node stop_signing
}

outlives_both() {
    start_signing && lose_all_nodes stop_signing
}

# 10,000 signatures, each with a login of its own.
sign_always() {
    "$work/always" "$MODULE" "$PIN_FILE" 10000 | tee "$work/always.quiet"
    return "${PIPESTATUS[0]}"
}

# The same while each node is killed once.
outlives_each_always() {
    process_start always "$work/always" "$MODULE" "$PIN_FILE" 10000
    process_soon always grep -q '^signing' "$work/always.log" || return 1
    lose_each_node always_end
}

always_end() {
    process_wait always
    local status=$?

    cat "$work/always.log"
    return "$status"
}

start_pair
check "a program with crypto11 is built" builds signer
check "keys and a certificate are made, found again and used" \
    replicated "$work/signer" make "$MODULE" "$PIN_FILE"
check "it signs on while each node is killed once" outlives_each
echo "Go, 16 goroutines, RSA-2048 and P-256: $(tail -n 1 "$work/signing.log")"
check "it waits while both nodes are gone, and signs on" outlives_both
echo "Go, both nodes gone: $(tail -n 1 "$work/signing.log")"
check "a program whose keys always ask for the PIN is built" builds always
check "16 goroutines sign 10,000 times with such keys" sign_always
echo "Go, 16 goroutines, RSA-2048 and P-256: $(tail -n 1 "$work/always.quiet")"
check "and while each node is killed once" outlives_each_always
echo "Go, nodes killed: $(tail -n 1 "$work/always.log")"
finish
