#!/bin/bash
# What running programs keep through planned reseals and thefts, and when it ends: logins and session keys of a released
# module, kept logins, bearer tokens and access keys. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/gateway/clouds.sh
. "$top_srcdir/tests/gateway/clouds.sh"
need curl openssl python3
released_find ccef57a9 || skip "$released"

export XDG_RUNTIME_DIR=$work/run
mkdir "$XDG_RUNTIME_DIR"
ok=0x0 key_handle_invalid=0x60 not_logged_in=0x101

holder() { # RESULT make|use NAME
    local result

    echo "$2 $3" >&"${HOLDER[1]}" && read -r -t 120 result <&"${HOLDER[0]}" && echo "$result" && [ "$result" = "$1" ]
}

kept() { setsid --wait "$quadhsm" "$@"; } # ARGUMENT...: without a terminal, only a kept login can serve
logs_in() { kept login --partition apps --role "$1" --pin-file "$pins/$1" --ttl 12h; } # ROLE
token_works() { gateway_answers 200 . "$1" POST transit/encrypt/orders '{"plaintext": "AA=="}'; } # USER
access_key_gets() { xks_answers "$1" . "$2" keys/orders/metadata; } # STATUS NAME

has_compacted() { tac "$work/alpha.log" | sed '/ started: /q' | grep "is gone from this node's log"; } # since its last start

run cluster_pair
echo "timeout_ms: 60000" >>"$work/admin/client.yaml"
run partition_make apps
run client_make app apps
echo "timeout_ms: 60000" >>"$work/app/client.yaml"
run gateway_make "$(cloud_section xks 8443 5000)"
run gateway_user shop co
run cloud_user aws
run cloud_access_key first aws
run gateway_answers 200 . shop POST transit/keys/orders '{}'
run soon access_key_gets 200 first
coproc HOLDER {
    QUADHSM_CONFIG=$work/app/client.yaml exec python3 "$top_srcdir/tests/reseal/holder.py" \
        "$released/.libs/libquadhsm-pkcs11.so" "$pins/co"
}
run holder $ok make first
run logs_in co
run logs_in po

# ---- by plan

run reseal_freeze
run reseal_backup
run reseal_file
run nodes_catch_up alpha beta
run reseal_restore alpha
check "a session key works while an old node serves beside a new one" holder $ok use first
run via_node alpha logs_in cu
node_stop alpha
check "the old node cannot serve a login of the new one" wait_for 30 fails_with 1 'old master key' \
    via_node beta hastily kept key list --partition apps --role cu
run node_restart alpha
run soon node_leads alpha
check "but does not end it" via_node alpha kept key list --partition apps --role cu
node_kill beta
run reseal_thaw
check "the login and the session key outlive the old nodes" holder $ok use first
check_refused "an officer logs in again" 4 'log in again' kept credential list --partition apps
run holder $ok make second
run gateway_user till co

run reseal_by_hand alpha --grace 0
check "a second reseal keeps the earlier grace" holder $ok use first
check "and without a grace ends its own session keys" holder $key_handle_invalid use second
check "but no login" holder $ok make third
check "not a kept one either" kept key list --partition apps --role co
check "nor an access key" wait_for 30 access_key_gets 200 first

# ---- after a theft

run reseal_by_hand alpha --stolen --grace 1h
check "session keys last for the grace" holder $ok use third
check "also those of earlier master keys" holder $ok use first
check "so does a kept login" kept key list --partition apps --role co
check "and an access key" wait_for 30 access_key_gets 200 first
run soon token_works shop
run cloud_access_key second aws
run officer cluster exposure --end-grace
check "then the application is logged out" holder $not_logged_in make fourth
check_refused "and the kept login" 4 'log in again' kept key list --partition apps --role co
check "the exposed access key has ended" soon access_key_gets 401 first
status_says() { "$quadhsm" cluster status --json | grep "$1"; }
check "the status invents no time for that" soon status_says 'was exposed, and has ended'
check "a new one works" soon access_key_gets 200 second
check "the gateway logs in again with a bearer token, without a failure" token_works shop
check "a token from between the reseals works too" token_works till

run reseal_by_hand alpha --stolen --grace 1s
check "a former key leaves the store by itself" wait_for 60 prints former_key_removed officer audit list
check "and the log" wait_for 60 has_compacted
check "and takes the access keys along" wait_for 30 access_key_gets 401 second
finish
