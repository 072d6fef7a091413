#!/bin/bash
# Kinds of keys that people bring: on Brainpool's curves and P-224, with a curve that is written out, and
# keys that are too weak for anything new, which a partition takes only if its policy allows it. Of a pair of
# nodes one is killed, and the other goes on with the same keys and the same policy.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
module=$bin/.libs/libquadhsm-pkcs11.so
in=$work/in
mkdir "$in"
printf 'an old message' >"$in/data"

import() { # FILE LABEL ID [OPTION...]
    key import "$in/$1" --label "$2" --id "$3" "${@:4}"
}
shows() { # PATTERN LABEL
    prints "$1" key show "$2"
}
tool() { # ARGUMENT...: pkcs11-tool as co of the partition
    pkcs11-tool --module "$module" --token-label apps --login --pin "$(cat "$pins/co")" "$@"
}
# Signs, and verifies with the public half that was imported or made beside it.
signs() { # LABEL
    "$bin/tests/integration/qh-client" --partition apps --pin-file "$pins/cu" --label "$1" --once
}
# OpenSSL verifies with the public key of the file.
signs_for_openssl() { # ID PUBLIC
    rm -f "$work/sig"
    tool --sign -m ECDSA-SHA256 --signature-format openssl --id "$1" -i "$in/data" -o "$work/sig" &&
        openssl dgst -sha256 -verify "$in/$2" -signature "$work/sig" "$in/data"
}
decrypts() { # ID
    rm -f "$work/dec"
    tool --decrypt -m RSA-PKCS --id "$1" -i "$in/encrypted" -o "$work/dec" && cmp "$in/data" "$work/dec"
}
policy() { "$quadhsm" partition policy apps "$@" --password-file "$so_password"; }

make_files() {
    local curve

    for curve in secp224r1 brainpoolP256r1 brainpoolP320r1 brainpoolP512r1; do
        openssl genpkey -algorithm EC -pkeyopt "ec_paramgen_curve:$curve" -out "$in/$curve.pem" &&
            openssl pkey -in "$in/$curve.pem" -pubout -out "$in/$curve.pub" || return 1
    done
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:explicit \
        -out "$in/written.pem" &&
        openssl pkey -in "$in/written.pem" -pubout -out "$in/written.pub" &&
        openssl req -x509 -new -key "$in/written.pem" -subj /CN=written -out "$in/written.crt" &&
        cat "$in/written.crt" >>"$in/written.pem" &&
        openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:1024 -out "$in/small.pem" &&
        openssl pkey -in "$in/small.pem" -pubout -out "$in/small.pub" &&
        openssl pkeyutl -encrypt -pubin -inkey "$in/small.pub" -in "$in/data" -out "$in/encrypted" &&
        openssl rand -out "$in/des3" 24
}
# The same curve with another generator: the end of P-256's is changed in the DER.
make_forged() {
    openssl pkcs8 -topk8 -nocrypt -in "$in/written.pem" -outform DER | od -An -v -tx1 | tr -d ' \n' |
        sed 's/d898c296/d898c297/' | xxd -r -p >"$in/forged.der"
}

run cluster_pair
run partition_make apps
check "OpenSSL makes keys" make_files

# --- curves
number=10
for curve in secp224r1 brainpoolP256r1 brainpoolP320r1 brainpoolP512r1; do
    check "a key on $curve is imported" import "$curve.pem" "$curve" "$number"
    check "it signs" signs "$curve"
    number=$((number + 1))
done
check "it is shown with its curve" shows 'EC private brainpoolP512r1' brainpoolP512r1
check "a key on a Brainpool curve is made" key generate --type ec:brainpoolP384r1 --label made --id 20
check "it signs" signs made
check "a key with the numbers of P-256 is imported, with its certificate" import written.pem written 21
check "it is one on P-256" shows 'EC private P-256' written
check "it signs" signs_for_openssl 21 written.pub
run make_forged
check_refused "a key whose curve has another generator is refused" 1 "do not trust" import forged.der forged 22

# --- the policy
check "old keys are not allowed at first" prints 'legacy off' "$quadhsm" partition show apps
check_refused "so a small RSA key is refused, with the way" 1 "partition rules NAME --legacy on" \
    import small.pem small 30
check_refused "and a key of triple DES" 1 "partition rules NAME --legacy on" import des3 des3 31 --secret des3
check_refused "nothing of them came in" 1 "not found" key show small
check_refused "the policy is on or off" 2 "on or off" policy --legacy maybe
check "the policy allows old keys" prints 'legacy on' policy --legacy on
check "it is listed" prints '"legacy": *true' "$quadhsm" partition list --json
check_refused "a small RSA key does not come to sign" 2 "leave --sign-only out" import small.pem small 30 --sign-only
check "a small RSA key is imported" import small.pem small 30
check "it is there to open things" shows 'decrypt,unwrap' small
check "it decrypts" decrypts 30
check_refused "it does not sign" 1 CKR_KEY_FUNCTION_NOT_PERMITTED \
    tool --sign -m SHA256-RSA-PKCS --id 30 -i "$in/data" -o "$work/no"
check "a key of triple DES is imported" import des3 des3 31 --secret des3
check_refused "none is generated" 2 "rsa:2048" key generate --type rsa:1024 --label no
check "with the policy off again" prints 'legacy off' policy --legacy off
check "the keys stay" shows 'decrypt,unwrap' small
check_refused "and are not used" 1 CKR_KEY_FUNCTION_NOT_PERMITTED decrypts 30
check "the policy is on" prints 'legacy on' policy --legacy on
run nodes_catch_up alpha beta
node_kill alpha
check "the other node decrypts" decrypts 30
check "it signs on a Brainpool curve" signs brainpoolP256r1
run node_restart alpha
check "a partition is made that takes old keys" "$quadhsm" partition create old --legacy --password-file "$so_password"
check "it shows so" prints 'legacy on' "$quadhsm" partition show old
finish
