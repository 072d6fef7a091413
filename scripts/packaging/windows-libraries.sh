#!/bin/bash
# Build the static libraries that the client for Windows links, in build/ports/windows/libraries/.
#
# The sources are the upstream archives in Debian's source packages, without Debian's patches. A library is
# built again only if its archive or its function below has changed. All together take four processor minutes.
# The archives are fetched again if they are older than a day. QH_JOBS limits the number of compilers.
set -u
# shellcheck source=scripts/packaging/lib.sh
. "$(dirname "$0")/lib.sh"
unset CC CFLAGS CPPFLAGS LDFLAGS

host=x86_64-w64-mingw32
compiler=$host-gcc-win32
flags=(-O1 -fstack-protector-strong -ffunction-sections)
prefix=$ports/windows/libraries
archives=$prefix/archives
libraries=(libyaml protobuf-c jansson openssl libsodium)

# This has an APT configuration of its own, so the system's sources stay as they are.
download() {
    local keys=/usr/share/keyrings/debian-archive-keyring.gpg state=$prefix/apt
    local -a options=(
        -qq -o Acquire::Retries=3 -o Acquire::Languages=none -o APT::Sandbox::User=root
        -o Dir::Etc::SourceList="$state/sources.list" -o Dir::Etc::SourceParts=/dev/null
        -o Dir::State::Lists="$state/lists" -o Dir::State::Status=/dev/null -o Dir::Cache="$state/cache"
    )

    rm -rf "$archives"
    mkdir -p "$state/lists/partial" "$state/cache/archives/partial" "$archives" || return
    # shellcheck disable=SC2016 # apt-get expands it
    apt-get indextargets --format "deb-src [signed-by=$keys]"' $(REPO_URI) $(RELEASE) main' \
        'Created-By: Packages' 'Component: main' 'Origin: Debian' | sort -u >"$state/sources.list"
    [ -s "$state/sources.list" ] || die "APT knows no archive of Debian: run apt-get update on a Debian system"
    apt-get "${options[@]}" update &&
        (cd "$archives" && apt-get "${options[@]}" source --only-source --tar-only "${libraries[@]}") &&
        touch "$archives/complete"
}

# The small libraries need none of their build systems.
compile() { # NAME ARGUMENT...
    "$compiler" "${flags[@]}" -c "${@:2}" && rm -f "$prefix/lib/lib$1.a" &&
        "$host-ar" rcs "$prefix/lib/lib$1.a" ./*.o
}

build_libyaml() { # VERSION
    local major minor patch

    IFS=. read -r major minor patch <<<"$1"
    compile yaml -Iinclude -DYAML_DECLARE_STATIC -DYAML_VERSION_STRING="\"$1\"" \
        -DYAML_VERSION_MAJOR="$major" -DYAML_VERSION_MINOR="$minor" -DYAML_VERSION_PATCH="$patch" src/*.c &&
        cp include/yaml.h "$prefix/include/"
}

build_protobuf-c() {
    compile protobuf-c protobuf-c/protobuf-c.c && cp --parents protobuf-c/protobuf-c.h "$prefix/include/"
}

build_jansson() {
    sed -e 's/@json_inline@/inline/' -e 's/@json_have_[a-z_]*@/1/' src/jansson_config.h.in >src/jansson_config.h &&
        : >src/jansson_private_config.h &&
        compile jansson -Isrc -DHAVE_STDINT_H -DHAVE_UNISTD_H -DHAVE_ATOMIC_BUILTINS -DUSE_WINDOWS_CRYPTOAPI \
            -D__USE_MINGW_ANSI_STDIO src/*.c &&
        cp src/jansson.h src/jansson_config.h "$prefix/include/"
}

build_libsodium() {
    { [ -x configure ] || autoreconf -fi; } &&
        env "${quick_shell[@]}" ./configure --host="$host" --prefix="$prefix" --disable-shared \
            --disable-dependency-tracking CC="$compiler" CFLAGS="${flags[*]}" &&
        env "${quick_shell[@]}" make -C src -j"$jobs" install
}

# OpenSSL reads no configuration and loads no module. Its folder is still one that only administrators can write.
build_openssl() {
    local -a without=(
        shared module dso engine autoload-config atexit pinshared tests makedepend ui-console async sock dgram
        comp cmp cms ct ocsp ts rfc3779 srp srtp psk nextprotoneg dtls tls1 tls1_1 ec2m dh
        aria bf camellia cast idea md4 mdc2 ocb seed siv sm2 sm3 sm4 whirlpool
    )

    perl Configure mingw64 "${without[@]/#/no-}" --prefix="$prefix" --libdir=lib \
        --openssldir='C:/Program Files/Quadhsm/ssl' CC="$compiler" AR="$host-ar" RANLIB="$host-ranlib" \
        RC="$host-windres" "${flags[@]}" &&
        make -j"$jobs" build_libs &&
        cp libssl.a libcrypto.a "$prefix/lib/" && (cd include && cp --parents openssl/*.h "$prefix/include/")
}

build() { # LIBRARY
    local archive version stamp source=$prefix/source log=$prefix/$1.log

    archive=$(find "$archives" -name "$1_*.orig.tar.*" ! -name '*.asc')
    version=${archive##*_} version=${version%.orig.*}
    stamp="$1 $version $({ declare -f "build_$1" && say "${flags[*]}"; } | cksum)"
    [ "$stamp" != "$(cat "$prefix/$1.stamp" 2>/dev/null)" ] || return 0
    say "building $1 $version for Windows ..."
    rm -rf "$source" "$prefix/$1.stamp"
    mkdir "$source" && tar -x -f "$archive" -C "$source" --strip-components=1 --no-same-owner || return
    if ! (cd "$source" && "build_$1" "$version") >"$log" 2>&1 </dev/null; then
        tail -n 20 "$log" >&2
        die "building $1 failed: see $log"
    fi
    find "$source" -maxdepth 1 -regex '.*/\(LICENSE.*\|License\)' -exec cat {} + >"$prefix/licenses/$1.txt" &&
        rm -rf "$source" "$ports"/windows/objects/*.{dll,exe} && say "$stamp" >"$prefix/$1.stamp"
}

jobs=${QH_JOBS:-$(nproc)}
mkdir -p "$prefix"/{include,lib,licenses} || exit 1
[ -n "$(find "$archives/complete" -mtime -1 2>/dev/null)" ] || download ||
    die "cannot download the sources of ${libraries[*]}: see above, and run this again"
for library in "${libraries[@]}"; do
    build "$library" || die "cannot build $library in $prefix"
done
