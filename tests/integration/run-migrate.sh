#!/bin/bash
# A SoftHSM token with keys of every kind moves into a partition, though the command is killed, the
# node dies and the token is pulled out on the way. In the end every object is there once, and every
# key was verified. Then keys move from one cluster to another. Ends with "N passed, N failed". QH_MIGRATE is the number of things in the token.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need softhsm2-util openssl pkg-config python3
things=${QH_MIGRATE:-100}
softhsm=/usr/lib/softhsm/libsofthsm2.so
[ -e "$softhsm" ] || skip "SoftHSM is elsewhere"
export SOFTHSM2_CONF=$work/softhsm2.conf
mkdir "$work/soft"
printf 'directories.tokendir = %s\nlog.level = ERROR\n' "$work/soft" >"$SOFTHSM2_CONF"
printf '98765432\n' >"$work/soft.pin"

fill() { # TOKEN ARGUMENT...
    softhsm2-util --init-token --free --label "$1" --pin 98765432 --so-pin 98765432 &&
        "$bin/tests/integration/qh-fill" "$softhsm" "$1" "$work/soft.pin" "${@:2}"
}
build_faulty() {
    # shellcheck disable=SC2046 # words are wanted
    "${CC:-gcc}" -shared -fPIC -I"$top_srcdir/src" $(pkg-config --cflags nss) \
        -o "$work/faulty.so" "$top_srcdir/tests/integration/faulty.c"
}
migrate() { # TOKEN [OPTION...]
    "$quadhsm" migrate softhsm --partition apps --token "$1" --source-pin-file "$work/soft.pin" \
        --pin-file "$pins/co" "${@:2}"
}
# The same with a fault; see faulty.c. Prints the exit status last.
migrate_faulty() { # FAULT TOKEN [OPTION...]
    FAULTY=$1 migrate "$2" --module "$work/faulty.so" "${@:3}"
    echo "status $?"
}
objects() {
    key list --json | grep -c '"object":'
}
# Of the last report with --json.
counted() { # NAME NUMBER
    grep -q "\"$1\": $2,\?$" "$work/migrated"
}
reports() { # STATUS TOKEN [OPTION...]
    migrate "${@:2}" --json >"$work/migrated"
    [ $? -eq "$1" ]
}
# Ten of 20 things are pairs.
total=$((things * 3 / 2))

run cluster_single
run partition_make apps
check "a module with faults is built" build_faulty
check "a token is filled" fill old 0 "$things"

# A user with a folder has the same objects, in a partition of their own.
in_shared() { "$quadhsm" migrate softhsm --partition shared --token few --source-pin-file "$work/soft.pin" --pin-file "$pins/co" --json "$@"; }
run partition_make shared
run "$quadhsm" user add db1 --role co --folder db1 --partition shared --pin-file "$pins/po" --new-password-file "$pins/co"
run fill few 0 4
run in_shared --user db1
check "the copies in a folder do not count for the owner" prints '"present": 0,' in_shared
check "but for its user" prints '"copied": 0,' in_shared --user db1

check "a dry run says that all would come" reports 0 old --dry-run
check "and counts them" counted copied "$total"
# The search for ways also wraps a few keys.
check "the command is killed in the middle" prints "status 137" migrate_faulty "signal 24 9 0" old
check "it has copied a part" test "$(objects)" -gt 0
check "started again and interrupted, it reports what it did" \
    prints "interrupted after [0-9]+ of $total objects" migrate_faulty "signal 10 15 0" old
check "the node dies" prints "status [135]$" migrate_faulty "signal 10 9 ${node_pid[alpha]}" old
node_stop alpha KILL
check "and comes back" node_restart alpha
check "the token is pulled out" prints "other token no longer answers" migrate_faulty "gone 10" old
check "the rest comes over" reports 0 old
check "every object is there" test "$(objects)" = "$total"
check "nothing is copied again" reports 0 old --extractable
check "with a warning about the option" grep -q '"warning": ".* is not extractable' "$work/migrated"
check "all is there already" counted present "$total"
check "all keys are verified" counted verified $((things * 9 / 10))

check "another token has keys for one use, keys of one name, and four objects that must stay" fill odd odd
check "a dry run says that something will stay" reports 6 odd --dry-run
for label in stays-7 weak-9 edwards-10; do
    check "such as $label" python3 -c 'import json, sys
sys.exit(sys.argv[2] not in [item["label"] for item in json.load(open(sys.argv[1]))["left"]])' "$work/migrated" "$label"
done
check "the status says that something stayed" reports 6 odd
check "these four" counted left 4
check "all others are verified" counted verified 13
check "keys of one name are told apart" reports 6 odd
check "so that none is copied twice" counted copied 0
check "a person sees which one stayed, and why" \
    prints "EC private +stays-7 .*not extractable" sh -c "'$quadhsm' migrate softhsm --partition apps \
    --token odd --source-pin-file '$work/soft.pin' --pin-file '$pins/co' || true"

run officer partition rules apps --legacy on
check "a weak key that is allowed does not move completely" reports 6 odd
check "because it no longer signs" grep -q "lacks CKA_SIGN" "$work/migrated"

check "a third token has 20 things" fill liar 1000 20
before=$(objects)
check "a copy that signs otherwise is no copy" prints "status 1" migrate_faulty "lie 0" liar
check "it is named" grep -q "did something else" "$work/printed"
# Of 30 objects, 10 private keys and 4 generic secrets sign.
check "and not stored" test "$(($(objects) - before))" = 16

encrypts() { # MECHANISM [OPTION...]
    printf %016d 0 | pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label apps --login \
        --pin "$(cat "$pins/co")" --encrypt --id 6c -o "$work/encrypted" -m "$@" 2>&1
}
check "a token has keys with restrictions" fill east limited
check "what a copy lacks is named" reports 6 east
check "with its attributes" grep -q "lacks CKA_WRAP and its template, CKA_DESTROYABLE" "$work/migrated"
check "the copy does not wrap without its template" prints "decrypt,unwrap$" key show limited
if [ "${QH_SANITIZE:-no}" = no ]; then
    check "it has its allowed mechanism" encrypts AES-CBC --iv 000102030405060708090a0b0c0d0e0f
    check_refused "and no other" 1 MECHANISM encrypts AES-ECB
fi
check "another token has other keys with the same labels and ids" fill west limited
check "they do not move completely" reports 6 west
check "neither counts as present" counted present 0
check "the one without a use is named" grep -q "cannot be compared" "$work/migrated"

# SoftHSM skips a damaged file as it does an unreadable one, which root cannot have.
check "a token has two keys" fill torn 2002 2
torn=("$(dirname "$(grep -l "torn    " "$work"/soft/*/token.object)")"/*-*.object)
: >"${torn[0]}"
check_refused "one that SoftHSM does not show is missed" 6 "objects may be missing" migrate torn

# A cluster of its own, whose partition is the token of our module.
moved() {
    QUADHSM_CONFIG=$work/elsewhere/client.yaml "$quadhsm" migrate pkcs11 --token from \
        --module "$bin/.libs/libquadhsm-pkcs11.so" --source-pin-file "$pins/co" \
        --config "$work/admin/client.yaml" --partition to --pin-file "$pins/co" --json >"$work/migrated"
}
fill_from() {
    local type

    for type in rsa:2048 ec:P-521 ed25519 ed448 x25519 aes:256 hmac:256; do
        "$quadhsm" key generate --partition from --pin-file "$pins/co" --type "$type" --label "$type" \
            --extractable || return 1
    done
}
run partition_make to
node_config beta east hsm
run node_init beta elsewhere
run node_await_ready beta
export QUADHSM_CONFIG=$work/elsewhere/client.yaml
run partition_make from
check "another cluster has a key of each type" fill_from
if [ "${QH_SANITIZE:-no}" = no ]; then
    run "$quadhsm" key generate --config "$work/admin/client.yaml" --partition to --pin-file "$pins/co" --type aes:256 --label aes:256
    printf 'pkcs11:\n  rsa_and_ec_only: true\n' >>"$QUADHSM_CONFIG" # It must hide nothing from the command.
    check "they move to this cluster" moved
    check "with a warning for the label that was taken" test "$(grep -c '"warning": "another key' "$work/migrated")" = 1
    check "all of them" counted copied 12
    check "and are verified" counted verified 7
    from() { "$quadhsm" key "$@" --partition from --pin-file "$pins/co"; }
    run from state ed448 compromised --yes
    run from generate --type ec:P-256 --label leaked --extractable
    run from state leaked compromised --yes
    run from tag leaked --set owner=billing
    run from generate --type aes:256 --name data --extractable
    moved
    check "keys with states and names do not move completely" test $? = 6
    check "a name and its version stay" test "$(grep -c "belongs to a name" "$work/migrated")" = 2
    check "a copy from before the state is named" grep -q "lacks some restrictions" "$work/migrated"
    "$quadhsm" key show leaked --config "$work/admin/client.yaml" --partition to --pin-file "$pins/co" >"$work/shown"
    check "a new copy has the state" grep -q "state  *compromised" "$work/shown"
    check "and the tags" grep -q billing "$work/shown"
    moved
    check "a key that no longer signs is recognized" not grep -q "cannot be compared" "$work/migrated"
    check_refused "a partition is no copy of itself" 6 "source is this partition" "$quadhsm" migrate pkcs11 --token from \
        --module "$bin/.libs/libquadhsm-pkcs11.so" --source-pin-file "$pins/co" --partition from --pin-file "$pins/co"
    openssl genrsa -out "$work/both.pem" 2048
    run from import "$work/both.pem" --label both --extractable
    run "$quadhsm" key import "$work/both.pem" --label both --sign-only --config "$work/admin/client.yaml" --partition to \
        --pin-file "$pins/co"
    run from generate --type aes:256 --label original --extractable
    run "$bin/tests/integration/qh-fill" "$bin/.libs/libquadhsm-pkcs11.so" from "$pins/co" twin
    run from state original compromised --yes
    moved
    check "a key that is there with fewer uses is named" grep -q "lacks some uses" "$work/migrated"
    check "so is a copy that obeyed the state of its original" python3 -c 'import json, sys
sys.exit(not any(item["label"] == "twin" and "restrictions" in item.get("why", "")
                 for item in json.load(open(sys.argv[1]))["copied"]))' "$work/migrated"
    run from generate --type aes:256 --label guarded --extractable
    for name in anna ben carl; do
        run openssl genpkey -algorithm ed25519 -out "$work/$name.pem"
        run openssl pkey -in "$work/$name.pem" -pubout -out "$work/$name.pub"
        run officer user add "$name" --role so --key "$work/$name.pub"
    done
    run officer approval policy --need 2
    moved
    check "approvals are named as the reason that a key stays" grep -q "exports need approvals" "$work/migrated"
fi
finish
