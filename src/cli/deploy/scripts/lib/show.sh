# shellcheck shell=sh
# The lines NAME=VALUE that nodes and gateways have in common. host.c reads them.
. ./base.sh

command -v dpkg-query >/dev/null && command -v systemctl >/dev/null || fail 'this is no Debian with systemd'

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

# Prints the installed version, and how it compares with VERSION, which may be empty.
show_package() { # PACKAGE VERSION
    installed=$(dpkg-query -W -f '${db:Status-Abbrev} ${Version}' "$1" 2>/dev/null | sed -n 's/^.i[^ ]* *//p')
    echo "version=$installed"
    if [ -n "$2" ] && [ -n "$installed" ]; then
        ! dpkg --compare-versions "$installed" lt "$2" || echo compared=-1
        ! dpkg --compare-versions "$installed" gt "$2" || echo compared=1
    fi
}

# A process keeps the program and the libraries that dpkg has replaced, and the kernel shows them as deleted.
show_service() { # UNIT
    echo "service=$(systemctl is-active "$1" 2>/dev/null)"
    pid=$(systemctl show --property=MainPID --value "$1" 2>/dev/null)
    case $(readlink "/proc/${pid:-0}/exe") in
    *' (deleted)') echo former=yes ;;
    esac
    ! grep -Eqs '\.so(\.[^/]*)? \(deleted\)$' "/proc/${pid:-0}/maps" || echo libraries=replaced
}
