# shellcheck shell=sh
# The lines NAME=VALUE that nodes and gateways have in common. look.c reads them.
. ./system.sh

command -v systemctl >/dev/null || fail 'this host has no systemd; take another system, or set the host up by hand'

# Prints a configuration, and the copy of what was last written there, for edits.h.
show_configuration() { # FILE
    if [ -e "$1" ]; then
        sed 's/^/present=/' "$1"
        printf '\npresent=\n'
    fi
    if [ -e "$1.applied" ]; then
        sed 's/^/applied=/' "$1.applied"
        echo
    fi
}

# Prints what decides which package fits.
show_system() {
    sed -n 's/^ID="*\([^"]*\)"*$/system=\1/p' /etc/os-release 2>/dev/null
    echo "manager=$manager"
    echo "processor=$(uname -m)$([ "$(getconf LONG_BIT 2>/dev/null)" != 32 ] || echo -32bit)"
    [ "$manager" != dpkg ] || echo "architecture=$(dpkg --print-architecture)"
    getconf GNU_LIBC_VERSION 2>/dev/null | tr ' ' =
    [ "$manager" != rpm ] || ! is_installed quadhsm-client || echo rival=quadhsm-client
}

# Prints the installed format and version, and how that compares with VERSION, which may be empty.
show_package() { # DEBIAN-PACKAGE VERSION
    format=$(installed_format)
    installed=$(installed_version "$format" "$1")
    echo "format=$format"
    echo "version=$installed"
    [ -n "$2" ] || return 0
    show_system
    if [ -n "$installed" ] && [ "$installed" != "$2" ]; then
        printf '%s\n' "$installed" "$2" | sort -CV && echo compared=-1 || echo compared=1
    fi
}

# A process keeps the program and the libraries that an upgrade has replaced, and the kernel shows them as deleted.
show_service() { # UNIT
    echo "service=$(systemctl is-active "$1" 2>/dev/null)"
    pid=$(systemctl show --property=MainPID --value "$1" 2>/dev/null)
    case $(readlink "/proc/${pid:-0}/exe") in
    *' (deleted)') echo former=yes ;;
    esac
    ! grep -Eqs '\.so(\.[^/]*)? \(deleted\)$' "/proc/${pid:-0}/maps" || echo libraries=replaced
}
