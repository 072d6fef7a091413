# shellcheck shell=sh
# Installs the RPM. It needs no other package, so rpm suffices, and the host needs no repository.
: "${version?}" # of the package
: "${back?}"    # yes allows an older version
. ./lib/install.sh

# A node and a gateway on one host share the package.
[ "$(package_version quadhsm-server)" != "$version" ] || exit 0

options=--replacepkgs # An earlier installation may have been interrupted.
[ "$back" = no ] || options="$options --oldpackage"
logged rpm -U $options "$folder"/*.rpm || fail_with_log
