#!/bin/bash
# OpenSSL with its pkcs11 engine (libp11) against a node: RSA and EC keys of the token in openssl dgst,
# pkeyutl, req and s_server. At the end the token also gets keys of types that libp11 0.4.12 does not know.
#
# Reads top_builddir, and what tests/interop/lib.sh names. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
need openssl

start_engine() {
    OPENSSL_CONF=/dev/null openssl engine -t pkcs11 2>/dev/null | grep -q '\[ available \]' ||
        skip "OpenSSL has no pkcs11 engine"
    cat >"$work/openssl.cnf" <<END
openssl_conf = init
[init]
engines = engines
[engines]
pkcs11 = pkcs11
[pkcs11]
engine_id = pkcs11
MODULE_PATH = $MODULE
PIN = $PIN
init = 0
[req]
distinguished_name = name
[name]
END
}

engine() { # COMMAND OPTION...
    local command=$1

    shift
    OPENSSL_CONF=$work/openssl.cnf openssl "$command" -engine pkcs11 -keyform engine "$@"
}

start_cluster
start_engine
port=7443

private="pkcs11:token=interop;type=private;object"
public="pkcs11:token=interop;type=public;object"

make_keys() {
    new_key rsa rsa:2048 && new_key p256 ec:P-256 && new_key p384 ec:P-384
}

reads_public() { # LABEL
    OPENSSL_CONF=$work/openssl.cnf openssl pkey -engine pkcs11 -inform engine -pubin \
        -in "$public=$1" -pubout -out "$work/$1.pem" &&
        openssl pkey -pubin -in "$work/$1.pem" -noout
}

signs() { # LABEL HASH [OPTION...]
    local label=$1 hash=$2

    shift 2
    engine dgst "-$hash" "$@" -sign "$private=$label" -out "$work/signature" "$work/data" &&
        openssl dgst "-$hash" "$@" -verify "$work/$label.pem" -signature "$work/signature" "$work/data"
}

verifies() { # LABEL HASH
    engine dgst "-$2" -sign "$private=$1" -out "$work/signature" "$work/data" &&
        engine dgst "-$2" -verify "$public=$1" -signature "$work/signature" "$work/data" &&
        fails_with 1 'Verification failure' \
            engine dgst "-$2" -verify "$public=$1" -signature "$work/signature" "$work/other"
}

decrypts() { # OPTION...
    openssl pkeyutl -encrypt -pubin -inkey "$work/rsa.pem" -in "$work/secret" "$@" \
        -out "$work/encrypted" &&
        engine pkeyutl -decrypt -inkey "$private=rsa" -in "$work/encrypted" "$@" \
            -out "$work/decrypted" &&
        cmp "$work/secret" "$work/decrypted"
}

makes_certificate() { # LABEL
    engine req -new -x509 -subj "/CN=$1" -days 2 -key "$private=$1" -out "$work/$1.crt" &&
        openssl verify -CAfile "$work/$1.crt" "$work/$1.crt"
}

connects() { # LABEL
    openssl s_client -connect "$host:$port" -CAfile "$work/$1.crt" -verify_return_error \
        </dev/null
}

connects_well() { # LABEL
    prints 'Verify return code: 0' connects "$1"
}

# As a web server has it: each handshake is signed by the token. There is one server at a time.
start_server() { # LABEL
    process_stop server
    OPENSSL_CONF=$work/openssl.cnf process_start server openssl s_server -engine pkcs11 -keyform engine \
        -key "$private=$1" -cert "$work/$1.crt" -accept "$host:$port" -quiet
}

serves() { # LABEL
    start_server "$1"
    process_soon server connects_well "$1" || return 1
    for _ in 1 2 3 4 5; do
        connects_well "$1" || return 1
    done
}

# Nobody restarts the server, and nobody tells it the PIN again.
outlives_the_node() { # LABEL
    start_server "$1"
    process_soon server connects_well "$1" || return 1
    node_kill alpha
    node_start alpha && process_soon server connects_well "$1"
}

# The public key is also read, because the engine lists public and private keys separately.
signs_beside_other_types() {
    local config=${QUADHSM_CONFIG%/*}/engine.yaml

    { cat "$QUADHSM_CONFIG" && printf 'pkcs11:\n  rsa_and_ec_only: true\n'; } >"$config" &&
        QUADHSM_CONFIG=$config reads_public p256 && QUADHSM_CONFIG=$config signs p256 sha256 &&
        QUADHSM_CONFIG=$config signs rsa sha256
}

head -c 5000 /dev/urandom >"$work/data"
head -c 5000 /dev/urandom >"$work/other"
printf 'a secret' >"$work/secret"

check "keys are made" make_keys
for label in rsa p256 p384; do
    check "the public key of $label is read" reads_public "$label"
done
check "RSA signs" signs rsa sha256
check "RSA signs with SHA-512" signs rsa sha512
check "RSA PSS signs" signs rsa sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:32
check "P-256 signs" signs p256 sha256
check "P-384 signs" signs p384 sha384
check "RSA is verified, and wrong data refused" verifies rsa sha256
check "P-256 is verified, and wrong data refused" verifies p256 sha256
check "RSA decrypts" decrypts
check "RSA OAEP decrypts" decrypts -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256 \
    -pkeyopt rsa_mgf1_md:sha256
for label in rsa p256; do
    check "$label signs its certificate" makes_certificate "$label"
    check "a TLS server uses $label" serves "$label"
done
if process_runs alpha; then
    check "a TLS server goes on when the node was killed and started again" outlives_the_node p256
fi
check_refused "a key that is not there is not found" 1 'private key was not found' \
    engine dgst -sha256 -sign "$private=nothing" "$work/data"
check "a new Ed25519 key brings no warning" prints_no libp11 new_key ed ed25519
run openssl genpkey -algorithm X25519 -out "$work/x25519.pem"
run key import "$work/x25519.pem" --label x25519
check "with rsa_and_ec_only the engine signs beside them" signs_beside_other_types
finish
