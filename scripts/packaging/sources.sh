# Static libraries from Debian 13's source packages, with Debian's patches. Sourced by bash after lib.sh, not run.
#
#   library_build openssl aarch64-linux-gnu "$portable_cc"     sets $library
#
# $library has usr/include/ and usr/lib/, Debian's file "copyright", and "SOURCE VERSION" in the file "version". A library is built
# again only if its source package, its function build_SOURCE or the compiler has changed. QH_JOBS limits the number of compilers.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=scripts/testing/cache.sh
. "$top/scripts/testing/cache.sh"

windows_sources=(jansson libsodium libyaml openssl protobuf-c) # The portable packages need only OpenSSL.

# Print the .dsc file of a source package. It is fetched again after a day, so that a package does not miss a fix.
source_find() { # SOURCE
    local folder=$ports/sources/$1

    [ -z "${QH_DEBIAN_FOLDER-}" ] || ! find "$QH_DEBIAN_FOLDER/" -maxdepth 1 -name "$1_*.dsc" | sort -V | tail -n 1 | grep . || return 0
    if [ -z "$(find "$folder/complete" -mmin -1440 2>/dev/null)" ]; then
        rm -rf "$folder" "$folder.log" && mkdir -p "$folder" || return
        logged "$folder.log" "downloading the source of $1" trixie_download_sources "$folder" "$1"
        rm -rf "$folder"/{lists,cache} && touch "$folder/complete" || return
    fi
    find "$folder" -name '*.dsc' | grep .
}

# build_SOURCE runs in the patched source, with $host and $root. Its compiler is ./cc, because OpenSSL stores the compiler's
# command in the library, and that command may have paths of this machine.
library_make() ( # SOURCE DSC HOST COMPILER ROOT
    host=$3 root=$5 jobs=${QH_JOBS:-$(nproc)}
    unset CC CFLAGS CPPFLAGS LDFLAGS CROSS_COMPILE
    umask 022
    mkdir -p "$root"/usr/{include,lib} && dpkg-source --no-copy -x "$2" "$root.source" && cd "$root.source" &&
        printf '#!/bin/sh\nexec %s "$@"\n' "$4" >cc && chmod +x cc &&
        SOURCE_DATE_EPOCH=$(dpkg-parsechangelog -S Timestamp) && version=$(dpkg-parsechangelog -S Version) &&
        export SOURCE_DATE_EPOCH && "build_$1" "${version%-*}" &&
        say "$1 $version" >"$root/version" && cp debian/copyright "$root" && rm -rf "$root.source"
)

library_make_logged() { # SOURCE DSC HOST COMPILER ROOT
    say "building $(basename "$2" .dsc) for $3 ..."
    rm -f "$ports/$1-$3.log"
    logged "$ports/$1-$3.log" "building $1" library_make "$@"
}

library_build() { # SOURCE HOST COMPILER [RECIPE]: the recipe is what else the result depends on
    local dsc recipe

    mkdir -p "$ports" && dsc=$(source_find "$1") || exit 1
    recipe=$(cat "$dsc" && declare -f library_make "build_$1" && "${3%% *}" --version && say "${3//"$top"/} ${4-}") &&
        library=$(cache_folder libraries "$top" "$1-$2" "$recipe" library_make_logged "$1" "$dsc" "$2" "$3") || exit 1
}

# This OpenSSL reads no configuration and loads no module. The faster code for P-384 needs a little-endian processor that tolerates
# misaligned accesses, and a compiler with __uint128_t (OpenSSL's INSTALL.md). All three hosts have that.
build_openssl() {
    local -a options without=(
        shared module dso engine autoload-config apps docs tests makedepend ui-console async thread-pool dgram
        comp cmp cms ct ocsp ts rfc3779 srp srtp psk nextprotoneg ssl-trace tls1 tls1_1
        bf cast idea md4 mdc2 ocb seed siv whirlpool
    )

    if [[ $host == *-mingw32 ]]; then
        # Only administrators can write to this folder. The legacy provider is built in.
        options=(mingw64 --openssldir='C:/Program Files/Quadhsm/ssl' RC="$host-windres" -O1)
        without+=(atexit pinshared sock http winstore ec2m dh aria camellia sm2 sm3 sm4)
    else
        options=("debian-${debian_architecture[${host%%-*}]}" --openssldir=/usr/lib/ssl -O2 -D_FORTIFY_SOURCE=2 -fstack-clash-protection)
        without+=(legacy)
    fi
    perl Configure "${options[@]}" "${without[@]/#/no-}" enable-ec_nistp_64_gcc_128 --prefix=/usr --libdir=lib \
        CC=./cc AR="$host-ar" RANLIB="$host-ranlib" -fstack-protector-strong -ffunction-sections &&
        make -j"$jobs" build_libs && make install_dev DESTDIR="$root"
}
