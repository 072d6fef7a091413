# shellcheck shell=sh
# Finds out which package manager a host has, and what is installed. packages.c has the table of the formats.
. ./base.sh

# Any system may have dpkg or rpm as a mere tool.
if command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; then
    manager=dpkg
elif rpm -q rpm >/dev/null 2>&1; then
    manager=rpm
else
    manager=
fi

# This is also true after an interrupted installation.
is_installed() { # PACKAGE
    case $manager in
    dpkg) dpkg-query -W -f '${db:Status-Abbrev}' "$1" 2>/dev/null | grep -q '^.[^nc]' ;;
    rpm) rpm -q "$1" >/dev/null 2>&1 ;;
    *) false ;;
    esac
}

# Prints nothing after an interrupted installation. rpm then lists two versions.
package_version() { # PACKAGE
    case $manager in
    dpkg) dpkg-query -W -f '${db:Status-Abbrev} ${Version}' "$1" 2>/dev/null | sed -n 's/^.i[^ ]* *//p' ;;
    rpm) rpm -q --qf '%{VERSION} ' "$1" | sed -n 's/^\([^ ]*\) $/\1/p' ;;
    esac
}

installed_format() {
    if is_installed quadhsm-server; then
        [ "$manager" = rpm ] && echo rpm || echo deb
    elif is_installed quadhsm-node || is_installed quadhsm-gateway; then
        echo debian
    elif [ -e $tarball_version ]; then
        echo tarball
    fi
}

installed_version() { # FORMAT DEBIAN-PACKAGE
    case $1 in
    debian) package_version "$2" ;;
    deb | rpm) package_version quadhsm-server ;;
    tarball) cat $tarball_version ;;
    esac
}
