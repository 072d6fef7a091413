#!/bin/sh
# The check of the documents: every relative link, the heading that a link names,
# and every path of the tree that a Markdown file names in `code` exists.
#
# Reads top_srcdir. Prints each breach as FILE: what, then "N passed, N failed".
set -u
top_srcdir=${top_srcdir:-.}
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
cd "$top_srcdir" || exit 1

find README.md NEWS.md CONTRIBUTING.md HACKING.md SECURITY.md doc conf proto tests tools -name '*.md' 2>/dev/null | LC_ALL=C sort >"$work/files"
: >"$work/breaches"
for needed in README.md HACKING.md doc/architecture.md; do
    [ -f "$needed" ] || echo "$needed: missing" >>"$work/breaches"
done

# [text](path), without addresses and anchors.
list_links() { # FILE
    grep -oE '\]\([^)]+\)' "$1" | sed -e 's/^](//' -e 's/)$//' -e 's/#.*//' | grep -vE '^$|^[a-z]+:'
}

# [text](page.md#anchor) and [text](#anchor), as "PAGE ANCHOR".
list_anchor_links() { # FILE
    grep -oE '\]\(([^):#]+\.md)?#[^)]+\)' "$1" |
        sed -e 's/^](//' -e 's/)$//' -e "s/^#/${1##*/}#/" -e 's/#/ /'
}

# A heading's anchor is in lower case, without punctuation, and with hyphens for spaces.
has_anchor() { # FILE ANCHOR
    awk -v wanted="$2" '/^```/ { code = !code }
        !code && sub(/^#+ /, "") {
            anchor = tolower($0)
            gsub(/[^a-z0-9_ -]/, "", anchor)
            gsub(/ /, "-", anchor)
            if (anchor == wanted) found = 1
        }
        END { exit !found }' "$1"
}

# `src/store/store.h`, `scripts/test --quick`: names under the tree's folders.
# <name>, x and * stand for something; what a build makes is not in the tree.
list_paths() { # FILE
    grep -oE '`[^`]+`' "$1" | tr -d '`' | awk '{ print $1 }' |
        grep -E '^(\./)?(src|raft-glue|tests|tools|scripts|conf|doc|proto|m4|\.ci)/' | grep -vE '[<*{]|/x\.|fuzz_x|test_x|\.\.\.'
}

while read -r file; do
    folder=$(dirname "$file")
    list_links "$file" | while read -r link; do
        [ -e "$folder/$link" ] || echo "$file: links to $link, which is not there"
    done
    list_anchor_links "$file" | while read -r page anchor; do
        [ ! -f "$folder/$page" ] || has_anchor "$folder/$page" "$anchor" ||
            echo "$file: links to $page#$anchor, which is no heading"
    done
    list_paths "$file" | while read -r path; do
        # A module may be named without .c and .h.
        [ -e "$path" ] || [ -e "$path.h" ] || echo "$file: names $path, which is not there"
    done
done <"$work/files" >>"$work/breaches"

cat "$work/breaches"
echo "$(wc -l <"$work/files") documents read"
if [ -s "$work/breaches" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
