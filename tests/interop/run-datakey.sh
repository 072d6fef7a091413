#!/bin/bash
# A database's data key that lies encrypted beside the database, on a pair of nodes: the commands of
# doc/guides/databases.md wrap it by a certificate, without a node, and unwrap it by an RSA key of the token.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/steady.sh
. "$(dirname "$0")/steady.sh"
# shellcheck source=tests/interop/datakey.sh
. "$(dirname "$0")/datakey.sh"
start_pair
start_engine

wraps() { # SIZE
    head -c "$1" /dev/urandom >"$work/key" && wrap "$work/key.$1" <"$work/key" &&
        unwrap "$work/key.$1" >"$work/unwrapped" && cmp "$work/key" "$work/unwrapped"
}

# The AES key of the file is under RSA-OAEP, and not under PKCS #1 v1.5.
is_oaep() {
    prints 'algorithm: rsaesOaep' openssl cms -cmsout -print -inform DER -in "$work/key.32"
}

unwraps() {
    unwrap "$work/key.32" | cmp - "$work/kept"
}

# The last byte of the ciphertext, before the 18 bytes of the tag, gets the next value.
is_refused() {
    {
        head -c -19 "$work/key.32"
        tail -c 19 "$work/key.32" | head -c 1 | tr '\000-\377' '\001-\377\000'
        tail -c 18 "$work/key.32"
    } >"$work/changed" && fails_with 4 'Error decrypting CMS structure' with_reasons unwrap "$work/changed" &&
        not grep -a 'quadhsm: C_' "$work/printed" # OpenSSL says the same if the module fails
}

check "a key and its certificate are made" makes_key
check "a key file of 5,000 bytes comes back" wraps 5000
check "a key of 32 bytes comes back" wraps 32
cp "$work/key" "$work/kept"
check "it is under RSA-OAEP" is_oaep
check "a changed file is refused" is_refused
check "it is unwrapped while each node is killed once" steady_outlives unwraps
steady_say "a data key, unwrapped"
check "unwrapping waits while both nodes are gone, and goes on" steady_outlives_both unwraps
steady_say "a data key, both nodes gone"
finish
