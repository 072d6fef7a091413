#!/bin/sh
# Faults that compilers do not see: clang-tidy reads all C sources, shellcheck all scripts, and mypy the Python.
# No check here is about taste.
#
# Reads top_srcdir, and top_builddir with the generated headers. Prints each finding, then "N passed, N failed".
set -u
top_builddir=$(cd "${top_builddir:-.}" && pwd)
cd "${top_srcdir:-.}" || exit 1
for program in clang-tidy shellcheck mypy; do
    command -v "$program" >/dev/null || {
        echo "$program is not installed"
        exit 77
    }
done
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT

# All of clang-tidy's bugprone checks, except those that are wrong about correct code of this tree, and the last two,
# which are for C++ and slow.
checks='-*,bugprone-*,cert-env33-c,cert-msc30-c'
for check in branch-clone easily-swappable-parameters implicit-widening-of-multiplication-result integer-division \
    macro-parentheses misplaced-widening-cast narrowing-conversions not-null-terminated-result \
    reserved-identifier sizeof-expression suspicious-memory-comparison suspicious-missing-comma \
    assignment-in-if-condition casting-through-void inc-dec-in-conditions multi-level-implicit-pointer-conversion \
    suspicious-realloc-usage dangling-handle sizeof-container; do
    checks=$checks,-bugprone-$check
done

# The files that compile only for Windows.
windows='_windows\.c$|/win32[a-z_]*\.c$|^tests/ports/windows/'

tidy_files() { # FLAGS; the names come from standard input
    # shellcheck disable=SC2016 # the inner shell expands the files and the flags
    xargs -r -n 24 -P "$(nproc)" sh -c 'checks=$1 flags=$2; shift 2; exec clang-tidy --quiet "--checks=$checks" "$@" -- $flags' \
        sh "$checks" "-std=gnu11 -D_GNU_SOURCE -DHAVE_CONFIG_H -I$top_builddir -I. -Isrc -Isrc/client $1" 2>/dev/null |
        grep -E ': (warning|error): ' | LC_ALL=C sort -u
}

tidy() {
    find src raft-glue tests tools doc/examples -name '*.c' | LC_ALL=C sort >"$work/c"
    grep -vE "$windows" "$work/c" |
        tidy_files "-mavx512f -mavx512bw -mavx512dq -mavx512vl -mavx512ifma -DRSA8_BITS=2048 $(pkg-config --cflags nss libmicrohttpd)"
    if [ ! -d /usr/x86_64-w64-mingw32/include ]; then
        echo "mingw-w64 is not installed: the files for Windows were not read" >&2
        return
    fi
    # The headers of the libraries are this machine's.
    grep -E "$windows" "$work/c" |
        tidy_files "--target=x86_64-w64-mingw32 $(sed -n '/^DEFINES/,/[^\\]$/p' packaging/windows/Makefile | grep -o -e '-D[^ ]*') \
            -include base/os/windows/libc_windows.h $(pkg-config --cflags nss) -idirafter /usr/include -idirafter /usr/include/$(gcc -print-multiarch)"
}

# What a script learns from a file that it sources: the names of its variables, and the files that it sources in turn.
summary() { # FILE
    sed -nE 's/^ *(# shellcheck source=.*|\. .*|declare -g?A .*[^(\\])$/\1/p' "$1"
    grep -vE '^ *(local |#)' "$1" | grep -oE '\b[A-Za-z_][A-Za-z0-9_]*=' | sort -u | while read -r name; do
        if grep -qE "^$name\(" "$1"; then echo "$name()"; else echo "$name\$1"; fi
    done
}

# A sourced file is analysed anew for each script, which takes ten times as long. So shellcheck works in a copy of the
# tree, where FILE is only a summary, and FILE.whole is checked.
shells() {
    grep -rlE --exclude-dir=corpus '^#!/bin/(ba|da)?sh|^# shellcheck shell=' scripts tests tools packaging .ci |
        LC_ALL=C sort >"$work/scripts"
    mkdir "$work/tree"
    find tests -name .shellcheckrc | cat - "$work/scripts" | xargs -r cp --parents -t "$work/tree" 2>&1
    while read -r file; do
        mv "$work/tree/$file" "$work/tree/$file.whole"
        ! grep -q '^# shellcheck shell=' "$file" || summary "$file" >"$work/tree/$file"
    done <"$work/scripts"
    sed 's/$/.whole/' "$work/scripts" |
        env -C "$work/tree" xargs -r -n 12 -P "$(nproc)" shellcheck -x -P SCRIPTDIR -S warning -e SC2034,SC2120 -f gcc 2>&1 |
        sed 's/\.whole:/:/'
}

# The programs that have no annotations yet. All others must pass.
untyped='tests/monitoring/alerts.py tests/monitoring/dashboard.py tests/operate/find-secrets.py tests/security/record.py'

# One folder at a time, because files in different folders may have the same name.
pythons() {
    find scripts tests tools -name '*.py' | grep -vxF "$(echo "$untyped" | tr ' ' '\n')" | LC_ALL=C sort >"$work/typed"
    xargs -r dirname <"$work/typed" | sort -u | while read -r folder; do
        grep "^$folder/[^/]*\$" "$work/typed" | xargs mypy --strict --no-error-summary --cache-dir "$work/mypy" 2>&1
    done
}

{ tidy; shells; pythons; } >"$work/faults"
cat "$work/faults"
if [ -s "$work/faults" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
