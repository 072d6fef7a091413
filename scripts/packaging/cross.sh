# Builds of this tree for other Linux systems and processors. Sourced by bash, not run.
#
#   portable_configure client aarch64 -O2     sets $built, the build folder
#   cross_make -O2 all
#
# A KIND is client or server, and a PROCESSOR is x86_64 or aarch64. OpenSSL is built from Debian 13's source. The other libraries are
# always those of Debian 12, with its security updates, because the archives of later releases need functions that glibc 2.28 lacks.
# shellcheck shell=bash disable=SC2034
# shellcheck source=scripts/packaging/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/packaging/sources.sh
. "$top/scripts/packaging/sources.sh"

declare -A glibc_version=([client]=2.28 [server]=2.34)
declare -A debian_architecture=([x86_64]=amd64 [aarch64]=arm64)
declare -A sysroot_package=([x86_64]=sysroot_linux-64 [aarch64]=sysroot_linux-aarch64)
# The packages whose archives are linked into the programs, and those that only have headers or a licence for them.
bundled_packages=(libsodium-dev libyaml-dev libprotobuf-c-dev libjansson-dev libgfshare-dev)
other_packages=(libnss3-dev libnspr4-dev libgfshare2)
# The shared libraries that the node and the gateway bring with them. The second line is what libmicrohttpd needs.
shared_packages=(libraft2 liblz4-1 libuv1 liburcu8 libhttp-parser2.9 libnghttp2-14 libmicrohttpd12
    libgnutls30 libp11-kit0 libffi8 libidn2-0 libunistring2 libtasn1-6 libnettle8 libhogweed6 libgmp10)
shared_headers=(libraft-dev libuv1-dev liburcu-dev libhttp-parser-dev libnghttp2-dev libmicrohttpd-dev)

# ---- libraries of Debian

debian_download() { # FOLDER ARCHITECTURE PACKAGE...
    local deb

    rm -rf "$1" && mkdir -p "$1/root" && bookworm_download "$@" || return
    for deb in "$1"/*.deb; do
        # shellcheck disable=SC2016 # dpkg-deb expands them
        dpkg-deb -x "$deb" "$1/root" &&
            dpkg-deb -W --showformat '${Package} ${source:Package} ${source:Version}\n' "$deb" >>"$1/versions" || return
    done
    rm -rf "$1/lists" "$1/cache" "$1"/*.deb
}

# Unpack packages, without those that they depend on, and set $libraries to their root. The file $libraries/../versions
# lists them with their sources. They are fetched again after a day, so that a package does not miss a fix.
debian_libraries() { # NAME PROCESSOR PACKAGE...
    local folder=$ports/debian-$1-$2

    libraries=$folder/root
    mkdir -p "$ports" || exit 1
    [[ $(cat "$folder/packages" 2>/dev/null) != "${*:3}" || -n $(find "$folder/packages" -mmin +1440) ]] || return 0
    rm -f "$folder.log"
    logged "$folder.log" "downloading libraries for $2" debian_download "$folder" "${debian_architecture[$2]}" "${@:3}"
    say "${*:3}" >"$folder/packages"
}

# ---- build folders

# Bring the Makefile up to date, and print its hash. make would keep the objects of an older one.
cross_rules() {
    make -C "$built" Makefile >>"$built.log" 2>&1 </dev/null && sha256sum <"$built/Makefile"
}

# Configure $built with $libraries and $openssl, anew if the arguments, the libraries or the Makefile have changed. Only unit tests need Check.
cross_configure() { # PROCESSOR COMPILER ARGUMENT...
    local triplet=$1-linux-gnu wanted
    local -a arguments=(
        --host="$triplet" --build="$(uname -m)-linux-gnu" CC="$2" "${@:3}" CHECK_CFLAGS=' ' CHECK_LIBS=' '
        CPPFLAGS="-isystem $libraries/usr/include -isystem $libraries/usr/include/$triplet -ffile-prefix-map=$top=."
        PKG_CONFIG="env PKG_CONFIG_SYSROOT_DIR=$libraries pkg-config"
        PKG_CONFIG_PATH= PKG_CONFIG_LIBDIR="$libraries/usr/lib/$triplet/pkgconfig:$libraries/usr/lib/pkgconfig"
    )

    wanted=$(say "${arguments[*]} $openssl" && cat "$libraries/../versions")
    : >"$built.log"
    [[ ! -f $built/arguments || $(cat "$built/arguments") != "$(say "$wanted" && cross_rules)" ]] || return 0
    need_configure
    rm -rf "$built" && mkdir -p "$built" || exit 1
    logged "$built.log" "configuring for $1" env -C "$built" "$top/configure" "${arguments[@]}"
    wanted=$(say "$wanted" && cross_rules) || die "updating the Makefile failed: see $built.log"
    say "$wanted" >"$built/arguments"
}

cross_make() { # CFLAGS ARGUMENT...
    logged "$built.log" building make -j"${QH_JOBS:-$(nproc)}" -C "$built" CFLAGS="$1" "${@:2}"
}

# ---- the portable packages

# Set $sysroot to the oldest glibc as Red Hat's compiler built it.
sysroot_make() { # PROCESSOR GLIBC
    conda_environment "sysroot-$2-$1" linux-64 "${sysroot_package[$1]}=$2"
    sysroot=$conda/sysroot-$2-$1/$1-conda-linux-gnu/sysroot
}

sysroots_make() {
    local processor glibc

    for processor in "${!sysroot_package[@]}"; do
        for glibc in "${glibc_version[@]}"; do
            sysroot_make "$processor" "$glibc"
        done
    done
}

# Set $sysroot, $portable_cc to a compiler for it, and $emulator to the words that run its programs here.
portable_tools() { # PROCESSOR GLIBC
    local gcc=$1-linux-gnu-gcc

    sysroot_make "$@"
    # Debian's cross compilers look into the folders of their own glibc in spite of --sysroot.
    portable_cc="$gcc --sysroot=$sysroot -B$sysroot/usr/lib64 -L$sysroot/usr/lib64 -L$sysroot/lib64"
    portable_cc+=" -nostdinc -isystem $("$gcc" -print-file-name=include) -idirafter $sysroot/usr/include"
    emulator=()
    [ "$1" = "$(uname -m)" ] || emulator=("qemu-$1" -L "$sysroot")
}

# Set $openssl to a folder of library_build. The one for the client's older glibc also serves the node.
portable_openssl() { # PROCESSOR
    portable_tools "$1" "${glibc_version[client]}"
    library_build openssl "$1-linux-gnu" "$portable_cc" "$(ls "$sysroot/../../conda-meta")"
    openssl=$library
}

# Set $built to a configured build folder.
portable_configure() { # KIND PROCESSOR CFLAGS
    local folder
    local -a packages=("${bundled_packages[@]}" "${other_packages[@]}") options=(--disable-node)

    if [ "$1" = server ]; then
        packages+=("${shared_packages[@]}" "${shared_headers[@]}")
        # pkg-config would want the headers of GnuTLS.
        options=(MICROHTTPD_CFLAGS=' ' MICROHTTPD_LIBS=-lmicrohttpd)
    fi
    portable_openssl "$2"
    portable_tools "$2" "${glibc_version[$1]}"
    debian_libraries "$1" "$2" "${packages[@]}"
    cp -a "$openssl/usr" "$libraries" || exit 1
    folder=$libraries/usr/lib/$2-linux-gnu
    # Without its link to a shared library, the linker takes a package's archive.
    find "$folder" -name '*.so' \( -xtype l -o -name libgfshare.so \) -delete
    built=$ports/$1-$2${3// /}
    cross_configure "$2" "$portable_cc" "${options[@]}" --enable-private-openssl --prefix=/usr --libdir=/usr/lib64 \
        CFLAGS="${3/-Werror/}" LDFLAGS="-L$folder -Wl,-rpath-link,$folder:$sysroot/lib64 -Wl,--no-undefined" LIBS='-lpthread -ldl'
}
