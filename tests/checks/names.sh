#!/bin/sh
# The name check: comments name only what exists. A function in a comment, written with "()", is in the code
# of the tree, and a parameter or field, written with "@", is in the code of the same file. A C file
# that is named with a folder is in the tree.
#
# Reads top_srcdir. Prints each breach as FILE:LINE: what, then "N passed, N failed".
set -u
top_srcdir=${top_srcdir:-.}
checks=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
cd "$top_srcdir" || exit 1

# Functions of other people's libraries that no code here calls. The guard's comments explain them.
foreign='checkLogMatchingProperty convertToCandidate deleteConflictingEntries electionVote
    maybeSelfElect replicationQuorum BN_generate_dsa_nonce crypto_pwhash_str_verify tcp_probe_timer'

find src raft-glue proto tests tools -name '*.[ch]' 2>/dev/null | LC_ALL=C sort >"$work/files"
if [ ! -s "$work/files" ]; then
    echo "$top_srcdir: no source file found"
    exit 1
fi

# The code first, then the same files whole. What a file's code has not, its comments or texts have.
xargs awk -f "$checks/code.awk" <"$work/files" >"$work/code"
# shellcheck disable=SC2016 # awk expands it
xargs awk '{ print FILENAME ":" $0 }' <"$work/files" >"$work/whole"
awk -v foreign="$foreign" '
BEGIN {
    split(foreign, names)
    for (i in names) {
        known[names[i]] = 1
    }
}
{
    colon = index($0, ":")
    file = substr($0, 1, colon - 1)
    text = substr($0, colon + 1)
}
FILENAME == ARGV[1] {
    # "src/node/main.c" may be named "node/main.c".
    for (path = file; !(path in files) && index(path, "/"); sub(/^[^\/]*\//, "", path)) {
        files[path] = 1
    }
    gsub(/[^A-Za-z0-9_]+/, " ", text)
    count = split(text, names, " ")
    for (i = 1; i <= count; i++) {
        known[names[i]] = 1
        here[file, names[i]] = 1
    }
    next
}
file != file_before {
    file_before = file
    line = comment = 0
}
{
    line++
    begins = index(text, "/*")
    if (!comment && !begins) {
        next
    }
    if (!comment) {
        text = substr(text, begins)
    }
    ends = index(text, "*/")
    comment = !ends
    if (ends) {
        text = substr(text, 1, ends)
    }
    for (rest = text; match(rest, /([a-z0-9_-]+\/)+[a-z0-9_-]+\.[ch]([^a-z]|$)/); rest = substr(rest, RSTART + RLENGTH)) {
        name = substr(rest, RSTART, RLENGTH)
        sub(/[^a-z]$/, "", name)
        if (!(name in files) && name !~ /^(doc|linux|sys|openssl|raft)\//) {
            print file ":" line ": there is no file " name
        }
    }
    while (match(text, /[A-Za-z_][A-Za-z0-9_]*\(\)|(^|[^A-Za-z0-9_.])@[A-Za-z_][A-Za-z0-9_]*/)) {
        name = substr(text, RSTART, RLENGTH)
        text = substr(text, RSTART + RLENGTH)
        if (sub(/\(\)$/, "", name)) {
            if (!(name in known)) {
                print file ":" line ": there is no function " name "()"
            }
        } else {
            sub(/.*@/, "", name)
            if (!((file, name) in here)) {
                print file ":" line ": there is no " name " in this file"
            }
        }
    }
}
' "$work/code" "$work/whole" >"$work/breaches"

cat "$work/breaches"
echo "$(wc -l <"$work/files") files read"
if [ -s "$work/breaches" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
