#!/bin/bash
# Runs all steps of the conformance program against a real node over TLS. A few steps against SoftHSM2
# then show that the program works with another module, finds faults and does no damage.
#
# Reads top_builddir and CC. It always makes its own cluster, because it erases a partition. Ends with
# "N passed, N failed".
unset QUADHSM_CONFIG
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
conform=$bin/tools/conform/qh-conform
softhsm=${SOFTHSM2_MODULE:-/usr/lib/softhsm/libsofthsm2.so}

check_quadhsm() {
    local status good bad

    # The user of this partition has no PIN yet.
    run as_officer "$quadhsm" partition create spare --password-file "$so_password"
    run as_officer "$quadhsm" role init --partition spare --role po --password-file "$so_password" \
        --new-pin-file "$pins/po"
    run as_officer client_make conform interop spare

    QUADHSM_CONFIG=$work/conform/client.yaml "$conform" --quadhsm --verbose --token interop \
        --pin-file "$pins/co" --so-pin-file "$pins/po" --wrong-pins --destroy-profile \
        --erase-token spare "$MODULE" >"$work/report" 2>&1
    status=$?
    # The program's totals become a part of the scenario's totals.
    grep -vE '^[0-9]+ passed, ' "$work/report"
    read -r good _ bad _ < <(grep -E '^[0-9]+ passed, ' "$work/report")
    passed=$((passed + ${good:-0})) failed=$((failed + ${bad:-0}))
    check "Quadhsm's module passes" test "$status" -eq 0 -a "${good:-0}" -gt 0
}

other() { # ARGUMENT...
    "$conform" --token other --pin-file "$pins/co" "$@"
}

other_tool() { # ARGUMENT...
    pkcs11-tool --module "$softhsm" --token-label other --login --pin "$PIN" "$@"
}

check_softhsm() {
    check "a module of version 2.40 passes" prints '^[1-9][0-9]* passed, 0 failed' other "$softhsm" \
        --only CKM_AES_GCM --only CKM_SHA256_HMAC --only CKM_MD5 --only persistence \
        --only cancelling --only '* of CCM' --only PINs
    check "a mechanism without an exercise is named" grep '^not exercised: CKM_MD5' "$work/printed"
    check "a missing mechanism is named" grep 'does not list CKM_AES_CCM' "$work/printed"
    check "functions of version 3.0 are left out" grep 'cancelling: needs PKCS#11 3.0' "$work/printed"
    check "no PIN changes without a request" grep 'PINs: needs --erase-token' "$work/printed"
    check_refused "--quadhsm fails if an exercise is missing" 1 '^FAILED: CKM_MD5: .*no exercise' \
        other --quadhsm --only CKM_MD5 "$softhsm"
    check "SoftHSM2 accepts what Quadhsm tolerates" prints '^[1-9][0-9]* passed, 0 failed' \
        other --quadhsm --only 'tolerated *' "$softhsm"
    check "--list names the steps" prints '^CKM_AES_GCM$' "$conform" --list --token other "$softhsm"
}

check_faults() {
    export REAL_MODULE=$softhsm
    # shellcheck disable=SC2046,SC2086 # the compiler and the flags are words
    run ${CC:-cc} -shared -fPIC $(pkg-config --cflags nss) -o "$work/faulty.so" \
        "$top_srcdir/tests/interop/conform_faulty.c"
    check_refused "a wrong result fails" 1 '^FAILED: CKM_SHA256, digest: .*other bytes' \
        other --only CKM_SHA256 "$work/faulty.so"
    check_refused "a crash fails its step" 1 '^FAILED: persistence: the process crashed' \
        other --only persistence "$work/faulty.so"
    check_refused "the run continues after a crash" 1 'sessions, wrong PIN: needs --wrong-pins' \
        other --only persistence --only sessions "$work/faulty.so"
}

check_errors() {
    printf 'not-the-pin\n' >"$work/wrong"
    check "--help explains the options" prints '^  --erase-token' "$conform" --help
    check_refused "a missing module" 2 'cannot load the module' other "$work/none.so"
    check_refused "a library that is no module" 2 'no working C_GetFunctionList' other libc.so.6
    check_refused "a missing PIN file" 2 'cannot read the PIN file' other --pin-file "$work/none" "$softhsm"
    check_refused "a wrong PIN" 2 'CKR_PIN_INCORRECT: check the PIN' other --pin-file "$work/wrong" "$softhsm"
    check_refused "an unknown token" 2 '^slot .*"other"' other --token none "$softhsm"
    check_refused "an unknown step" 2 'no step matches' other --only none "$softhsm"
    check_refused "erasing the token under test" 2 'give a second token' \
        other --so-pin-file "$pins/po" --erase-token other "$softhsm"
}

start_cluster
[ -x "$conform" ] || give_up "tools/conform/qh-conform is not built"
check_quadhsm

if [ ! -e "$softhsm" ] || ! hash softhsm2-util pkcs11-tool 2>/dev/null; then
    skip_part "the test of another module" "SoftHSM2 or OpenSC is not installed"
    finish
fi
export SOFTHSM2_CONF=$work/softhsm2.conf
mkdir "$work/softhsm"
printf 'directories.tokendir = %s\n' "$work/softhsm" >"$SOFTHSM2_CONF"
run softhsm2-util --init-token --free --label other --so-pin "$SO_PIN" --pin "$PIN"
run other_tool --keygen --key-type AES:16 --label kept
run prints 'label: *kept' other_tool --list-objects
objects=$(cat "$work/printed")
check_softhsm
check_faults
check_errors
check "the token has the same objects as before, also after crashes" \
    test "$(other_tool --list-objects 2>&1)" = "$objects"
finish
