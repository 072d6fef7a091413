#!/bin/bash
# Build the packages for Linux systems other than Debian. scripts/package calls this and describes it.
#
#   portable.sh client|server [PROCESSOR]...
#
# For tests, QH_PACKAGE_CFLAGS replaces the flags -O2, and QH_PACKAGE_VERSION the version of the packages.
set -u
# shellcheck source=scripts/packaging/cross.sh
. "$(dirname "$0")/cross.sh"
# shellcheck source=scripts/packaging/server.sh
. "$top/scripts/packaging/server.sh"
umask 022
kind=$1
shift
name=quadhsm-$kind
flags=${QH_PACKAGE_CFLAGS:--O2}${QH_PACKAGE_DEBUG:+ -g}
contained=("${bundled_packages[@]}")
if [ "$kind" = server ]; then
    contained+=("${shared_packages[@]}")
    output+=/server # Its .deb conflicts with the native ones, so one *.deb must not match both.
fi

# Prints "LIBRARY VERSION" for each library in the package that is Debian 12's, as Debian names its source.
bookworm_versions() {
    grep -f <(printf '^%s \n' "${contained[@]}") "$libraries/../versions" | cut -d ' ' -f 2,3 | sort -u
}

bundled_versions() {
    bookworm_versions | sort - "$openssl/version"
}

stage_documents() {
    local package documents=$stage/usr/share/doc/$name licences=$stage/usr/share/licenses/$name sbom=$stage/usr/share/quadhsm/sbom

    mkdir -p "$documents" "$licences" "$sbom" && install -m 644 conf/client.yaml doc/examples/sign.c "$documents" || return
    for package in "${contained[@]}"; do
        install -m 644 "$libraries/usr/share/doc/$package/copyright" "$licences/${package%-dev}.copyright" || return
    done
    install -m 644 "$openssl/copyright" "$licences/libssl.copyright" && install -m 644 /usr/share/common-licenses/Apache-2.0 "$licences" &&
        say "The package contains OpenSSL, built from Debian 13's source, and other libraries of Debian 12." >"$licences/LIBRARIES" &&
        say "Their sources are at https://snapshot.debian.org/" >>"$licences/LIBRARIES" &&
        bundled_versions >>"$licences/LIBRARIES" &&
        { bookworm_versions | sbom_from_debian debian 12 && sbom_from_debian debian 13 <"$openssl/version"; } |
        sbom_write application "$name" "$version" "$epoch" >"$sbom/$name.cdx.json"
}

client_stage() {
    rm -r "$stage/usr/share/man/man8"
}

# Install into $stage what the RPM has.
stage_files() {
    local -a programs

    rm -f "$stage"/usr/lib64/{,pkcs11/}*.la &&
        stage_documents &&
        "${kind}_stage" &&
        programs=("$stage"/usr/*bin/* "$stage"/usr/lib64/{libquadhsm.so.*.*,pkcs11/*.so}) &&
        symbols_keep "$name-$version-linux-$processor" "$processor-linux-gnu-objcopy" "${programs[@]}" &&
        "$processor-linux-gnu-strip" --strip-unneeded "${programs[@]}" &&
        find "$stage" -exec touch -h -d "@$epoch" {} +
}

# Scanners for vulnerabilities find linked libraries by the names bundled(LIBRARY).
make_rpm() {
    bundled_versions | sed -E 's/(.*) ([0-9]+:)?([^-+]*).*/Provides: bundled(\1) = \3/' >"$stage.provides" &&
        { [ "$kind" = client ] || say "Provides: quadhsm-format = $format" >>"$stage.provides"; } &&
        SOURCE_DATE_EPOCH=$epoch rpmbuild -bb --target "$processor-linux" "packaging/rpm/$name.spec" \
            --define "qh_version $version" --define "qh_stage $stage" --define "_topdir $built/rpm" \
            --define "_dbpath $built/rpm/db" --define "_tmppath $built/rpm/tmp" --define "_rpmdir $output" \
            --define '_rpmfilename %{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm' --define '_buildhost quadhsm' \
            --define 'use_source_date_epoch_as_buildtime 1' --define "qh_glibc ${glibc_version[$kind]}"
}

# The tarball works wherever it is unpacked. It has no file for p11-kit, because that file needs an absolute path.
make_tarball() {
    local folder=$name-$version-linux-$processor

    # shellcheck disable=SC2016 # pkg-config expands them
    mkdir -p "$stage/usr/lib" && mv "$stage"/usr/lib64/* "$stage/usr/lib" && rm -r "$stage"/usr/{lib64,share/p11-kit} &&
        mv "$stage/usr" "$stage/$folder" &&
        sed -i 's|^prefix=.*|prefix=${pcfiledir}/../..|; s|=/usr/lib64|=${prefix}/lib|; s|=/usr/include|=${prefix}/include|' \
            "$stage/$folder/lib/pkgconfig/quadhsm.pc" || return
    [ "$kind" = client ] || server_add_installer "$stage/$folder" || return
    tar -czf "$output/$folder.tar.gz" -C "$stage" --sort=name --mtime="@$epoch" --owner=root:0 --group=root:0 "$folder"
}

build() {
    say "building the $kind for $processor, version $version ..."
    portable_configure "$kind" "$processor" "$flags"
    stage=$built/stage
    rm -rf "$stage" "$built/rpm" "$output/$name"-*[.-]"$processor".{rpm,tar.gz} "$output/$name"_*_"${debian_architecture[$processor]}".deb
    cross_make "$flags" install DESTDIR="$stage" QUADHSM_FOR_BUILD="${emulator[*]} ./quadhsm"
    [ "$kind" = client ] || server_link
    logged "$built.log" "collecting the files" stage_files
    logged "$built.log" "making the RPM" make_rpm
    [ "$kind" = client ] || logged "$built.log" "making the .deb" server_make_deb
    logged "$built.log" "making the tarball" make_tarball
}

[ $# -gt 0 ] || set -- x86_64 aarch64
[ "$(uname -m)" = x86_64 ] || die "the portable packages of both processors are built on x86_64: run this there"
packages=("${client_packages[@]}" "${portable_packages[@]}")
for processor in "$@"; do
    case $processor in
    x86_64) ;;
    aarch64) packages+=("${arm64_packages[@]}" "${emulator_packages[@]}") ;;
    *) die "there is no package for the processor \"$processor\": write x86_64 or aarch64" ;;
    esac
done
packages_install "${packages[@]}"
find_version
version=${QH_PACKAGE_VERSION:-$version}
format=$(scripts/packaging/format.sh) && mkdir -p "$output" || exit 1
for processor in "$@"; do
    build
done
say "the packages are in ${output#"$top"/}:"
(cd "$output" && ls -- "$name"[-_]*)
