#!/bin/bash
# The check of the man pages, as `make install` leaves them. They have no warnings, quadhsm(1) has every command and
# option, the library's pages agree with quadhsm.h, and the Debian packages take all of them.
#
# Reads top_builddir. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
need groff man mandoc

root=$work/a\ root
pages=$root/usr/share/man
header=$top_srcdir/src/client/quadhsm.h
headers=("$header" "${header%.h}_queue.h") # those with functions
sources=("$top_srcdir"/doc/man/man3/*.3)

# The options of a make that runs this check must not reach the inner make.
inner_make() { # ARGUMENT...
    env -u MAKEFLAGS -u MAKELEVEL make -s -C "$top_builddir" prefix=/usr DESTDIR="$root" "$@"
}

# Succeeds if the command does and prints nothing.
is_silent() { # COMMAND...
    "$@" >"$work/said" 2>&1 && [ ! -s "$work/said" ] && return
    cat "$work/said"
    return 1
}

# ---- all pages

groff_warnings() { # PAGE...
    local page

    for page in "$@"; do
        groff -mandoc -Tutf8 -rLL=78n -ww -z "$page" || return
    done
}

# The check must not depend on this machine's clock.
mandoc_warnings() { # PAGE...
    mandoc -Tlint -Wwarning "$@" | grep -v 'date in the future'
    [ "${PIPESTATUS[0]}" -le 2 ]
}

in_no_package() {
    local file pattern
    local -a patterns

    mapfile -t patterns < <(cut -d ' ' -f 1 "$top_srcdir"/packaging/debian/*.install)
    (cd "$root" && find usr ! -type d) | while read -r file; do
        for pattern in "${patterns[@]}"; do
            # shellcheck disable=SC2053 # it is a pattern
            [[ $file != $pattern ]] || continue 2
        done
        echo "$file is in no list of packaging/debian/"
    done
}

not_installed() {
    local pattern

    grep -hE '^usr/share/(man/man3|man/man1/quadhsm\.1|.*completion|zsh)' "$top_srcdir"/packaging/debian/*.install |
        while read -r pattern _; do
            (cd "$root" && compgen -G "$pattern" >/dev/null) || echo "$pattern is not installed"
        done
}

# ---- quadhsm(1)

# Prints each command, and each command with each of its options, as the help has them.
in_help() {
    local command

    "$bin/quadhsm" help --all | awk '$1 == "quadhsm" { print $2, ($3 ~ /^[a-z]/ ? $3 : "") }' | while read -r command; do
        echo "@$command"
        # shellcheck disable=SC2086 # a group and a name
        "$bin/quadhsm" $command --help
    done | awk '
        sub(/^@/, "") { print command = $0 }
        /^(options:)?$/ { inside = $0 != "" }
        inside && /^  --/ { sub(/\[.*/, "", $1); print command, $1 }'
}

# The same from the formatted page, in which the head of a command has the smallest indentation.
in_page() {
    mandoc -Tascii -Owidth=300 "$pages/man1/quadhsm.1" | sed 's/.\x08//g' | awk '
        /^[A-Z]/ { inside = $0 == "COMMANDS" }
        !inside { next }
        /^     quadhsm / { command = $2 ($3 ~ /^[a-z][a-z0-9-]*$/ ? " " $3 : ""); print command }
        /^ +Common options:/ { for (i = 3; i <= NF; i++) print command, $i }
        /^         --/ { sub(/\[.*/, "", $1); print command, $1 }'
}

missing_in_page() {
    in_help | sort -u >"$work/help"
    [ "$(wc -l <"$work/help")" -gt 800 ] && in_page | sort -u | comm -23 "$work/help" -
}

cross_page() { # COMMAND
    rm -f "$work/cross.1"
    inner_make "$work/cross.1" COMMAND_PAGE="$work/cross.1" QUADHSM_FOR_BUILD="$1" "${@:2}"
}

# ---- section 3

# Prints the C of standard input without comments and blanks, as one line.
squeeze() {
    sed 's/\\-/-/g' | tr -d ' \n' | sed -E 's|/\*([^*]\|\*+[^*/])*\*+/||g'
}

header_prototypes() {
    sed '/^#/d' "${headers[@]}" | squeeze | tr ';' '\n' | sed -n 's/.*QUADHSM_API//p' | sort
}

# quadhsm_number() is a macro.
page_prototypes() {
    awk '$1 == ".Sh" { inside = $2 == "SYNOPSIS" }
         !inside { next }
         { text = substr($0, 5); gsub(/[ "]/, "", text) }
         $1 == ".Ft" { line = text }
         $1 == ".Fo" { line = line text; separator = "(" }
         $1 == ".Fa" { line = line separator text; separator = "," }
         $1 == ".Fc" { print line ")" }' "${sources[@]}" | grep -v 'quadhsm_number(' | sort
}

prototypes_agree() {
    header_prototypes >"$work/prototypes"
    [ "$(wc -l <"$work/prototypes")" -gt 50 ] && page_prototypes | diff "$work/prototypes" -
}

# The pages' code: an example begins with #include, and any other block shows a struct of the header.
extract_blocks() {
    awk -v work="$work" '
        $1 == ".Ed" { close(file); file = "" }
        file == "?" { name = FILENAME; sub(/.*\//, "", name); file = work "/" name "-" FNR (/^#/ ? ".c" : ".struct") }
        file != "" { gsub(/\\-/, "-"); gsub(/\\e/, "\\"); print >file }
        $1 == ".Bd" { file = "?" }' "${sources[@]}"
}

wrong_structs() {
    local file

    cat "${headers[@]}" | squeeze >"$work/header"
    for file in "$work"/*.struct; do
        grep -qF -- "$(squeeze <"$file")" "$work/header" || echo "${file##*/} differs from quadhsm.h"
    done
}

examples_compile() {
    # shellcheck disable=SC2086 # the compiler may have arguments
    ${CC:-cc} -std=c11 -Wall -Wextra -Werror -fsyntax-only -I"${header%/*}" "$work"/*.c
}

not_found_by_man() {
    local name

    grep -ohE '\<quadhsm_[a-z_]+\(' "${headers[@]}" | tr -d '(' | sort -u | while read -r name; do
        grep -qsx ".Fo $name" "$pages/man3/$name.3" || echo "no page explains $name"
    done
    prints '/quadhsm_sign\.3$' env MANPATH="$pages" man -w 3 quadhsm_verify
}

unknown_names() {
    grep -ohE '^\.(Xr|Fn|Dv|Er|It [A-Z][a-z]) .*' "${sources[@]}" | grep -oE '\<(quadhsm|QUADHSM)_[A-Za-z0-9_]+' | sort -u |
        comm -23 - <({ grep -ohE '\w+' "${headers[@]}" "${header%.h}_constants.h" && printf '%s\n' QUADHSM_AVOID QUADHSM_LOG; } | sort -u)
}

unexplained_errors() {
    sed -n '/^enum quadhsm_error/,/^}/p' "$header" | grep -oE 'QUADHSM_E[A-Z]+' | sort -u |
        comm -23 - <(grep '^\.It Er' "$pages/man3/quadhsm_error_message.3" | grep -oE 'QUADHSM_\w+' | sort -u)
}

# ---- the check

parts=(man {libraryman,completions,zshcompletions,fishcompletions}DATA)
run inner_make "${parts[@]/#/install-}" install-data-local
mapfile -t installed < <(find "$pages" -type f)
check "groff has no warning" is_silent groff_warnings "${installed[@]}"
check "mandoc has no warning" is_silent mandoc_warnings "${installed[@]}"
check "each page and completion is in a Debian package" is_silent in_no_package
check "the packages name only pages and completions that are installed" is_silent not_installed

check "quadhsm(1) has each command with all its options" is_silent missing_in_page
check "a cross build that cannot run the command warns" prints 'set QUADHSM_FOR_BUILD' cross_page false host_triplet=other
check "its page has the prose" cmp "$work/cross.1" "$top_srcdir/doc/man/quadhsm.1.in"
check "that is a valid page" is_silent mandoc_warnings "$work/cross.1"
check_refused "a native build fails if the command does" 2 'cross\.1\] Error 1' cross_page false
check "and leaves no page" not test -e "$work/cross.1"

run extract_blocks
check "each function of quadhsm.h has a page under its name" is_silent not_found_by_man
check "the prototypes are those of the header" prototypes_agree
check "the structs are those of the header" is_silent wrong_structs
check "the pages name only what the header has" is_silent unknown_names
check "each error is explained" is_silent unexplained_errors
check "the examples compile" examples_compile

run inner_make install-data-local "${parts[@]/#/uninstall-}" uninstall-local # the links exist already
check "uninstalling leaves no file" is_silent find "$root" ! -type d
finish
