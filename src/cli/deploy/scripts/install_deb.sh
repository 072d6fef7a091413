# shellcheck shell=sh
# Installs Debian's packages or the portable .deb with apt.
: "${back?}"    # yes allows older versions
: "${chaos?}"   # yes adds quadhsm-chaos on a node
: "${gateway?}" # yes installs for a gateway, no for a node
. ./lib/install.sh

set -e
export DEBIAN_FRONTEND=noninteractive

# A host gets the packages of its role, and those that it has already. A guest is a gateway on a node's host. It gets
# only its own package, because the others change in the node's turn.
is_wanted() { # PACKAGE
    case $1:$chaos:$role in
    quadhsm-server:* | quadhsm-gateway:*:gateway | quadhsm-gateway:*:guest) true ;;
    *:guest | quadhsm-node:*:gateway) false ;;
    quadhsm:* | quadhsm-node:* | quadhsm-chaos:yes:node) true ;;
    *) is_installed "$1" ;;
    esac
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
for path in "$folder"/*.deb; do
    name=${path##*/}
    mend_half_installed "${name%%_*}" "$path"
    ! is_wanted "${name%%_*}" || chosen="$chosen $path"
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

install_chosen || { logged apt-get -q update && install_chosen; } || fail_with_log
