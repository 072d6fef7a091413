#!/bin/bash
# Stands in for apt-get on a host of ../hosts.sh. It installs a program for each package file that is named: that of
# /opt/VERSION if there is one, and otherwise this build's.
set -eu
for file in "$@"; do
    [[ $file == *.deb ]] || continue
    IFS=_ read -r package version _ <<<"${file##*/}"
    program=${package/%-node/d}
    ln -sf "/opt/$program" "/usr/sbin/$program"
    [ ! -e "/opt/$version/$program" ] || ln -sf "/opt/$version/$program" "/usr/sbin/$program"
    [ ! -e "/opt/$package.tmpfiles" ] || grep '^d ' "/opt/$package.tmpfiles" | tr -d : |
        while read -r _ folder mode user group; do
            [ -d "$folder" ] || install -d -m "$mode" -o "$user" -g "$group" "$folder"
        done
    sed -i "/^Package: $package\$/,/^\$/d" /var/lib/dpkg/status
    printf '%s\n' "Package: $package" 'Status: install ok installed' 'Maintainer: none' 'Architecture: all' \
        "Version: $version" 'Description: none' '' >>/var/lib/dpkg/status
done
