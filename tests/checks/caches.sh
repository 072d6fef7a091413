#!/bin/bash
# Shows that another checkout finds what the caches of scripts/test hold, that they never serve a changed source, header,
# flag or option of a linter, and that they are bounded. It uses small trees and caches of its own.
#
# Prints one line a case, then "N passed, N failed".
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
# shellcheck source=scripts/testing/cache.sh
. "$top_srcdir/scripts/testing/cache.sh"
need ccache clang-tidy shellcheck mypy
unset MAKEFLAGS MAKELEVEL MAKEOVERRIDES
export QH_CACHE=$work/cache
PATH=${PATH#*/build/compilers:}

# A checkout in which the compiler and the linters find nothing. ccache does not trust files of this very second.
tree_make() { # NAME
    tree=$work/$1
    mkdir -p "$tree"/{src/base,build/gcc,raft-glue,tools,doc/examples,scripts,packaging/windows,.ci,tests/checks}
    cp "$top_srcdir"/tests/checks/{lint.sh,verdicts.py} "$work" && chmod u+w "$work"/{lint.sh,verdicts.py}
    echo '#define END {}' >"$tree/src/base/inner.h"
    printf '#include "base/inner.h"\n#define ANSWER 1\n' >"$tree/src/base/one.h"
    echo '#define MORE 0' >"$tree/build/gcc/config.h"
    cat >"$tree/src/base/one.c" <<'END'
#include "base/one.h"
#include <config.h>
#ifndef FLAG
#define FLAG 0
#endif
int main(int count, char **words)
{
    if (count > 1) END
    return ANSWER + MORE + FLAG;
}
END
    # shellcheck disable=SC2016 # the planted script expands it
    printf '#!/bin/sh\n# shellcheck source=scripts/lib.sh\n. ./lib.sh\necho "$word"\n' >"$tree/scripts/one"
    printf '# shellcheck shell=sh\nword=one\n' >"$tree/scripts/lib.sh"
    : >"$tree/packaging/windows/Makefile"
    find "$tree" -type f -exec touch -d '1 minute ago' {} +
}

# Edits a file, and leaves its size and its time as they were if the edit does.
edit() { # FILE SED-SCRIPT
    touch -r "$1" "$work/time" && sed -i "$2" "$1" && touch -r "$work/time" "$1"
}

# Prints the program's exit status, and whether the object came from the cache.
builds() ( # FLAG...
    cache_open "$tree" && cd "$tree/build/gcc" && ccache --zero-stats >/dev/null &&
        gcc -g1 -fdebug-prefix-map="$tree=." -I../../src -I. "$@" -MD -MF one.d -c ../../src/base/one.c &&
        gcc -o one one.o || exit
    ./one
    echo "status $?, $(ccache --print-stats | awk '/^(direct|preprocessed)_cache_hit/ { n += $2 } END { print n }') from the cache"
)

lints() {
    top_srcdir=$tree top_builddir=$tree/build/gcc "$work/lint.sh"
}

tree_make first
check "the first build compiles" prints '^status 1, 0 from' builds
tree_make second
check "another checkout finds the object" prints '^status 1, 1 from' builds
check "which does not name the first checkout" not grep -F "$work/first" "$tree/build/gcc/one.o" "$tree/build/gcc/one.d"
check "a changed flag is compiled" prints '^status 3, 0 from' builds -DFLAG=2
check_refused "so is a new warning" 1 'unused parameter' builds -Wunused-parameter -Werror
edit "$tree/src/base/one.h" 's/ANSWER 1/ANSWER 4/'
check "so is a changed header of the same size and time" prints '^status 4, 0 from' builds
edit "$tree/build/gcc/config.h" 's/0/1/'
CCACHE_SLOPPINESS=file_stat_matches CCACHE_IGNOREHEADERS=. \
    check "so is a generated header, whatever the person's settings" prints '^status 5, 0 from' builds

# The real scripts/testing/prepare, on a tree with a small configure.
prepares() { env -C "$tree" scripts/testing/prepare build; }
tree_make prepared
cp -r "$top_srcdir/scripts" "$tree" && chmod -R u+w "$tree"
printf '#!/bin/sh\ncp -p ../../Makefile.in Makefile\n' >"$tree/configure" && chmod +x "$tree/configure"
cat >"$tree/Makefile.am" <<'END'
AM_CFLAGS = -Wall $(more)
more = -DFLAG=1
objects = two.o three.o
everything: $(objects)
three.o: ; touch $@
two.o: ../../two.c ; gcc $(CPPFLAGS) $(AM_CFLAGS) $(CFLAGS) -c $<
Makefile: ../../Makefile.am ; cp $< ../../Makefile.in && cp $< $@
END
sed 's/FLAG=1/FLAG=3/' "$tree/Makefile.am" >"$tree/Makefile.in" && touch -d '1 minute ago' "$tree/Makefile.in"
echo '_Static_assert(FLAG == 1, "the flag has changed");' >"$tree/two.c"
check "a build directory is made" prints '^gcc ' prepares
check "and is then up to date, although its Makefile.in was old" prints_no '^gcc ' prepares
touch "$tree/Makefile.am"
check "also after a touch of Makefile.am" prints_no '^gcc ' prepares
sed -i s/-Wall/-w/ "$tree/Makefile.am" && run make -C "$tree/build/gcc" && sed -i 's/= -w/= -Wall/' "$tree/Makefile.am"
check "but not after a make by hand with a change that is taken back" prints '^gcc ' prepares
sed -i '/^objects/s/ three.o//' "$tree/Makefile.am"
run prepares
check "an object that the Makefile no longer names is gone" test ! -e "$tree/build/gcc/three.o"
sed -i s/FLAG=1/FLAG=2/ "$tree/Makefile.am"
check_refused "a changed flag of the Makefile compiles it again" 2 'the flag has changed' prepares
echo 'static int unused;' >"$tree/two.c"
check_refused "a make by hand cannot hide a warning" 2 'Werror=unused' make -C "$tree/build/gcc"
check_refused "not even with flags of its own" 2 'Werror=unused' make -C "$tree/build/gcc" CFLAGS=-O0
check_refused "nor with other variables" 2 'Werror=unused' make -C "$tree/build/gcc" AM_CFLAGS=-w CPPFLAGS=-w

# The real proto/Makefile.inc. make only says what it would do after a change of role.proto.
mkdir "$tree/proto" && touch "$tree/proto/users.pb-c.c"
check "generated code follows the files that its source imports" prints ' users.proto$' make -n -C "$tree" \
    -f "$top_srcdir/proto/Makefile.inc" srcdir="$top_srcdir" -W "$top_srcdir/proto/role.proto" proto/users.pb-c.c

# The real tests/lib/released-build.sh, with stand-ins for git and for the compilation. Without them it can only serve what is there.
released() { # BUILD
    mkdir -p "$work/$1" && : >"$work/$1/config.h" && top_srcdir=$tree top_builddir=$work/$1 GIT_DIR=none bash "$work/released-build.sh"
}
released_made() ( # BUILD
    git() { :; }
    tar() { cat; }
    export -f git tar
    released "$1"
)
sed 's/^make_programs() {$/prepare_sources() { :; }; compile_all() { :; }; link_f3f6a33() { echo made >quadhsmd; }\n&/' \
    "$top_srcdir/tests/lib/released-build.sh" >"$work/released-build.sh"
run released_made one
QH_CACHE='' check "a released build is kept" released one
check "another checkout gets it from the cache" released two
check "with its programs" grep -x made "$work/two/released/f3f6a33/quadhsmd"
CC=clang check_refused "but not for another compiler" 77 'cannot be made here' released two
mkdir "$work/pc" && printf 'Name: a\nDescription: a\nVersion: 99\n' >"$work/pc/libuv.pc"
PKG_CONFIG_PATH=$work/pc check_refused "nor for another library" 77 'cannot be made here' released two
echo '# changed' >>"$work/released-build.sh"
check_refused "nor after a change of its script" 77 'cannot be made here' released one

# The real scripts/testing/debian13 with a stand-in for its systems.
if [ "$EUID" -eq 0 ]; then
    echo 'system=other; unshare() { :; }; cache_system() { echo none; }; cache_system_identity() { :; }' >>"$tree/scripts/testing/cache.sh"
    echo 1 >"$tree/.version" && mkdir "$tree/build/debian13" && : >"$tree/build/debian13/gone.h"
    run env CCACHE_DIR="$work/none" "$tree/scripts/testing/debian13" build
    check "the copy for Debian 13 keeps no deleted file" test -e "$tree/build/debian13/two.c" -a ! -e "$tree/build/debian13/gone.h"
else
    skip_part "the copy for Debian 13" "it needs root"
fi

tree_make third
check "the first lint reads the C file" prints '^clang-tidy read 1 of 1' lints
tree_make fourth
check "another checkout finds its verdict" prints '^clang-tidy read 0 of 1' lints
check "and that of the scripts" grep '^shellcheck read 0 of 2' "$work/printed"
edit "$tree/src/base/inner.h" 's/{}/x;/'
check_refused "a changed header of a header is read" 1 "undeclared identifier 'x'" lints
check_refused "a finding stays a finding" 1 "undeclared identifier 'x'" lints
tree_make fifth
mkdir "$tree/src/base/base" && echo '#define END x;' >"$tree/src/base/base/inner.h"
check_refused "so is a new header that hides another" 1 "undeclared identifier 'x'" lints
tree_make sixth
rm "$tree/build/gcc/config.h"
check_refused "a header that is gone is a finding" 1 "config.h' file not found" lints
tree_make seventh
edit "$work/lint.sh" 's/cert-msc30-c/&,misc-unused-parameters/'
check_refused "a new check reads the file" 1 'misc-unused-parameters' lints
tree_make eighth
edit "$work/lint.sh" 's/-DHAVE_CONFIG_H/& -DFLAG=none/'
check_refused "so does a new flag" 1 "undeclared identifier 'none'" lints
tree_make ninth
echo "ExtraArgs: ['-DFLAG=none']" >"$tree/src/.clang-tidy"
check_refused "so does a new file of settings" 1 "undeclared identifier 'none'" lints
tree_make above/tree
echo "ExtraArgs: ['-DFLAG=none']" >"$work/above/.clang-tidy"
check "settings above the tree do not count" lints
tree_make tenth
edit "$tree/scripts/lib.sh" 's/word=/name=/'
check_refused "a script is read when a file that it sources changes" 1 'scripts/one:.*SC2154' lints
mkdir "$work/home" && echo disable=SC2154 >"$work/home/.shellcheckrc"
HOME=$work/home check_refused "whatever the person's settings" 1 'scripts/one:.*SC2154' lints
printf '[mypy]\nshow_column_numbers = True\n' >"$work/home/.mypy.ini" && echo 'def (' >"$tree/scripts/one.py"
HOME=$work/home check_refused "they do not count for mypy either" 1 'one.py:1: error' lints
if clang-format --version 2>/dev/null | grep -q 'version 14\.'; then
    styles() { env top_srcdir="$tree" "$top_srcdir/tests/checks/style.sh"; }
    printf '/* A file. */\nint main(void) {\n  ;\n  ;\n}\n' >"$tree/src/base/one.c" && rm "$tree"/src/base/*.h
    check "a layout is found clean" styles
    echo 'IndentWidth: 8' >"$tree/src/_clang-format"
    check_refused "and is read again under new settings" 1 'clang-format-violations' styles
else
    skip_part "the layout" "clang-format 14 is not installed"
fi
tree_make eleventh
mkdir "$work/other"
# shellcheck disable=SC2016 # the stand-in expands it
printf '#!/bin/sh\n[ "$1" != --version ] || exec echo 99\nkill -SEGV $$\n' >"$work/other/clang-tidy"
chmod +x "$work/other/clang-tidy"
PATH=$work/other:$PATH check_refused "another version reads the file, and its crash is a finding" 1 'clang-tidy ended with' lints

opens() (cache_open "$tree")
entries() { find "$QH_CACHE/$1" -mindepth 1 -maxdepth 1 | wc -l; }
system() { cache_system "$tree" one "$1" mkdir; }
cache_verdicts_max=2 cache_systems_max=2 cache_program_mib_max=1 cache_releases_max=2 cache_libraries_max=2
cache_history_days_max=2 cache_failures_max=2
mkdir -p "$QH_CACHE"/{libraries,released,history,failures}/{a,b,c}/d
mkdir "$QH_CACHE/go" && head -c 2M /dev/urandom >"$QH_CACHE/go/large" && touch "$QH_CACHE"/verdicts/{a,b,c}
check "a system is made once for its recipe" test "$(system a)" = "$(cache_system "$tree" one a false)" -a -d "$(system a)"
check "a recipe that fails leaves no system" not cache_system "$tree" one b false
for recipe in b c d; do
    run system "$recipe"
done
exec 8<"$QH_CACHE/lock" && flock --shared 8
run opens
check "nothing is trimmed under another run" test "$(entries systems)" -eq 4
exec 8<&-
run opens
check "the caches are trimmed to their limits" test "$(entries systems) $(entries verdicts)" = '2 2' -a ! -e "$QH_CACHE/go"
check "so are the releases, the history and the failures" test "$(entries released) $(entries history) $(entries failures)" = '2 2 2'
check "and the libraries" test "$(entries libraries)" -eq 2
touch -d '8 days ago' "$QH_CACHE"/systems/*
run opens
check "an old system is made anew" test "$(entries systems)" -eq 0
mkdir -p "$work/other/systems/mine" && touch -d '8 days ago' "$work/other/systems/mine"
QH_CACHE=$work/other check "a folder with other things is used" prints 'never trimmed' eval 'opens && opens'
check "and keeps them" test -d "$work/other/systems/mine"
mkdir -p "$work/home/quadhsm/systems/old" && touch -d '8 days ago' "$work/home/quadhsm/systems/old"
QH_CACHE='' XDG_CACHE_HOME=$work/home run opens
check "the usual folder is trimmed even if it had no mark" test ! -e "$work/home/quadhsm/systems/old"
finish
