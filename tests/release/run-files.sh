#!/bin/bash
# The files of a release that are no programs: checksums, the source, the chart, the manual, SBOMs, debug symbols and the sources of
# libraries. Then the library's interface beside that of the previous release. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/release/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
# shellcheck source=scripts/packaging/conda.sh
. "$top_srcdir/scripts/packaging/conda.sh"
need abidiff dpkg-deb python3 readelf
conda_environment helm linux-64 kubernetes-helm=4
cd "$work" || exit 1

all_are_listed() {
    diff <(cut -c 67- "$QH_RELEASE/SHA256SUMS") <(find "$QH_RELEASE" -type f ! -name SHA256SUMS -printf '%P\n' | sort)
}

source_has_the_commit() {
    git -C "$top_srcdir" ls-files -z -- ':!.gitignore' | xargs -0 -I{} cmp "$top_srcdir/{}" "source/{}"
}

render() { # CHART
    "$conda/helm/bin/helm" template hsm "$1" --set image=quadhsm,layout=quad | grep -v 'helm.sh/chart'
}

chart_is_the_trees() {
    render "$QH_RELEASE/quadhsm-chart-$number.tgz" >rendered && grep -q StatefulSet rendered &&
        diff rendered <(render "$top_srcdir/packaging/chart")
}

# Prints "DEBIAN SOURCE VERSION" for each library that is a file of its own in the portable node or the image.
shared_libraries() {
    python3 -I - "$QH_RELEASE/sbom" <<'END'
import json, pathlib, sys

def libraries(pattern):
    return {(item["purl"].rsplit("-")[-1], item["name"], item["version"].split(":")[-1])
            for path in pathlib.Path(sys.argv[1]).glob(pattern) for item in json.loads(path.read_text())["components"]}

for library in sorted(libraries("server/*") - libraries("client/*") | libraries("quadhsm-image-*")):
    print(*library)
END
}

sources_are_there() {
    local debian name version

    shared_libraries >libraries && grep ' gnutls28 ' libraries || return
    while read -r debian name version; do
        ls "$QH_RELEASE/sources/debian-$debian/${name}_$version.dsc" || return
    done <libraries
}

build_id() { readelf -n "$1" 2>/dev/null | sed -n 's/.*Build ID: //p' | grep .; }

symbols_fit() { # PROGRAM SYMBOLS
    [ "$(build_id "$1")" = "$(build_id "$2")" ] && readelf -S "$2" 2>/dev/null | grep debug_info && ! readelf -S "$1" | grep debug_info
}

debian_symbols_fit() { # PROGRAM
    local id

    id=$(build_id "$1") && symbols_fit "$1" "debian/usr/lib/debug/.build-id/${id:0:2}/${id:2}.debug"
}

# Types that the headers do not show are the library's own. abidiff exits with 0 only if nothing was removed or changed.
interface_is_kept() {
    local old=$QH_RELEASE_PREVIOUS/library

    abidiff --no-added-syms --fail-no-debug-info --drop-private-types --headers-dir1 "$old/include" --headers-dir2 debian/usr/include \
        --debug-info-dir2 debian/usr/lib/debug "$old/lib/libquadhsm.so.0" debian/usr/lib/*/libquadhsm.so.0
}

check "each file has its checksum" env -C "$QH_RELEASE" sha256sum --check --strict --quiet SHA256SUMS
check "and no file lacks one" all_are_listed
check "the inputs name the compiler" grep -E '^[0-9a-f]{64}  debian-12/gcc-12_[0-9]' "$QH_RELEASE/INPUTS"
run archive_unpack "$QH_RELEASE/quadhsm-$number.tar.xz" source
check "the source tarball has the files of the commit" source_has_the_commit
check "and the version" test "$(source/scripts/version)" = "$number"
check "the chart renders what the tree's does" chart_is_the_trees
run archive_unpack "$QH_RELEASE/quadhsm-manual-$number.tar.gz" manual
check "the manual's links are whole" python3 -B -c 'import pathlib, sys
sys.path.insert(0, sys.argv[1])
import links
sys.exit(links.report(pathlib.Path("manual").resolve()))' "$top_srcdir/scripts/site"
check "each shared library has its source" sources_are_there

for package in "$QH_RELEASE"/{,debug/}debian-12/*.deb; do
    run dpkg-deb -x "$package" debian
done
run archive_unpack "$QH_RELEASE/server/quadhsm-server-$number-linux-x86_64.tar.gz" server
run archive_unpack "$QH_RELEASE/debug/quadhsm-server-$number-linux-x86_64-debug.tar.gz" symbols
check "the symbols of Debian's node are apart" debian_symbols_fit debian/usr/sbin/quadhsmd
check "and so are those of the portable node" symbols_fit server/sbin/quadhsmd symbols/quadhsmd.debug
check "the library keeps the interface of the previous release" interface_is_kept
finish
