# Gives a scenario an /etc/hosts of its own, so that the C library resolves its host names without a name server.
# Sourced by bash before anything else, because it starts the scenario again in a mount namespace. Without root that
# needs a user namespace, in which the scenario keeps its user.
#
# Afterwards $QH_HOSTS is the file that the scenario sees as /etc/hosts. It is empty if the kernel allows no namespace.
# shellcheck shell=bash

# Runs in the new namespace. The process id stays, because scenario.sh makes the scenario's addresses from it.
own_hosts_enter() { # USER GROUP COMMAND...
    local folder

    folder=$(mktemp -d "${TMPDIR:-/tmp}/qh-hosts.XXXXXX") || exit 1
    export QH_HOSTS=$folder/hosts
    echo '127.0.0.1 localhost' >"$QH_HOSTS"
    { grep -v '^hosts:' /etc/nsswitch.conf && echo 'hosts: files'; } >"$folder/nsswitch.conf"
    chmod 644 "$folder"/*
    mount --bind "$QH_HOSTS" /etc/hosts && mount --bind "$folder/nsswitch.conf" /etc/nsswitch.conf || exit 1
    # nscd would answer from the file of the machine.
    [ ! -d /run/nscd ] || mount -t tmpfs tmpfs /run/nscd || exit 1
    [ "$1" -ne 0 ] || exec "${@:3}"
    exec unshare --map-user="$1" --map-group="$2" "${@:3}"
}

# QH_HOSTS_OF tells this scenario from another one that has started it.
if [ "${QH_HOSTS_OF:-}" != $$ ]; then
    export QH_HOSTS_OF=$$ QH_HOSTS=
    own_hosts_unshare=(unshare --mount --propagation private)
    [ "$EUID" -eq 0 ] || own_hosts_unshare+=(--map-root-user)
    if "${own_hosts_unshare[@]}" mount --bind /etc/hosts /etc/hosts 2>/dev/null; then
        exec "${own_hosts_unshare[@]}" "$BASH" -c "$(declare -f own_hosts_enter)"'; own_hosts_enter "$@"' bash \
            "$EUID" "$(id -g)" "$BASH" "$0" "$@"
    fi
fi
