# shellcheck shell=sh
# Installs the tarball, with the installer in it.
: "${version?}" # of the tarball
. ./lib/base.sh
. ./lib/install.sh

# A node and a gateway on one host share the files.
[ "$(cat $tarball_version 2>/dev/null)" != "$version" ] || exit 0

command -v tar >/dev/null && command -v gzip >/dev/null || fail 'the tarball cannot be unpacked; install tar and gzip there'
logged tar -xzf "$folder"/*.tar.gz -C "$folder" --no-same-owner || fail_with_log
logged sh "$folder"/*/install || fail_with_log
