#!/bin/sh
# The check of the documents: every relative link, the heading that a link names,
# and every path of the tree that a Markdown file names in `code` exists.
# The table of doc/releases.md agrees with the rest, and no other page of the manual names its commits.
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

releases=doc/releases.md
release_row='^\| ([0-9]+\.[0-9]+\.[0-9]+) \| ([0-9]{4}-[0-9]{2}-[0-9]{2}) \| ([0-9a-f]{7,40}) \| ([0-9]+) \|.*'

# A clone may belong to another user, which git refuses without safe.directory.
read_git() { # ARGUMENT...
    git -c safe.directory="$PWD" "$@" 2>/dev/null
}

# The first release has format version 1, and no header that says so.
format_of() { # COMMIT
    read_git show "$1:src/hsm/formats.h" | sed -n 's/^#define FORMAT_CURRENT (\{0,1\}\([0-9][0-9]*\)u.*/\1/p' | grep . || echo 1
}

# The names that the first `case` of released-build.sh accepts.
list_released_builds() {
    sed -n '/^case /,/^esac/s/^\([0-9a-f][^)]*\)).*/\1/p' tests/lib/released-build.sh | tr -s ' |' '\n'
}

check_release() { # NUMBER DATE COMMIT
    grep -qsxF "## $1 ($2)" NEWS.md || echo "NEWS.md: has no heading \"## $1 ($2)\", as $releases demands"
    # Seven digits also find a longer or a shorter spelling of the commit.
    grep -rIlsiF "$(printf %.7s "$3")" README.md NEWS.md SECURITY.md doc | grep -vxF "$releases" |
        sed "s/\$/: names the commit $3; write $1 instead/"
    case $1 in
    0.*) list_released_builds | grep -qxF "$3" || echo "$releases: tests/lib/released-build.sh does not know the commit $3 of $1" ;;
    esac
}

check_history() { # NUMBER COMMIT FORMAT
    if ! read_git cat-file -e "$2^{commit}"; then
        echo "$releases: the commit $2 of $1 is not in the history"
    elif [ "$(format_of "$2")" != "$3" ]; then
        echo "$releases: $1 has format version $(format_of "$2"), not $3"
    fi
}

check_releases() {
    grep '^|' "$releases" | tail -n +3 | grep -vE "$release_row" | sed "s#^#$releases: this is no row of a release: #"
    sed -nE "s/$release_row/\\1 \\2 \\3 \\4/p" "$releases" | sort -V >"$work/releases"
    read -r _ _ first _ <"$work/releases" || echo "$releases: has no release"
    older_format=
    while read -r number date commit format; do
        check_release "$number" "$date" "$commit"
        [ "$format" = "$older_format" ] || grep -qsF "| $format | $number |" doc/upgrading.md ||
            echo "doc/upgrading.md: does not say that $number has brought format version $format"
        older_format=$format
        # A tarball or a shallow clone lacks the first release, and cannot tell a wrong commit from a missing one.
        ! read_git cat-file -e "$first^{commit}" || check_history "$number" "$commit" "$format"
    done <"$work/releases"
}

[ ! -f "$releases" ] || check_releases >>"$work/breaches"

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
