# What the tests of the portable packages share. Sourced by bash, not run. It includes lib.sh.
#
# After make_packages:
#   $rpm       the RPM
#   $client    the unpacked tarball
#   $sysroot   the oldest glibc that they are for
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=tests/ports/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/packaging/cross.sh
. "$top_srcdir/scripts/packaging/cross.sh"
client=$work/client
# Other systems cannot load this build's quickhash.so, so only the nodes and the command of this build get it.
foreign=(env -u LD_PRELOAD)

make_packages() { # client|server PROCESSOR CFLAGS
    local status
    local -A option=([client]=--portable [server]=--server)

    refuse_sanitizers
    [ "$(uname -m)" = x86_64 ] || skip "the portable packages are built on x86_64"
    processor=$2 flags=$3
    QH_PACKAGE_OUTPUT=$work/packages QH_PACKAGE_CFLAGS=$flags "${foreign[@]}" "$top_srcdir/scripts/package" "${option[$1]}" "$2" \
        >"$work/check.out" 2>&1
    status=$?
    [ "$status" -ne 77 ] || skip "$(tail -n 1 "$work/check.out")"
    count_check "$status" "the $1's packages for $2 are built with $flags"
    [ "$status" -eq 0 ] || finish
    portable_configure "$1" "$2" "$flags"
    rpm=$(find "$work/packages" -name "quadhsm-$1-*.$2.rpm")
    mkdir -p "$client"
    run tar -xf "${rpm%/*}/quadhsm-$1"-*-linux-"$2".tar.gz -C "$client" --strip-components=1
}

# Compile a program for the system of the packages, into $work.
compile() { # NAME ARGUMENT...
    # shellcheck disable=SC2046,SC2086 # the compiler and the flags are words
    run $portable_cc -O1 -Wall -Wextra -Werror -D_GNU_SOURCE -I"$top_srcdir" -I"$top_srcdir/src" \
        -isystem "$libraries/usr/include/nss" -isystem "$libraries/usr/include/nspr" -o "$work/$1" "${@:2}" -pthread -ldl
}

compile_signers() {
    compile qh-signers "$top_srcdir"/tests/ports/{signers,loader_linux}.c
}

compile_conform() {
    (cross_make "$flags" tools/conform/qh-conform) || give_up "the conformance program cannot be built"
    cp "$built/tools/conform/qh-conform" "$work"
}

# ---- the files

programs() {
    printf '%s\n' "$client/bin/quadhsm" "$client/lib/libquadhsm.so.0" "$client/lib/pkcs11/libquadhsm-pkcs11.so"
}

# Each line of standard input matches, and there is one.
all_match() { # PATTERN
    local lines

    lines=$(cat) && [ -n "$lines" ] && not grep -vxE -- "$1" <<<"$lines"
}

need_only_glibc() {
    programs | xargs readelf -dW | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p' |
        all_match 'lib(c\.so\.6|dl\.so\.2|pthread\.so\.0)|ld-linux-.*'
}

need_old_glibc() {
    programs | xargs readelf -VW | grep -oE 'Name: GLIBC_[^ ]*' | all_match 'Name: GLIBC_2\.(1?[0-9]|2[0-8])(\.[0-9]+)?'
}

exported() { # FILE
    readelf --dyn-syms -W "$1" | awk '$5 ~ /GLOBAL|WEAK/ && $7 != "UND" { print $8 }' | sort
}

export_like_this_build() {
    diff <(exported "$bin/.libs/libquadhsm-pkcs11.so") <(exported "$client/lib/pkcs11/libquadhsm-pkcs11.so") &&
        diff <(exported "$bin/.libs/libquadhsm.so") <(exported "$client/lib/libquadhsm.so.0")
}

rpm_query() { # OPTION...
    rpm --dbpath "$work/rpmdb" -qp "$@" "$rpm"
}

# These features of rpm are older than version 4.14, which Red Hat 8 has.
rpm_needs_only_glibc() {
    rpm_query --requires |
        all_match '(lib(c|dl|pthread)|ld-linux-[^.]*)\.so\..*|rtld\(GNU_HASH\)|rpmlib\((CompressedFileNames|FileDigests|PayloadFilesHavePrefix)\).*'
}

# The first field is the path, and the fourth is the file's SHA-256.
rpm_has_the_same_programs() {
    diff <(programs | xargs sha256sum | cut -d ' ' -f 1 | sort) \
        <(rpm_query --dump | awk '$1 ~ /^\/usr\/(bin|lib64)\// && $5 == "0100755" { print $4 }' | sort)
}

has_licences() {
    local library

    for library in ssl sodium yaml protobuf-c jansson gfshare; do
        grep -qi copyright "$client/share/licenses/quadhsm-client/lib$library.copyright" &&
            rpm_query --licensefiles | grep "/lib$library.copyright" || return
    done
    grep 'TERMS AND CONDITIONS' "$client/share/licenses/quadhsm-client/Apache-2.0" &&
        rpm_query --provides | grep -E '^bundled\(openssl\) = 3\.5\.[0-9]+$'
}

sbom_lists() { # client|server LIBRARY...
    local library version file=share/quadhsm/sbom/quadhsm-$1.cdx.json

    rpm_query --list | grep -x "/usr/$file" && python3 -m json.tool "$client/$file" >"$work/sbom" || return
    for library in libsodium libyaml protobuf-c jansson libgfshare "${@:2}"; do
        grep "\"purl\": \"pkg:deb/debian/$library@[0-9].*debian-12" "$work/sbom" || return
    done
    version=$(sed -n 's|.*"pkg:deb/debian/openssl@\(3\.5\.[0-9]*\)-.*debian-13.*|\1|p' "$work/sbom" | grep .) &&
        grep -aqF "$version" "$client/bin/quadhsm"
}

# This machine has the same libraries, so its dpkg knows their sources.
private_sources() {
    # shellcheck disable=SC2016 # dpkg-query expands it
    find "$client/lib/quadhsm" -name '*.so.*' -printf '*-gnu/%f\n' | sed 's/\.so\..*/.so.*/' | xargs dpkg-query -S | cut -d : -f 1 |
        xargs dpkg-query -W -f '${source:Package}\n' | sort -u
}

deb_states_format() { # FILE
    dpkg-deb -f "$1" Provides | grep -E "(^|, )quadhsm-format \(= $(format_current)\)(,|\$)"
}

check_server_files() {
    check "the .deb states the newest format that it reads" deb_states_format "${rpm%/*}"/*_"${debian_architecture[$processor]}".deb
    check "so does the RPM" prints "^quadhsm-format = $(format_current)\$" rpm_query --provides
    check "and the tarball" cmp "$client/FORMAT" <(format_current)
    check "which does not install that file" not grep FORMAT "$client/lib/quadhsm/files"
    check "the command, the library and the module need no library except glibc" need_only_glibc
    # shellcheck disable=SC2046 # the names are words
    check "the SBOM lists each library" sbom_lists server raft $(private_sources)
    check "the RPM offers no private library to other packages" prints_no '^lib[^q]' rpm_query --provides
    check "no file names the folder of the build" not grep -rlF "$top_srcdir/" "$client"
}

check_files() {
    check "the programs need no library except glibc" need_only_glibc
    check "they need no glibc after 2.28" need_old_glibc
    check "they are hardened, and export only their own symbols" \
        env top_srcdir="$top_srcdir" top_builddir="$client" "$top_srcdir/tests/checks/built.sh"
    check "they export what this build exports" export_like_this_build
    check "the RPM has the same programs as the tarball" rpm_has_the_same_programs
    check "it requires only glibc" rpm_needs_only_glibc
    check "it states no format, because it has no node" prints_no quadhsm-format rpm_query --provides
    check "both have the licences of the linked libraries" has_licences
    check "both list them in an SBOM" sbom_lists client
    check "the man page has the commands" grep -F 'key generate' "$client/share/man/man1/quadhsm.1"
    check "no file names the folder of the build" not grep -rlF "$top_srcdir/" "$client"
}
