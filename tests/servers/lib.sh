# A machine with Debian 13, on which a scenario follows a guide for OpenSSL's provider. Sourced by bash before anything else,
# because it starts the scenario again in namespaces of its own. Needs root, and a mirror until the system is in the cache.
#
# The machine has the command and the module of this build, and shares $work and the network with the scenario. The nodes run
# outside. tests/guides/units.py takes the place of systemd.
# shellcheck shell=bash disable=SC2034,SC2154
set -u

if [ $$ -ne 1 ] || [ -z "${QH_SERVERS_INSIDE:-}" ]; then
    servers_unshare=(unshare --mount --propagation private --net --pid --fork --kill-child --mount-proc)
    top_srcdir=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
    if [ "$EUID" -ne 0 ] || ! "${servers_unshare[@]}" true 2>/dev/null || ! command -v debootstrap >/dev/null; then
        echo "skipped: this needs root, namespaces and debootstrap"
        exit 77
    elif [ "${QH_SANITIZE:-no}" != no ]; then
        echo "skipped: a sanitized build"
        exit 77
    fi
    # shellcheck source=tests/servers/system.sh
    . "$top_srcdir/tests/servers/system.sh"
    servers_system_find || exit 1
    export system_base servers_layer QH_OWN_NETWORK=yes
    QH_SERVERS_INSIDE=yes exec "${servers_unshare[@]}" "$BASH" "$(realpath "$0")" "$@"
fi
ip link set lo up || exit 1
umask 022

# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$top_srcdir/tests/lib/guide.sh"
# shellcheck source=tests/package/system.sh
. "$top_srcdir/tests/package/system.sh"

# The mounts stay out of $work, which is removed at the end.
root=/run/machine/root
libraries=/usr/lib/$(gcc -print-multiarch)
MODULE=$libraries/pkcs11/libquadhsm-pkcs11.so

machine_make() {
    mount -t tmpfs tmpfs /run && system_mount "${root%/*}" "$servers_layer" && chmod 755 "$work" && mkdir -p "$root$work" &&
        mount --bind "$work" "$root$work" && mount --rbind /dev "$root/dev" && mount -t proc proc "$root/proc" &&
        echo "127.0.0.1 localhost $HOSTNAME" >"$root/etc/hosts" && install "$quadhsm" "$root/usr/bin" &&
        install -D -m 644 "$bin/.libs/libquadhsm-pkcs11.so" "$root$MODULE" &&
        { echo '#!/usr/bin/python3' && cat "$top_srcdir/tests/guides/units.py"; } >"$root/usr/local/sbin/systemctl" &&
        chmod 755 "$root/usr/local/sbin/systemctl"
}

# Runs a command on the machine, in $work. QUADHSM_PIN_FILE takes the place of a typed PIN.
inside() { # [NAME=VALUE...] COMMAND...
    env -i "$(command -v chroot)" "$root" env -C "$work" PATH=/usr/local/sbin:/usr/sbin:/usr/bin HOME="$work" \
        QUADHSM_PIN_FILE=/etc/quadhsm.pin QUADHSM_LOG=stderr "$@"
}

inside_bash() { # SCRIPT
    inside bash -o pipefail -c "$1"
}

# The next command may read from either node.
settled() { # COMMAND...
    "$@" && { ! process_runs alpha || ! process_runs beta || nodes_catch_up alpha beta; }
}

# Runs the guide's one command that contains WORDS on the machine.
follow() { # WORDS [WORD=VALUE...] [OPTION...]
    settled guide_in inside_bash "$@"
}

# Runs a command of the guide with each OLD replaced. That does not count as following it.
follow_with() { # WORDS [OLD NEW]...
    local record text

    record=$(guide_find command "$1") || return 127
    text=${record##*$'\t'}
    while shift && [ $# -gt 0 ]; do
        [[ $text == *"$1"* ]] || { fail_later "a command of the guide lacks $1" && return 127; }
        text=${text//"$1"/"$2"}
        shift
    done
    settled inside_bash "$(cat "$work/guide.settings")"$'\n'"$text"
}

# Makes the pair alpha and beta, connects the machine as USER with the PIN of co, and configures OpenSSL and each UNIT as
# provider.md says. That guide stays open.
servers_connect() { # PARTITION USER [UNIT...]
    local unit

    partition=$1
    run machine_make
    run cluster_pair
    run partition_make "$partition"
    run settled client_make www1 "$partition"
    run inside install -d -o "$2" -m 700 /etc/quadhsm
    run inside install -o "$2" -m 600 "$work"/www1/* /etc/quadhsm
    run inside install -o "$2" -m 600 "$pins/co" /etc/quadhsm.pin
    # A busy machine starts nodes slowly.
    echo 'timeout_ms: 30000' >>"$root/etc/quadhsm/client.yaml"
    guide_open doc/guides/provider.md
    guide_text removable "web=$partition" >>"$root/etc/quadhsm/client.yaml"
    guide_text openssl_conf "/usr/lib/x86_64-linux-gnu=$libraries" >"$root/etc/quadhsm/openssl.cnf"
    for unit in "${@:3}"; do
        guide_text '[Service]' | inside systemctl edit "$unit"
    done
}

cd "$work" || exit 1
