#!/bin/bash
# The daemon, the command and the module compile and link for ARM64, without optimisation and without a warning. Nothing
# runs. The compiler knows no AVX-512, so this is also the build without the flags for it.
#
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
# shellcheck source=scripts/packaging/cross.sh
. "$top_srcdir/scripts/packaging/cross.sh"
need aarch64-linux-gnu-gcc
unset LD_PRELOAD
built=$ports/node-aarch64

# The libraries that these libraries need are not there, and the linker need not see them.
build() (
    debian_libraries node aarch64 "${bundled_packages[@]}" "${other_packages[@]}" \
        libraft-dev libraft2 libuv1-dev libuv1 liburcu-dev liburcu8 libmicrohttpd-dev libmicrohttpd12 \
        libhttp-parser-dev libhttp-parser2.9 libnghttp2-dev libnghttp2-14
    cross_configure aarch64 aarch64-linux-gnu-gcc CFLAGS=-O0 MICROHTTPD_CFLAGS=' ' MICROHTTPD_LIBS=-lmicrohttpd \
        NGHTTP2_CFLAGS=' ' NGHTTP2_LIBS=-lnghttp2 LDFLAGS="-L$libraries/usr/lib/aarch64-linux-gnu -Wl,--allow-shlib-undefined"
    cross_make '-O0 -Werror' quadhsmd quadhsm libquadhsm-pkcs11.la
)

# Packed, the fields of libraft have other places.
refuses_another_layout() {
    mkdir -p "$work/include" &&
        printf '#pragma pack(push, 1)\n#include_next <raft.h>\n#pragma pack(pop)\n' >"$work/include/raft.h" &&
        fails_with 1 'is not where libraft 0.15.0 has it' aarch64-linux-gnu-gcc -fsyntax-only -D_GNU_SOURCE \
            -I"$work/include" -I"$ports/debian-node-aarch64/root/usr/include" -I"$built" -I. -Isrc raft-glue/version.c
}

check "the daemon, the command and the module are built" build
[ "$failed" -eq 0 ] || finish
check "the daemon is a program for ARM64" prints 'Machine: *AArch64' readelf -h "$built/quadhsmd"
check "it was built without the code for AVX-512" grep "^RSA8_TRUE='#'" "$built/config.log"
check "the build refuses another layout of libraft's structures" refuses_another_layout
finish
