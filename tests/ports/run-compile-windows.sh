#!/bin/bash
# The client for Windows and its test programs compile and link, and warnings are errors. Building the libraries for
# Windows would take minutes. So this uses the headers of this machine's libraries, and stand-ins with their symbols.
#
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
compiler=x86_64-w64-mingw32-gcc-win32
need "$compiler"
unset MAKEFLAGS MAKELEVEL MAKEOVERRIDES
folder=$top_builddir/tests/ports/compile-windows # always the same path, for the sake of ccache
folder_remove() { rm -rf "$folder"; }
folder_remove
at_end folder_remove

borrow_headers() {
    mkdir -p "$folder/include/openssl" &&
        ln -s /usr/include/{sodium,sodium.h,yaml.h,jansson.h,jansson_config.h,protobuf-c} "$folder/include" &&
        ln -s /usr/include/openssl/* "/usr/include/$(gcc -print-multiarch)"/openssl/* "$folder/include/openssl"
}

borrow_symbols() {
    local library

    for library in ssl crypto sodium yaml protobuf-c jansson; do
        nm -D --defined-only "$(gcc -print-file-name="lib$library.so")"
    done | awk '$2 != "A" { sub(/@.*/, ""); if (!seen[$3]++) print ".globl " $3 "\n" $3 ":" }' >"$folder/symbols.s" &&
        "$compiler" -c -o "$folder/symbols.o" "$folder/symbols.s"
}

run borrow_headers
run borrow_symbols
mkdir "$folder/objects"
check "everything builds" make -s -k -j"${QH_JOBS:-$(nproc)}" -C "$folder/objects" -f "$top_srcdir/packaging/windows/Makefile" \
    LIBRARIES="$folder" LIBRARY_LIBS="$folder/symbols.o" CFLAGS='-O0 -Werror -pipe' all tests
finish
