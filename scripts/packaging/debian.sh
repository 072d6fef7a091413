#!/bin/bash
# Build the Debian packages. scripts/package calls this and describes it.
set -u
# shellcheck source=scripts/packaging/lib.sh
. "$(dirname "$0")/lib.sh"
log=$output/package.log

# debhelper builds in the tree itself and wants debian/ at its top, so it gets a copy.
copy_sources() { # FOLDER
    tree_copy "$1" &&
        cp -a "$1/packaging/debian" "$1/debian" &&
        printf '%s\n' "$version" >"$1/.version" &&
        cat >"$1/debian/changelog" <<END
quadhsm ($version) unstable; urgency=medium

  * Built from this tree by scripts/package.

 -- Quadhsm developers <quadhsm@quadhsm.example>  $(date -u -R -d "@$epoch")
END
}

[[ $* == '' || $* == --check ]] || die "usage: scripts/package [--check]"
packages_install "${build_packages[@]}" "${debian_packages[@]}"
find_version
tree=$output/tree # always the same path, for the sake of ccache
rm -rf "$tree" "$log" "$output"/*.{deb,changes,buildinfo}
mkdir -p "$output" || exit 1
say "building the packages, version $version ..."
copy_sources "$tree" || die "cannot copy the tree to $tree"
logged "$log" building env -C "$tree" DEB_BUILD_OPTIONS="parallel=${QH_JOBS:-$(nproc)}" dpkg-buildpackage -b -us -uc
rm -rf "$tree"
if [ $# -gt 0 ]; then
    lintian --allow-root --fail-on error "$output"/*.changes || die "lintian found errors"
fi
say "the packages are in ${output#"$top"/}:"
(cd "$output" && ls -- *.deb)
