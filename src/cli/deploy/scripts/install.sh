# shellcheck shell=sh
# Installs packages, whose files come on standard input.
: "${files?}"   # NAME SIZE NAME SIZE ...
: "${back?}"    # yes allows older versions
: "${chaos?}"   # yes adds quadhsm-chaos on a node
: "${gateway?}" # yes installs for a gateway, no for a node
. ./lib/base.sh

set -e
export DEBIAN_FRONTEND=noninteractive
folder=$(mktemp -d /var/tmp/quadhsm.XXXXXX)
trap 'rm -rf "$folder"' EXIT
trap 'exit 1' HUP INT TERM
chmod 755 "$folder"

logged() { # COMMAND...
    "$@" </dev/null >>"$folder/log" 2>&1 9<&-
}

is_installed() { # PACKAGE
    case $(dpkg-query -W -f '${db:Status-Abbrev}' "$1" 2>/dev/null) in
    ?[!nc]*) true ;;
    *) false ;;
    esac
}

# A host gets the packages of its role, and those that it has already. A guest is a gateway on a node's host. It gets
# only its own package, because the others change in the node's turn.
is_wanted() { # PACKAGE
    case $1:$chaos:$role in
    quadhsm-gateway:*:gateway | quadhsm-gateway:*:guest) true ;;
    *:guest | quadhsm-node:*:gateway) false ;;
    quadhsm:* | quadhsm-node:* | quadhsm-chaos:yes:node) true ;;
    *) is_installed "$1" ;;
    esac
}

receive() { # NAME SIZE
    head -c "$2" >"$folder/$1"
    [ "$(stat -c %s "$folder/$1")" = "$2" ] || fail "$1 did not arrive whole"
}

# A package that dpkg was replacing keeps its version, so apt would not install that version again.
mend_half_installed() { # PACKAGE FILE
    state=$(dpkg-query -W -f '${db:Status-Status} ${Version}' "$1" 2>/dev/null) || :
    [ "$state" != "half-installed $(dpkg-deb -f "$2" Version)" ] || logged dpkg --unpack "$2" || :
}

install_chosen() {
    logged apt-get $options install $chosen
}

if [ "$gateway" = no ]; then
    role=node
elif is_installed quadhsm-node; then
    role=guest
else
    role=gateway
fi

chosen=
set -- $files
while [ $# -gt 0 ]; do
    receive "$1" "$2"
    mend_half_installed "${1%%_*}" "$folder/$1"
    ! is_wanted "${1%%_*}" || chosen="$chosen $folder/$1"
    shift 2
done

# quadhsm-chaos needs the quadhsm of its own build, so it is removed if the files lack it.
case $role$chosen in
guest* | */quadhsm-chaos_*) ;;
*) ! is_installed quadhsm-chaos || chosen="$chosen quadhsm-chaos-" ;;
esac

options='-q -y --no-install-recommends -o DPkg::Lock::Timeout=120'
[ "$back" = no ] || options="$options --allow-downgrades"

# An earlier installation may have been interrupted.
case $(dpkg-query -W -f '${db:Status-Status} ' 'quadhsm*' 2>/dev/null) in
*half* | *unpacked*) logged dpkg --configure -a || : ;;
esac
apt-get check </dev/null >/dev/null 2>&1 || options="$options --fix-broken --no-remove"

install_chosen || { logged apt-get -q update && install_chosen; } || {
    tail -n 12 "$folder/log" >&2
    exit 1
}
