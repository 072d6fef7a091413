#!/bin/bash
# Unpack the libraries of Debian 13 that the image may need, with their security updates and with what they depend on.
#
#   image-libraries.sh FOLDER [KEPT]
#
# The packages are downloaded into the folder KEPT, unless it exists.
# For each package, FOLDER/packages/ has NAME.control, the paths in NAME.list, and "SOURCE VERSION" in NAME.source.
set -u -o pipefail
# shellcheck source=scripts/mirrors.sh
. "$(dirname "$0")/../mirrors.sh"
packages=(base-files gzip libgcc-s1 libssl3t64 openssl-provider-legacy libsodium23 libgfshare2 libprotobuf-c1 libyaml-0-2 libjansson4
    liblz4-1 libuv1t64 liburcu8t64 libmicrohttpd12t64 libhttp-parser2.9 libnghttp2-14)

umask 022
apt=$(mktemp -d) && mkdir -p "$1/packages" || exit 1
trap 'rm -rf "$apt"' EXIT
kept=${2:-$apt/kept}
if [ ! -d "$kept" ]; then
    suite_apt deb "$apt" "$(dpkg --print-architecture)" 'trixie trixie-security' \
        install -qy --download-only --no-install-recommends -o Debug::NoLocking=1 "${packages[@]}" &&
        mv "$apt/cache/archives" "$kept" || exit
fi
for deb in "$kept"/*.deb; do
    name=${deb##*/} name=$1/packages/${name%%_*}
    # shellcheck disable=SC2016 # dpkg-deb expands them
    dpkg-deb -X "$deb" "$1" >"$name.list" && dpkg-deb -f "$deb" >"$name.control" &&
        dpkg-deb -W --showformat '${source:Package} ${source:Version}\n' "$deb" >"$name.source" || exit
done
