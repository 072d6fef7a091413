#!/bin/sh
# Faults that compilers do not see: clang-tidy reads all C sources, shellcheck all scripts, and mypy the Python.
# No check here is about taste.
#
# Reads top_srcdir, top_builddir with the generated headers, and QH_CACHE, where verdicts.py remembers clean files.
# Prints each finding, then "N passed, N failed".
set -u
verdicts=$(cd "$(dirname "$0")" && pwd)/verdicts.py
top_builddir=$(cd "${top_builddir:-.}" && pwd)
cd "${top_srcdir:-.}" || exit 1
for program in clang-tidy shellcheck mypy; do
    command -v "$program" >/dev/null || {
        echo "skipped: $program is not installed"
        exit 77
    }
done
llvm=$(dirname "$(realpath "$(command -v clang-tidy)")")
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

# Settings above the tree, as in the home folder, must not count. Only then is the option given, because it also turns off
# settings in the tree.
no_settings=
for folder in "$PWD" "$(pwd -P)"; do
    while [ -n "$folder" ]; do
        folder=${folder%/*}
        [ ! -e "$folder/.clang-tidy" ] || no_settings='--config={}'
    done
done

# The files that compile only for Windows.
windows='_windows\.c$|/win32[a-z_]*\.c$|^tests/ports/windows/'

# Prints the rules of make for these files, with the headers that clang-tidy would read today. A file that cannot be
# preprocessed has no rule, and clang-tidy says why.
includes() { # FLAGS LIST
    awk -v folder="$PWD" -v command="$llvm/clang -D__clang_analyzer__ $1" '
        { printf "%s{\"directory\": \"%s\", \"file\": \"%s\", \"command\": \"%s -c %s\"}\n",
                 (NR == 1 ? "[" : ","), folder, $0, command, $0 }
        END { print "]" }' "$2" >"$work/commands.json"
    "$llvm/clang-scan-deps" --compilation-database "$work/commands.json" -j "$(nproc)" 2>/dev/null
}

tidy_files() { # FLAGS; the names come from standard input
    flags=$(echo "-std=gnu2x -D_GNU_SOURCE -DHAVE_CONFIG_H -I$top_builddir -I. -Isrc -Isrc/client $1" | tr -s ' \n' ' ')
    cat >"$work/files"
    includes "$flags" "$work/files" >"$work/includes"
    # shellcheck disable=SC2086 # the flags are words
    python3 "$verdicts" --batch 24 --config .clang-tidy --includes "$work/includes" --build "$top_builddir" -- \
        clang-tidy --quiet $no_settings "--checks=$checks" '--warnings-as-errors=*' {} -- $flags <"$work/files" >"$work/found" ||
        { grep -E ': (warning|error): ' "$work/found" || echo "clang-tidy failed: $(tail -n 3 "$work/found")"; } | LC_ALL=C sort -u
}

tidy() {
    find src raft-glue tests tools doc/examples -name '*.c' | LC_ALL=C sort >"$work/c"
    grep -vE "$windows" "$work/c" |
        tidy_files "-mavx512f -mavx512bw -mavx512dq -mavx512vl -mavx512ifma -DRSA8_BITS=2048 $(pkg-config --cflags nss libmicrohttpd)"
    if [ ! -d /usr/x86_64-w64-mingw32/include ]; then
        echo "skipped: the files for Windows, because mingw-w64 is not installed" >&2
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
    grep -rlE --exclude-dir=corpus '^#! ?(/usr)?/bin/(env +)?(ba|da)?sh|^# shellcheck shell=' scripts src tests tools packaging .ci |
        LC_ALL=C sort >"$work/scripts"
    mkdir "$work/tree"
    : >"$work/tree/.shellcheckrc" # or the settings in the home folder would count
    find tests -name .shellcheckrc | cat - "$work/scripts" | xargs -r cp --parents -t "$work/tree" 2>&1
    while read -r file; do
        mv "$work/tree/$file" "$work/tree/$file.whole"
        ! grep -q '^# shellcheck shell=' "$file" || summary "$file" >"$work/tree/$file"
    done <"$work/scripts"
    (cd "$work/tree" && find . -type f ! -name '*.whole' | LC_ALL=C sort | xargs -r sha256sum) >"$work/tree/summaries.whole"
    sed 's/$/.whole/' "$work/scripts" |
        env -C "$work/tree" -u SHELLCHECK_OPTS python3 "$verdicts" --batch 12 --config .shellcheckrc --also summaries.whole -- \
            shellcheck -x -P SCRIPTDIR -S warning -e SC2034,SC2120 -f gcc {} >"$work/found" ||
        { sed 's/\.whole:/:/' "$work/found" | grep . || echo "shellcheck could not be run"; }
}

# The programs that have no annotations yet. All others must pass.
untyped='tests/monitoring/alerts.py tests/monitoring/dashboard.py tests/operate/find-secrets.py tests/security/record.py'

# One folder at a time, because files in different folders may have the same name. The settings in the home folder must not count.
pythons() {
    find scripts tests tools doc/examples -name '*.py' | grep -vxF "$(echo "$untyped" | tr ' ' '\n')" | LC_ALL=C sort >"$work/typed"
    xargs -r dirname <"$work/typed" | sort -u | while read -r folder; do
        imported=
        [ "$folder" != tests/rights ] || imported=tests/gateway:tests/interop
        [ "$folder" != tests/chaos ] || imported=tests/checks
        [ "$folder" != tests/checks ] || imported=scripts/testing
        grep "^$folder/[^/]*\$" "$work/typed" |
            MYPYPATH=$imported xargs mypy --config-file= --strict --no-error-summary --cache-dir "${QH_CACHE:-$work}/mypy" 2>&1
    done
}

{ tidy; shells; pythons; } >"$work/faults"
cat "$work/faults"
if [ -s "$work/faults" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
