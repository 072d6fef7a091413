#!/bin/bash
# Cross-build targets of packaging/windows/Makefile in build/ports/windows/objects/, after the libraries that they need.
#
#   scripts/packaging/windows-build.sh all tests
set -u
# shellcheck source=scripts/packaging/lib.sh
. "$(dirname "$0")/lib.sh"
folder=$ports/windows

mkdir -p "$folder/objects" || exit 1
exec 9>"$folder/.lock" && flock 9
# make does not notice changed flags or lists of files.
rules=$(find configure.ac packaging/windows src -name configure.ac -o -name 'Makefile' -o -name 'Makefile.inc' -o -name '*.mk' |
    sort | xargs sha256sum)
if [ "$rules" != "$(cat "$folder/rules" 2>/dev/null)" ]; then
    rm -rf "$folder/objects" && mkdir "$folder/objects" && say "$rules" >"$folder/rules" || exit 1
fi
scripts/packaging/windows-libraries.sh || exit
rm -f "$folder/build.log"
logged "$folder/build.log" "building for Windows" \
    make -C "$folder/objects" -f "$top/packaging/windows/Makefile" -j"${QH_JOBS:-$(nproc)}" "$@"
