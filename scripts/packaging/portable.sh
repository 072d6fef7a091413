#!/bin/bash
# Build the client for Linux with glibc 2.28 or newer, as a tarball and an RPM. scripts/package calls this and describes
# it. QH_PACKAGE_CFLAGS replaces the flags -O2.
set -u
# shellcheck source=scripts/packaging/cross.sh
. "$(dirname "$0")/cross.sh"
umask 022
name=quadhsm-client
flags=${QH_PACKAGE_CFLAGS:--O2}

# Prints "LIBRARY VERSION" for each library that is linked in, with Debian's version.
bundled_versions() {
    grep -wFf <(printf '%s\n' "${bundled_packages[@]}") "$libraries/../versions" |
        sed 's/-dev\t/ /; s/^libssl /openssl /; s/^lib\(jansson\|protobuf-c\) /\1 /'
}

stage_documents() {
    local package documents=$stage/usr/share/doc/$name licences=$stage/usr/share/licenses/$name

    mkdir -p "$documents" "$licences" && install -m 644 conf/client.yaml doc/examples/sign.c "$documents" || return
    for package in "${bundled_packages[@]}"; do
        install -m 644 "$libraries/usr/share/doc/$package/copyright" "$licences/${package%-dev}.copyright" || return
    done
    install -m 644 /usr/share/common-licenses/Apache-2.0 "$licences" &&
        { say "These libraries of Debian 12 are linked into the programs:" && bundled_versions; } >"$licences/LIBRARIES"
}

# Install into $stage what the RPM has.
stage_files() { # PROCESSOR
    rm -f "$stage"/usr/lib64/{,pkcs11/}*.la "$stage/usr/share/man/man8/quadhsmd.8" &&
        rmdir "$stage/usr/share/man/man8" &&
        "$1-linux-gnu-strip" --strip-unneeded "$stage/usr/bin/quadhsm" "$stage"/usr/lib64/{libquadhsm.so.*.*,pkcs11/*.so} &&
        stage_documents &&
        find "$stage" -exec touch -h -d "@$epoch" {} +
}

# Scanners for vulnerabilities find linked libraries by the names bundled(LIBRARY).
make_rpm() { # PROCESSOR
    bundled_versions | sed -E 's/(.*) ([^-]*)-.*/Provides: bundled(\1) = \2/' >"$stage.provides" &&
        SOURCE_DATE_EPOCH=$epoch rpmbuild -bb --target "$1-linux" packaging/rpm/$name.spec \
            --define "qh_version $version" --define "qh_stage $stage" --define "_topdir $built/rpm" \
            --define "_dbpath $built/rpm/db" --define "_tmppath $built/rpm/tmp" --define "_rpmdir $output" \
            --define '_rpmfilename %{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm' --define '_buildhost quadhsm' \
            --define 'use_source_date_epoch_as_buildtime 1'
}

# The tarball works wherever it is unpacked. It has no file for p11-kit, because that file needs an absolute path.
make_tarball() { # PROCESSOR
    local folder=$name-$version-linux-$1

    # shellcheck disable=SC2016 # pkg-config expands them
    mv "$stage/usr/lib64" "$stage/usr/lib" && rm -r "$stage/usr/share/p11-kit" && mv "$stage/usr" "$stage/$folder" &&
        sed -i 's|^prefix=.*|prefix=${pcfiledir}/../..|; s|=/usr/lib64|=${prefix}/lib|; s|=/usr/include|=${prefix}/include|' \
            "$stage/$folder/lib/pkgconfig/quadhsm.pc" &&
        tar -czf "$output/$folder.tar.gz" -C "$stage" --sort=name --mtime="@$epoch" --owner=root:0 --group=root:0 "$folder"
}

build() { # PROCESSOR
    say "building the client for $1, version $version ..."
    portable_configure "$1" "$flags"
    stage=$built/stage
    rm -rf "$stage" "$built/rpm" "$output/$name"-*[.-]"$1".{rpm,tar.gz}
    cross_make "$flags" install DESTDIR="$stage" QUADHSM_FOR_BUILD="${emulator[*]} ./quadhsm"
    logged "$built.log" "collecting the files" stage_files "$1"
    logged "$built.log" "making the RPM" make_rpm "$1"
    logged "$built.log" "making the tarball" make_tarball "$1"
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
mkdir -p "$output" || exit 1
for processor in "$@"; do
    build "$processor"
done
say "the packages are in ${output#"$top"/}:"
(cd "$output" && ls -- "$name"-*)
