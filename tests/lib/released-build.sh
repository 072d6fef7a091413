#!/bin/bash
# A released build, for tests of upgrades: makes the programs of a release from git and prints their
# folder, which is laid out as a build directory is. They are made once, and again after a change of this script,
# the compiler or a library. With QH_CACHE, other checkouts get a copy from there.
#
#   released-build.sh [f3f6a33]   quadhsmd, quadhsm, .libs/*.so, tests/integration/qh-client and qh-keys
#   released-build.sh 4bab16c     quadhsmd and quadhsm
#   released-build.sh f284199a    quadhsmd, quadhsm, quadhsm-gateway and .libs/libquadhsm-pkcs11.so
#   released-build.sh ccef57a9    the same
#   released-build.sh 3531b0ce    the same
#   released-build.sh 3531b0ce-optimised
#                                 also quadhsmd-without-ifma, with -O2 and this build's hardening, as a reference for benchmarks
#
# Exit status 77 if this tree cannot make them, for example because it has no history; 1 if the
# build failed. Either way the last line says why.
#
# The compiler is called directly, because autoreconf, configure and libtool would take longer than it
# does. The layout of these commits cannot change any more.
set -u
# Under libfaketime, a tool fails now and then if a killed process with its id has left a semaphore behind.
unset LD_PRELOAD
# The whole result is cached, so ccache would only preprocess each file twice.
export CCACHE_DISABLE=1
name=${1:-f3f6a33}
commit=${name%-optimised}
source=$(cd "${top_srcdir:-$(dirname "$0")/../..}" && pwd)
build=$(cd "${top_builddir:-.}" && pwd)
released=$build/released/$name
packages='libuv libsodium openssl libprotobuf-c libcyaml yaml-0.1 liburcu-memb liburcu-cds jansson raft nss'
case $name in
f3f6a33) paths=(src raft-glue proto tests/integration/client.c tests/integration/keys.c) ;;
4bab16c)
    paths=(src/{base,cli,client,config,crypto,hsm,node,store,wire} raft-glue proto)
    packages+=' libgfshare libmicrohttpd'
    ;;
f284199a | ccef57a9 | 3531b0ce | 3531b0ce-optimised)
    paths=(src/{base,cli,client,config,crypto,gateway,health,hsm,node,pkcs11,store,wire} raft-glue proto)
    packages+=' libgfshare libmicrohttpd libnghttp2'
    ;;
*) echo "$name is no release" && exit 1 ;;
esac

skip() {
    printf 'the released build %s cannot be made here: %s\n' "$commit" "$1"
    exit 77
}

prepare_sources() {
    mkdir -p proto raft-glue .libs tests/integration
    (cd proto && protoc-c --c_out=. ./*.proto) || return
    # The check of libraft's build is this machine's, the version is that of the release.
    grep RAFT_BUILD_ID "$build/config.h" >config.h || return
    printf '#define %s\n' 'PACKAGE_VERSION "0.1.0"' 'PRIVATE_OPENSSL 0' 'LEGACY_PROVIDER 1' >>config.h
    echo "#define VERSION_TEXT \"0.1.0+$commit\"" >src/base/version_text.h
    # These are only for Windows.
    rm -rf src/base/os/windows src/cli/login/kept_none.c src/cli/table/groups_client.c
    # make writes the completion scripts into a source file, and no test asks a release for them.
    [ ! -e src/cli/table/shells.h ] || printf 'const char shells_%s[] = "";\n' bash zsh fish >src/cli/table/shell_scripts.c
    [ ! -e src/node/descriptors.awk ] || awk -f src/node/descriptors.awk proto/quadhsm.pb-c.h >src/node/descriptors.c || return
    [ ! -e src/cli/deploy/scripts.awk ] ||
        awk -v folder=src/cli/deploy/scripts -f src/cli/deploy/scripts.awk src/cli/deploy/scripts.h >src/cli/deploy/scripts.c
}

# Compiles the files whose names are on standard input.
compile() { # FLAG...
    local -a flags

    # The releases are older than C23, so the later -std wins.
    # shellcheck disable=SC2046,SC2086,SC2207 # words are wanted
    flags=($(configured QH_LANGUAGE) -std=gnu11 -D_GNU_SOURCE -w -fPIC -fvisibility=hidden -Isrc -I. $(pkg-config --cflags $packages))
    xargs -P "$(nproc)" -I{} "${CC:-gcc}" "${flags[@]}" "$@" -c {} -o {}.o
}

# Compiles all except the kernels for AVX2 and AVX-512, which need optimisation and flags of their own.
compile_portable() { # FLAG...
    rm -rf src/crypto/rsa8_[234]*.c src/crypto/p256x8_sign.c src/crypto/avx2/*.c src/crypto/avx512/{rsa8_*,p256x8_sign}.c
    find src raft-glue proto tests -name '*.c' | compile "$@"
}

configured() { # VARIABLE
    sed -n "s/^$1 = //p" "$build/Makefile"
}

compile_all() {
    local -a flags avx512

    [ "$name" != "$commit" ] || { compile_portable -O0; return; }
    read -ra flags <<<"-O2 $(configured QH_CPPFLAGS) $(configured QH_CFLAGS)"
    read -ra avx512 <<<"$(configured RSA8_CFLAGS)"
    if [[ ${avx512[*]} == *-mavx512ifma* ]]; then
        printf '%s\n' src/crypto/avx2/*.c | compile "${flags[@]}" -mavx2 || return
        printf '%s\n' src/crypto/avx512/{rsa8_*,p256x8_sign}.c | compile "${flags[@]}" "${avx512[@]}" || return
        flags+=(-DQH_RSA8=1)
    fi
    compile_portable "${flags[@]}"
}

link_3531b0ce-optimised() {
    local -a libraries

    # shellcheck disable=SC2046,SC2086,SC2207 # words are wanted
    libraries=(node.a '-Wl,--as-needed' $(pkg-config --libs $packages) -pthread -lm)
    find src/{base,config,crypto,health,hsm,store,wire} proto -name '*.o' -exec ar qcs node.a {} + &&
        "${CC:-gcc}" -O2 -Isrc -o quadhsmd-without-ifma -Wl,--wrap=kernel_usable "$source/tests/bench/without_ifma.c" \
            src/node/*.o src/node/*/*.o raft-glue/*.o raft-glue/*/*.o "${libraries[@]}" && rm node.a && link_f284199a
}

link_3531b0ce() {
    link_f284199a
}

link_ccef57a9() {
    link_f284199a
}

link_f284199a() {
    local -a libraries

    # shellcheck disable=SC2046,SC2086,SC2207 # words are wanted
    libraries=(common.a '-Wl,--as-needed' $(pkg-config --libs $packages) -lhttp_parser -pthread -lm)
    find src/{base,client,config,crypto,health,hsm,store,wire} proto -name '*.o' -exec ar qcs common.a {} + &&
        "${CC:-gcc}" -o quadhsmd src/node/*.o src/node/*/*.o raft-glue/*.o raft-glue/*/*.o "${libraries[@]}" &&
        "${CC:-gcc}" -o quadhsm src/cli/*.o src/cli/*/*.o "${libraries[@]}" &&
        "${CC:-gcc}" -o quadhsm-gateway src/gateway/*.o src/gateway/*/*.o "${libraries[@]}" &&
        "${CC:-gcc}" -shared -o .libs/libquadhsm-pkcs11.so -Wl,-z,nodelete,--no-undefined \
            -Wl,--version-script=src/pkcs11/quadhsm-pkcs11.map src/pkcs11/*.o src/pkcs11/*/*.o "${libraries[@]}" && rm common.a
}

link_4bab16c() {
    local -a common=(src/{hsm,store,crypto,wire,config,base}/*.o proto/*.o)
    local -a libraries

    # shellcheck disable=SC2046,SC2086,SC2207 # words are wanted
    libraries=('-Wl,--as-needed' $(pkg-config --libs $packages) -pthread -lm)
    ar rc common.a "${common[@]}" &&
        "${CC:-gcc}" -o quadhsmd src/node/*.o src/node/*/*.o raft-glue/*.o common.a "${libraries[@]}" &&
        "${CC:-gcc}" -o quadhsm src/cli/*.o src/client/*.o common.a "${libraries[@]}" && rm common.a
}

link_f3f6a33() {
    local -a common=(src/wire/*.o src/config/*.o src/base/*.o proto/*.o)
    local -a client=(src/client/*.o "${common[@]}")
    local -a libraries

    # shellcheck disable=SC2046,SC2086,SC2207 # words are wanted
    libraries=('-Wl,--as-needed' $(pkg-config --libs $packages) -pthread)
    "${CC:-gcc}" -o quadhsmd src/node/*.o src/hsm/*.o raft-glue/*.o src/store/*.o src/crypto/*.o "${common[@]}" "${libraries[@]}" &&
        "${CC:-gcc}" -o quadhsm src/cli/*.o src/crypto/*.o "${client[@]}" "${libraries[@]}" &&
        "${CC:-gcc}" -shared -o .libs/libquadhsm.so.0 -Wl,-soname,libquadhsm.so.0 \
            -Wl,--version-script=src/client/libquadhsm.map "${client[@]}" "${libraries[@]}" &&
        "${CC:-gcc}" -shared -o .libs/libquadhsm-pkcs11.so -Wl,-z,nodelete \
            -Wl,--version-script=src/pkcs11/quadhsm-pkcs11.map src/pkcs11/*.o src/crypto/*.o "${client[@]}" "${libraries[@]}" &&
        "${CC:-gcc}" -o tests/integration/qh-client tests/integration/client.c.o "${client[@]}" "${libraries[@]}" &&
        "${CC:-gcc}" -o tests/integration/qh-keys tests/integration/keys.c.o "${client[@]}" "${libraries[@]}"
}

make_programs() {
    rm -rf "$released.new" "$released"
    mkdir -p "$released.new"
    cd "$released.new" || return
    git -C "$source" archive "$commit" "${paths[@]}" | tar x && prepare_sources &&
        compile_all && "link_$name" && find . -name '*.o' -delete && echo "$recipe" >recipe && mv "$released.new" "$released"
}

# All that decides the programs, except the commit.
recipe_print() {
    cat "$0"
    "${CC:-gcc}" --version
    uname -m
    getconf GNU_LIBC_VERSION
    # shellcheck disable=SC2086 # words are wanted
    pkg-config --modversion $packages
    grep RAFT_BUILD_ID "$build/config.h"
    [ "$name" = "$commit" ] || configured '\(QH\|RSA8\)_[A-Z_]*FLAGS'
}

is_made() {
    grep -qsxF "$recipe" "$released/recipe"
}

# The folder appears whole or not at all. If another checkout makes it at the same time, the first one stays.
copy_whole() { # FROM TO
    mkdir -p "${2%/*}" && cp -R "$1" "$2.$$.new" && mv -T "$2.$$.new" "$2" 2>/dev/null
    rm -rf "$2.$$.new"
}

build_from_git() {
    local why

    command -v git >/dev/null || skip "git is not installed"
    why=$(git -C "$source" rev-parse --git-dir 2>&1 >/dev/null) || skip "${why%%$'\n'*}"
    git -C "$source" cat-file -e "$commit^{commit}" 2>/dev/null ||
        skip "the git history does not reach back to it (git fetch --unshallow brings it)"
    (make_programs) >"$released.log" 2>&1 9>&- && return
    tail -n 20 "$released.log"
    printf 'the released build %s failed; the whole log is %s\n' "$commit" "$released.log"
    exit 1
}

recipe=$(recipe_print 2>&1 | sha256sum)
cached=${QH_CACHE:+$QH_CACHE/released/$name-${recipe:0:12}}
if ! is_made; then
    # Of two tests that ask at once the second waits for the first.
    mkdir -p "$build/released" && exec 9>"$released.lock" && flock 9 || exit 1
    if ! is_made && [ -d "$cached" ]; then
        rm -rf "$released" && touch "$cached" && copy_whole "$cached" "$released" # the cache drops the oldest entries
    fi
    is_made || build_from_git
    [[ -z $cached || -d $cached ]] || copy_whole "$released" "$cached"
fi
printf '%s\n' "$released"
