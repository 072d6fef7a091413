#!/bin/bash
# The module in hosts that have an allocator of their own, and load it with RTLD_DEEPBIND (tests/lib/other_heap.c). The module's
# libraries get glibc's allocator if they come with it, and the host's if the host has loaded them.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
start_cluster
run new_key signers rsa:2048
heap=$bin/tests/lib/.libs/other_heap.so
mkdir "$work/alone" && cp "$MODULE" "$work/alone/copy.so" && touch "$work/stop"
cd "$work" || exit 1

# qh-signers needs only libc.
signs() { # MODULE [LIBRARY...]
    LD_PRELOAD="$heap ${*:2}" QUADHSM_LOG=stderr "$bin/tests/interop/qh-signers" "$1" "$partition" "$PIN_FILE" signers "$work"
}

signs_with() { # CLIENT.YAML
    QUADHSM_CONFIG=$1 signs "$MODULE"
}

# Shows that the host notices the fault.
frees_a_block_of_libc() {
    printf '%s\n' '#include <stdlib.h>' '#include <string.h>' \
        '__attribute__((constructor)) static void start(void) { free(strdup("text")); }' >faulty.c &&
        cc -fno-builtin -shared -fPIC -o faulty.so faulty.c && signs "$work/faulty.so"
}

check_refused "the host aborts in a module that frees a block of strdup()" 134 'invalid pointer' frees_a_block_of_libc
check "a host without the module's libraries signs" signs "$MODULE"
check "so does one that has them all" signs "$MODULE" libssl.so.3 libsodium.so.23 libprotobuf-c.so.1 libyaml-0.so.2
check "a copy of the one file works" signs "$work/alone/copy.so"
check "a relative path to client.yaml works" signs_with app/client.yaml

{ echo '%YAML 1.1' && echo --- && cat app/client.yaml && echo 'region: !!str east' && echo ...; } >app/tagged.yaml
{ echo '%TAG !e! tag:example.org,2000:' && echo --- && cat app/client.yaml; } >app/directive.yaml
{ cat app/client.yaml && echo 'timeout: [' ; } >app/broken.yaml
{ cat app/client.yaml && echo 'one: 1' && echo 'two: 2'; } >app/unknown.yaml
check "a file with a tag is read" signs_with app/tagged.yaml
check_refused "a tag directive is refused" 1 'directive.yaml:1: has a directive' signs_with app/directive.yaml
check_refused "so is a file that is not YAML" 1 'is not YAML' signs_with app/broken.yaml
check_refused "and one with several mistakes" 1 'one: .*two: ' signs_with app/unknown.yaml

check "the conformance program passes in such a host" env LD_PRELOAD="$heap" "$bin/tools/conform/qh-conform" \
    --token "$partition" --pin-file "$PIN_FILE" --only CKM_ECDSA --only CKM_SHA256 --only CKM_AES_GCM "$MODULE"
finish
