#!/bin/bash
# Put an SBOM into each of the named Debian packages. debian/rules calls this. What a package only depends on is known to dpkg, so
# most of the lists are empty.
set -eu
# shellcheck source=scripts/packaging/sbom.sh
. "$(dirname "$0")/sbom.sh"
declare -A copied=([quadhsm-node]=libraft2 [quadhsm-doc]=mkdocs-material)
version=$(dpkg-parsechangelog -S Version)
epoch=$(dpkg-parsechangelog -S Timestamp)

for package in "$@"; do
    folder=debian/$package/usr/share/quadhsm/sbom
    mkdir -p "$folder"
    if [ -n "${copied[$package]-}" ]; then
        sbom_installed "${copied[$package]}" | sbom_write application "$package" "$version" "$epoch"
    else
        sbom_write application "$package" "$version" "$epoch" none </dev/null
    fi >"$folder/$package.cdx.json"
done
