#!/bin/bash
# No branch and no address of the compiled AVX2 code, or of the checks of paddings, depends on a secret. constant_time.c says how
# valgrind shows this. Valgrind cannot run AVX-512, and hides it from the program.
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/scenario.sh"
need valgrind
[ "${QH_SANITIZE:-no}" = no ] || skip "valgrind cannot run a sanitized program"

watched() { # WHAT
    env -u LD_PRELOAD valgrind --quiet --error-limit=no --leak-check=no "$bin/tests/security/qh-constant-time" "$1"
}

watched control >"$work/control.log" 2>&1
[ $? != 77 ] || skip "the build or the processor has no AVX2 code, or valgrind's headers were missing"
check "valgrind finds a table that is indexed by a secret" grep -q 'a lookup: 1 reports' "$work/control.log"
check "the checks of paddings take the same steps for all contents" watched paddings
for bits in 2048 3072 4096; do
    check "RSA-$bits takes the same steps for all keys and inputs" watched "$bits"
done
finish
