#!/bin/bash
# What an enrolled client can do that somebody has taken over: it uses what it was granted, and sees, reads and changes
# nothing else, whatever PINs it knows. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/security/lib.sh
. "$(dirname "$0")/lib.sh"
need pkcs11-tool

as_web() { QUADHSM_CONFIG=$work/web/client.yaml "$@"; }
web_key() { as_web "$quadhsm" key "$1" --partition apps --pin-file "$2" "${@:3}"; } # ACTION PIN-FILE
knows_only() { # PARTITION
    as_web "$quadhsm" cluster status --json | python3 -c 'import json, sys
sys.exit([one["name"] for one in json.load(sys.stdin)["partitions"]] != sys.argv[1:])' "$1"
}
guess() { # as often as a client may
    local try

    for try in 1 2 3 4 5 6 7 8 9 10; do
        printf 'guess-%s' "$try" >"$work/guess"
        web_key list "$work/guess" && return 1
    done
    web_key list "$work/guess"
}

run cluster_single
run treasure_make
run partition_make payments
run client_make web apps

# --- what was granted
check "it uses the keys of its partition" web_key list "$pins/co"
check "and signs what it likes with them" as_web treasure_use
check_refused "but does not get their bytes" 1 CKR_ATTRIBUTE_SENSITIVE \
    as_web as_co --read-object --type secrkey --id 77 --output-file "$work/stolen"
check_refused "nothing of them was written" 1 ^none "$search" "$treasure" --dir "$work/web"

# --- what was not
check_refused "the PIN of another partition opens nothing" 1 "payments" as_web "$quadhsm" key list --partition payments \
    --pin-file "$pins/co"
check "it does not learn that there is one" knows_only apps
check_refused "the officer's password makes it no officer" 1 "administrator" as_web officer partition create more
check_refused "it does not see the other clients" 1 "administrator" as_web "$quadhsm" client list
check_refused "nor the audit trail" 1 "administrator" as_web officer audit list

# --- a PIN that it does not know
check_refused "after 10 guesses it is locked out" 4 "locked" guess
check_refused "also with the right PIN" 4 "locked" web_key list "$pins/co"
check "other clients go on" key list
check "the trail has the guesses" prints 'web .*login' officer audit list --refused
finish
