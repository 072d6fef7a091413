# One user who may come through each protocol of a gateway, for scenarios whose Python starts gateways with doors.py. Sourced by
# bash, not run. It also sources cluster.sh, and goes to the scenario's folder.
# shellcheck shell=bash disable=SC2154
# shellcheck source=tests/gateway/clouds.sh
. "$(dirname "${BASH_SOURCE[0]}")/clouds.sh"
need openssl
python3 -c 'import importlib.util as u; assert all(map(u.find_spec, ["botocore", "cryptography", "grpc", "kmip"]))' 2>/dev/null ||
    skip "one of python3-botocore, python3-cryptography, python3-grpcio and python3-pykmip is not installed"
export VAULT_ADDR=https://$host:8200 VAULT_CACERT=$work/web.crt PYTHONPATH=$top_srcdir/tests/kubernetes
cd "$work" || exit 1

doors_prepare() { # [OPTION-OF-ENROLL...]
    officer client enroll gateway --gateway --partition "$partition" "$@" --out "$work/gateway" &&
        gateway_certificate transit && gateway_certificate shop && gateway_user shop co &&
        gateway_credential add shop --role co --certificate shop.crt &&
        gateway_credential add shop --role co --client gateway &&
        gateway_credential add shop --role co --access-key >first.access
}

# Runs a program that prints "ok: ..." or "FAILED: ..." for each of its checks, and counts these.
doors_count() { # FILE [ARGUMENT...]
    local status

    python3 "$top_srcdir/tests/gateway/$1" "${@:2}" 2>&1 </dev/null | tee counted
    status=${PIPESTATUS[0]}
    passed=$((passed + $(grep -c '^ok: ' counted))) failed=$((failed + $(grep -c '^FAILED: ' counted)))
    [ "$status" -eq 0 ] || give_up "$* has ended with status $status"
}
