#!/bin/bash
# Build the zip file with the client for Windows. scripts/package calls this and describes it.
set -u
# shellcheck source=scripts/packaging/lib.sh
. "$(dirname "$0")/lib.sh"
umask 022
objects=$ports/windows/objects
libraries=$ports/windows/libraries

# The makefile's variable PACKAGE names the files, each as FOLDER:FILE.
copy_files() { # FOLDER
    local entry

    for entry in $(make -s --no-print-directory -C "$objects" -f "$top/packaging/windows/Makefile" list); do
        mkdir -p "$1/${entry%%:*}" && (cd "$objects" && cp "${entry#*:}" "$1/${entry%%:*}/") || return
    done
    cp -r "$libraries/licenses" "$1" && cp /usr/share/common-licenses/Apache-2.0 "$1/licenses/Apache-2.0.txt" &&
        cp /usr/share/doc/mingw-w64-common/copyright "$1/licenses/mingw-w64.txt" &&
        { say "quadhsm $version" && cat "$libraries/versions"; } | sed 's/$/\r/' >"$1/VERSIONS.txt" &&
        { sbom_from_debian debian 13 <"$libraries/versions" && sbom_installed mingw-w64-common; } |
        sbom_write application quadhsm-client "$version" "$epoch" >"$1/quadhsm-client.cdx.json" &&
        symbols_keep "$name" x86_64-w64-mingw32-objcopy "$1"/*.{dll,exe} &&
        SOURCE_DATE_EPOCH=$epoch x86_64-w64-mingw32-strip "$1"/*.{dll,exe}
}

[ $# -eq 0 ] || die "usage: scripts/package --windows"
packages_install "${client_packages[@]}" "${windows_packages[@]}"
find_version
say "building the client for Windows, version $version ..."
scripts/packaging/windows-build.sh all ${QH_PACKAGE_DEBUG:+'CFLAGS=-O2 -g'} || exit

name=quadhsm-client-$version-windows-x86_64
stage=$ports/windows/stage
rm -rf "$stage" "$output"/quadhsm-client-*-windows-x86_64.zip
mkdir -p "$stage" "$output" || exit 1
copy_files "$stage" || die "cannot copy the files to $stage"
find "$stage" -exec touch -d "@$epoch" {} +
(cd "$stage" && find . -type f | sort | TZ=UTC zip -q -X -@ "$output/$name.zip") || die "cannot write $output/$name.zip"
rm -rf "$stage"
say "the package is in ${output#"$top"/}:"
say "$name.zip"
