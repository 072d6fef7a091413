#!/bin/sh
# The check of the manual as a web site: MkDocs builds it, and scripts/site/links.py finds no broken link, no page that the
# navigation lacks, and nothing that is loaded from another host. The search has the owner's pages, and not the developer's book.
#
# Reads top_srcdir and top_builddir. Prints each breach as FILE: what, then "N passed, N failed".
set -u
for program in mkdocs mandoc python3; do
    command -v "$program" >/dev/null || {
        echo "skipped: $program is not installed"
        exit 77
    }
done
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT

if ! python3 "${top_srcdir:-.}/scripts/site/build.py" "${top_srcdir:-.}" "${top_builddir:-.}/src/cli/quadhsm.1" "$work"; then
    echo "0 passed, 1 failed"
    exit 1
fi

grep -oE '"location":"[^"#]*' "$work/search/search_index.json" | sed 's/.*"//' | sort -u >"$work/searched"
(cd "$work" && find . -name '*.html') | sed 's|^\./||' | sort >"$work/pages"
book='^(internals|decisions|proto|tests|tools)/|^(architecture|raft-guard|history|testing|conformance|releasing|CONTRIBUTING|HACKING)\.'
{
    grep -E "$book" "$work/searched" | sed "s/\$/: is in the developer's book, but the search has it/"
    grep -vE "$book" "$work/pages" | comm -23 - "$work/searched" | sed "s/\$/: is for owners, but the search lacks it/"
} >"$work/breaches"
cat "$work/breaches"
if [ -s "$work/breaches" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
