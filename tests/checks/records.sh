#!/bin/sh
# Checks that each record key that the code can build has a row in src/hsm/record_kinds.c, because a reseal refuses a backup with
# any other record. It finds the keys in the table of record.h, in strings such as "c/ca", and where only their letter is named.
#
# Reads top_srcdir. Prints each breach as FILE:LINE: what, then "N passed, N failed".
set -u
cd "${top_srcdir:-.}" || exit 1

find src raft-glue -name '*.[ch]' -exec grep -Hn '' {} + | awk -v quote="'" '
function check(key,    name) {
    found++
    for (name in rows) {
        if (key == name || (name ~ /\/$/ && index(key, name) == 1)) {
            return
        }
    }
    print place ": the record " key " has no row in src/hsm/record_kinds.c"
    failed = 1
}
# Each match of @pattern ends with a letter and @after further characters.
function check_letters(rest, pattern, after) {
    while (match(rest, pattern)) {
        check(substr(rest, RSTART + RLENGTH - 1 - after, 1) "/")
        rest = substr(rest, RSTART + RLENGTH)
    }
}
FNR == NR {
    if (match($0, /\{"[^"]+"/)) {
        rows[substr($0, RSTART + 2, RLENGTH - 3)] = 1
    }
    next
}
{
    split($0, parts, ":")
    place = parts[1] ":" parts[2]
    text = substr($0, length(place) + 2)
    if (parts[1] == "src/hsm/record.h" && match(text, /^ \*   [a-z]\/[a-z\/-]*/)) {
        check(substr(text, 6, RLENGTH - 5))
    }
    for (rest = text; match(rest, /"[a-z]\/[a-z0-9_\/-]*"/); rest = substr(rest, RSTART + RLENGTH)) {
        check(substr(rest, RSTART + 1, RLENGTH - 2))
    }
    check_letters(text, "record_prefix[(]\"[a-z]\"", 1)
    check_letters(text, "[{]" quote "[a-z]" quote ", " quote "/", 5)
    if (parts[1] ~ /^src\/(hsm|node)\//) {
        check_letters(text, "^#define [A-Z_]+ \"[a-z]\"$", 1)
    }
}
END {
    print found + 0 " keys found"
    failed = failed || found == 0
    print failed ? "0 passed, 1 failed" : "1 passed, 0 failed"
    exit failed
}' src/hsm/record_kinds.c -
