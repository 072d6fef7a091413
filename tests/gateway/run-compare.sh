#!/bin/bash
# The same requests go to `vault server -dev` and to the gateway. A key then moves from Vault to the cluster.
# shellcheck source=scripts/packaging/conda.sh
. "${top_srcdir:-$(dirname "$0")/../..}/scripts/packaging/conda.sh"
conda_environment vault linux-64 vault=2.0.1
vault=$conda/vault/bin/vault
# shellcheck source=tests/interop/network.sh
. "$top/tests/interop/network.sh"
# shellcheck source=tests/gateway/lib.sh
. "$top/tests/gateway/lib.sh"
need curl openssl

steps=$top_srcdir/tests/gateway/compare.py

run cluster_single
run partition_make apps
run gateway_make
run gateway_user shop co
run gateway_vault

check "status codes and fields agree with Vault's" python3 "$steps" answers_agree
run python3 "$steps" export
for version in 1 2; do
    check "version $version of Vault's key is imported" \
        key import "$work/moved.$version.key" --secret aes --format raw --name moved --version "$version"
done
check "each server opens the ciphertexts of the other" python3 "$steps" imported
finish
