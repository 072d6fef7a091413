#!/bin/bash
# Build the static libraries that the client for Windows links, in build/ports/windows/libraries/.
#
# They come from Debian 13's source packages, with Debian's patches. sources.sh fetches and caches them, and has the recipe of OpenSSL.
# shellcheck disable=SC2317 # library_build calls the functions
set -u
# shellcheck source=scripts/packaging/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=scripts/packaging/sources.sh
. "$top/scripts/packaging/sources.sh"

flags=(-O1 -fstack-protector-strong -ffunction-sections)
prefix=$ports/windows/libraries

# The small libraries need none of their build systems.
compile() { # NAME ARGUMENT...
    ./cc "${flags[@]}" -c "${@:2}" && "$host-ar" rcsD "$root/usr/lib/lib$1.a" ./*.o
}

build_libyaml() { # VERSION
    local major minor patch

    IFS=. read -r major minor patch <<<"$1"
    compile yaml -Iinclude -DYAML_DECLARE_STATIC -DYAML_VERSION_STRING="\"$1\"" \
        -DYAML_VERSION_MAJOR="$major" -DYAML_VERSION_MINOR="$minor" -DYAML_VERSION_PATCH="$patch" src/*.c &&
        cp include/yaml.h "$root/usr/include/"
}

build_protobuf-c() {
    compile protobuf-c protobuf-c/protobuf-c.c && cp --parents protobuf-c/protobuf-c.h "$root/usr/include/"
}

build_jansson() {
    sed -e 's/@json_inline@/inline/' -e 's/@json_have_[a-z_]*@/1/' src/jansson_config.h.in >src/jansson_config.h &&
        : >src/jansson_private_config.h &&
        compile jansson -Isrc -DHAVE_STDINT_H -DHAVE_UNISTD_H -DHAVE_ATOMIC_BUILTINS -DUSE_WINDOWS_CRYPTOAPI \
            -D__USE_MINGW_ANSI_STDIO src/*.c &&
        cp src/jansson.h src/jansson_config.h "$root/usr/include/"
}

build_libsodium() {
    autoreconf -fi && ./configure --host="$host" --prefix=/usr --disable-shared --disable-dependency-tracking \
        CC="$PWD/cc" CFLAGS="${flags[*]}" && make -C src -j"$jobs" install DESTDIR="$root"
}

# make does not notice other libraries, so the programs are removed.
collect() { # FOLDER...
    local folder source

    rm -rf "$prefix" "$ports"/windows/objects/*.{dll,exe} && mkdir -p "$prefix/licenses" || return
    for folder in "$@"; do
        read -r source _ <"$folder/version" && cat "$folder/version" >>"$prefix/versions" &&
            cp -r "$folder"/usr/{include,lib} "$prefix" && cp "$folder/copyright" "$prefix/licenses/$source.txt" || return
    done
    say "$*" >"$prefix/folders"
}

# shellcheck disable=SC2016 # dpkg-query expands it
runtime=$(dpkg-query -W -f '${Version}' mingw-w64-common) || exit 1
folders=()
for source in "${windows_sources[@]}"; do
    recipe=$runtime
    [ "$source" = openssl ] || recipe+=" ${flags[*]} $(declare -f compile)"
    library_build "$source" x86_64-w64-mingw32 x86_64-w64-mingw32-gcc-win32 "$recipe"
    folders+=("$library")
done
[ "$(cat "$prefix/folders" 2>/dev/null)" = "${folders[*]}" ] || collect "${folders[@]}" || die "cannot copy the libraries to $prefix"
