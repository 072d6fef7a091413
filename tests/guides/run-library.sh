#!/bin/bash
# The service of doc/guides/library.md, built with the installed packages, while its key changes and its nodes die.
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
need basenc cc openssl pkg-config

answers() { # REQUEST PATTERN
    echo "$1" >>requests && process_soon signer grep "^$1: " signer.log && prints "^$1: $2" cat signer.log
}

signature_is_valid() { # REQUEST
    printf %s "$1" >message && sed -n "s/^$1: signed v[0-9]* //p" signer.log | basenc --base16 --decode >signature &&
        quadhsm key public receipts --out receipts.pem &&
        openssl pkeyutl -verify -rawin -pubin -inkey receipts.pem -in message -sigfile signature
}

guides_cluster
guide_open doc/guides/library.md
guide_text 'int main' >signer.c
check "the key is made" settled guide_sh 'key generate'
check "the service builds without a warning" prints_no warning guide_sh pkg-config
check "it signs" prints '^order-1: signed v1 [0-9A-F]{128}$' guide_sh order-1
check "and counts its calls" grep -E '^calls=[1-9]' "$work/printed"

: >requests
process_start signer bash -c 'exec ./signer web /etc/quadhsm.pin < <(tail -n +1 -f --pid=$$ requests)'
check "a running service signs" answers first 'signed v1'
check "OpenSSL accepts the signature" signature_is_valid first
run settled quadhsm key rotate receipts
check "it follows a rotation" answers rotated 'signed v2'
run settled quadhsm key disable receipts
check "a disabled key is not worth a retry" answers disabled refused
run settled quadhsm key enable receipts

run pair_roll
check "it signs after each node has died once" answers moved 'signed v2'
run node_kill alpha
check "without a node, it asks for a retry" answers alone 'retry in 1000 ms'
check "and its callback gets the reason" grep '^hsm error: ' signer.log
run node_restart alpha
check "it signs again without a new login" answers back 'signed v2'
guide_close
finish
