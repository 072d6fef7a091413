#!/bin/sh
# The check of the manual as a web site: MkDocs builds it, and scripts/site/links.py finds no broken link, no page that the
# navigation lacks, and nothing that is loaded from another host.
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
echo "1 passed, 0 failed"
