#!/bin/bash
# quadhsm.h in the programs of others: as C99 and as C++, alone and beside PKCS#11 headers, with the
# numbers that those have. One program is built both ways and used with a node. Ends with "N passed, N
# failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
[ "${QH_SANITIZE:-no}" = no ] || skip "a sanitized build"
need pkg-config
header=$top_srcdir/src/client/quadhsm_constants.h
warnings="-Wall -Wextra -Wconversion -pedantic -Werror"

compile() { # COMPILER FILE ARGUMENT...
    # shellcheck disable=SC2086 # words are wanted
    "$1" $warnings -I"$top_srcdir/src/client" "$2" "${@:3}"
}
# A header before and behind ours.
beside() { # PACKAGE HEADER
    printf '#include <%s>\n#include <quadhsm_queue.h>\nint main(void) { return CKA_LABEL != QUADHSM_CKA_LABEL; }\n' "$2" >"$work/before.c"
    printf '#include <quadhsm.h>\n#include <%s>\nint main(void) { return CKA_LABEL != QUADHSM_CKA_LABEL; }\n' "$2" >"$work/behind.c"
    # shellcheck disable=SC2046 # words are wanted
    set -- $(pkg-config --cflags-only-I "$1" | sed 's/-I/-isystem /g')
    compile "${CC:-gcc}" "$work/before.c" "$@" -fsyntax-only &&
        compile "${CC:-gcc}" "$work/behind.c" "$@" -fsyntax-only
}
# Each number is that of the standard's header.
same_numbers() {
    {
        printf '#include "base/cryptoki.h"\n#include <quadhsm.h>\n'
        sed -n 's/^.*QUADHSM_\(CK[ACDGKMO]_[A-Za-z0-9_]*\) = .*/_Static_assert((unsigned long)QUADHSM_\1 == \1, "\1");/p' "$header"
    } >"$work/numbers.c"
    [ "$(grep -c _Static_assert "$work/numbers.c")" -gt 150 ] || return 1
    # shellcheck disable=SC2046 # words are wanted
    "${CC:-gcc}" -std=gnu2x -Werror -fsyntax-only -I"$top_srcdir/src" -I"$top_srcdir/src/client" \
        $(pkg-config --cflags nss) "$work/numbers.c"
}
# Nothing that a cluster knows lacks its name.
all_named() {
    local name missing=0

    for name in $(grep -ohE '\bCKM_[A-Z0-9_]+' "$top_srcdir/src/crypto/mech/table.c") \
        $(grep -ohE '^\{CKA_[A-Z0-9_]+' "$top_srcdir/src/hsm/object_table.c" | tr -d '{'); do
        name=${name/CKA_QUADHSM_/CKA_} # our own
        grep -qE "QUADHSM_$name( = | +0x)" "$header" || {
            echo "${header##*/} lacks QUADHSM_$name"
            missing=1
        }
    done
    return "$missing"
}
build() { # COMPILER NAME ARGUMENT...
    compile "$1" "$top_srcdir/tests/integration/library.c" "${@:3}" -o "$work/$2" \
        -L"$bin/.libs" -lquadhsm -Wl,-rpath,"$bin/.libs"
}

check "the numbers are those of PKCS#11" same_numbers
check "every mechanism and attribute has its name" all_named
check "the header goes with that of p11-kit" beside p11-kit-1 p11-kit/pkcs11.h
check "and with that of NSS" beside nss pkcs11.h
run cluster_single
run partition_make c
run partition_make cplusplus
check "a program is built as C99" build "${CC:-gcc}" c -std=c99
check "it makes and uses keys" "$work/c" c "$(cat "$pins/co")"
# For g++, C is C++.
if command -v g++ >/dev/null; then
    for standard in c++98 c++20; do
        check "it is valid $standard" compile g++ "$top_srcdir/tests/integration/library.c" -std="$standard" -fsyntax-only \
            -include quadhsm_queue.h
    done
    check "it is built as c++11" build g++ c++11 -std=c++11
    check "it makes and uses keys" "$work/c++11" cplusplus "$(cat "$pins/co")"
else
    skip_part "C++" "g++ is not installed"
fi
finish
