#!/bin/bash
# The check that `make dist` leaves out no file of the tree. A tarball that has them all builds as the tree does.
#
# Reads top_srcdir and top_builddir. Prints each breach, then "N passed, N failed".
set -u
top_builddir=$(cd "${top_builddir:-.}" && pwd)
cd "${top_srcdir:-.}" || exit 1
if ! git -c safe.directory="$PWD" ls-files --error-unmatch Makefile.am >/dev/null 2>&1; then
    echo "this is no clone, so nothing says which files belong to the tree"
    exit 77
fi
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT

# The options of a make that runs this check must not reach the inner make.
env -u MAKEFLAGS -u MAKELEVEL make -s -C "$top_builddir" distdir distdir="$work/tarball" >/dev/null || exit 1
git -c safe.directory="$PWD" ls-files -z -- ':!.gitignore' | while IFS= read -r -d '' file; do
    [[ ! -e $file || -e $work/tarball/$file ]] || echo "$file is not in the tarball: name it in a Makefile"
done >"$work/faults"
cat "$work/faults"
if [ -s "$work/faults" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
