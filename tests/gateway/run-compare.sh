#!/bin/bash
# The same requests go to `vault server -dev` and to the gateway. Keys of each type then move from Vault to the
# cluster, as doc/guides/vault-keys.md says.
# shellcheck source=scripts/packaging/conda.sh
. "${top_srcdir:-$(dirname "$0")/../..}/scripts/packaging/conda.sh"
conda_environment vault linux-64 vault=2.0.1
vault=$conda/vault/bin/vault
# shellcheck source=tests/interop/network.sh
. "$top/tests/interop/network.sh"
# shellcheck source=tests/gateway/lib.sh
. "$top/tests/gateway/lib.sh"
# shellcheck source=tests/lib/guide.sh
. "$top/tests/lib/guide.sh"
need curl openssl

steps=$top_srcdir/tests/gateway/compare.py

does() { # WORDS
    PATH=$(dirname "$vault"):$PATH HOME=$work/vault VAULT_ADDR=$vault_address VAULT_CACERT=$work/vault/vault-ca.pem \
        VAULT_TOKEN=root QUADHSM_PIN_FILE=$pins/co guide "$quadhsm" "$@"
}

# shellcheck disable=SC2034 # the guide's commands read the variables
moves() { # VAULT-TYPE TYPE
    local KEY=$1 TYPE=$2 VERSION

    python3 "$steps" make "$KEY" && does exportable=true || return 1
    for VERSION in 1 2; do
        does byok-export && does 'import --wrapped' && does hmac-key && does 'import hmac.txt' || return 1
    done
    does 'hmac on' && python3 "$steps" moved "$KEY"
}

run cluster_single
run partition_make payments
partition=payments
run officer backup keep 1d
run gateway_make '  allow_deletion: true'
run gateway_user shop co
run gateway_vault

check "status codes and fields agree with Vault's" python3 "$steps" answers_agree

guide_open doc/guides/vault-keys.md
check "the partition gets a wrapping key" does '--bits 4096'
check "which Vault takes" does public_key=
for kind in aes{128,256}-gcm96:aes ecdsa-p{256,384,521}:ec ed25519:ed25519 rsa-{2048,3072,4096}:rsa hmac:generic; do
    check "a key of the type ${kind%:*} moves with its data" moves "${kind%:*}" "${kind#*:}"
done
guide_close
run key destroy ecdsa-p256 --yes
check "a moved pair goes with its public halves" prints_no 'ecdsa-p256(:v.)? ' key list
python3 "$steps" export_plain ed25519 >"$work/ed25519.txt"
check "Vault's plain export of an Ed25519 key is imported" key import "$work/ed25519.txt" --name plain
check_refused "a version that exists is not to be renumbered" 1 'key destroy app:v1' \
    key import "$work/hmac.txt" --secret aes --format base64 --name app --version 1
finish
