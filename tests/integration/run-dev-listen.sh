#!/bin/bash
# `quadhsm dev` with fixed ports at a chosen address, and with a chosen token.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

need curl openssl

advertised=$net.249
printf 'qht_%043d' 0 >"$work/token"

dev() { "$quadhsm" dev --dir "$work/dev" "$@"; }

accepts_token() {
    curl -sSf --noproxy '*' --cacert "$work/dev/quadhsm-dev/gateway/ca.crt" -H "X-Vault-Token: $(cat "$work/token")" \
        --connect-to "$advertised:8200:$host:8200" "https://$advertised:8200/v1/auth/token/lookup-self"
}

check_refused "--listen takes no port" 2 "without a port" dev --listen "$host:7600"
check_refused "--advertise needs --listen" 2 "needs --listen" dev --advertise "$host"
check_refused "a token has a form" 2 "qht_" dev --gateway --token-file "$so_password"
check_refused "no other cluster gets a chosen token" 2 "token-file" \
    "$quadhsm" credential add shop --role cu --partition apps --token --token-file "$work/token"

run dev --gateway -- true
process_start dev "$quadhsm" dev --dir "$work/dev" --gateway --listen "$host" --advertise "$advertised" --token-file "$work/token"
run process_soon dev test -e "$work/dev/env"
for port in 7600 8200 5696; do
    check "a folder with other ports now listens at $port" listens "$host" "$port"
done
check "the gateway has the token, and a certificate for the advertised host" accepts_token
check "the node advertises that host" prints "$advertised:7600" "$quadhsm" node status --control "$work/dev/quadhsm-dev/alpha/control.sock"
check "this machine uses the address" grep -q "VAULT_ADDR=.*https://$host:8200" "$work/dev/env"
check_refused "a taken port is an error" 1 "is in use" "$quadhsm" dev --listen "$host" -- true
check "the command ends" process_stop dev
finish
