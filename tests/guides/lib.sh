# A machine with Quadhsm's Debian packages, on which a scenario follows a guide. Sourced by bash before anything else, because it
# starts the scenario again in namespaces of its own. Needs root, and the packages in QH_PACKAGES. A scenario reads like this:
#
#   . "$(dirname "$0")/lib.sh"
#   guides_cluster web www-data
#   guide_open doc/guides/tls-servers.md
#   check "a key is made" guide_sh 'key generate'
#   guide_text 'listen 443' >/etc/nginx/conf.d/site.conf
#   guide_close
#   finish
#
# The scenario sees this machine's programs, and may write below /etc, /home, /opt, /root, /run, /srv, /usr and /var. These
# changes and all processes end with the scenario. The network has only loopback, and names come only from /etc/hosts.
# $work is the working directory and root's home. systemd does not run.
#
# cluster.sh and guide.sh are sourced, and $bin leads to the installed programs. production.sh and the libraries of
# tests/interop/ may be sourced afterwards.
# shellcheck shell=bash disable=SC2034
set -u

# An overlay hides the mounts below it, so the FOLDERs are mounted again.
guides_mount() { # FOLDER...
    local folder layers=/run/.layers

    mount -t tmpfs -o mode=755 tmpfs /run && mkdir -m 1777 /run/lock || return
    for folder in "$@"; do
        mkdir -p "$layers/kept/${folder//\//_}" && mount --bind "$folder" "$layers/kept/${folder//\//_}" || return
    done
    for folder in /etc /home /opt /root /srv /usr /var; do
        mkdir -p "$layers$folder"/{upper,work} && chmod --reference="$folder" "$layers$folder/upper" &&
            mount -t overlay -o "lowerdir=$folder,upperdir=$layers$folder/upper,workdir=$layers$folder/work" overlay "$folder" ||
            return
    done
    for folder in "$@"; do
        mkdir -p "$folder" && mount --bind "$layers/kept/${folder//\//_}" "$folder" || return
    done
}

# Only the first process of the new namespaces may mount, whatever the environment says.
if [ $$ -ne 1 ] || [ -z "${QH_GUIDES_INSIDE:-}" ]; then
    guides_unshare=(unshare --mount --propagation private --net --uts --ipc --pid --fork --kill-child --mount-proc)
    top_srcdir=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
    top_builddir=$(cd "${top_builddir:-.}" && pwd)
    QH_PACKAGES=$(realpath -m "${QH_PACKAGES:-$top_srcdir/build/package}")
    if [ "$EUID" -ne 0 ] || ! "${guides_unshare[@]}" true 2>/dev/null; then
        echo "skipped: this needs root, and namespaces"
        exit 77
    elif ! compgen -G "$QH_PACKAGES/quadhsm_*.deb" >/dev/null; then
        echo "skipped: $QH_PACKAGES has no packages; run scripts/package"
        exit 77
    fi
    export top_srcdir top_builddir QH_PACKAGES QH_CACHE=${QH_CACHE:-$HOME/.cache/quadhsm}
    QH_GUIDES_INSIDE=yes exec "${guides_unshare[@]}" "$BASH" "$(realpath "$0")" "$@"
fi
mkdir -p "$QH_CACHE" && guides_mount "$top_srcdir" "$top_builddir" "$QH_PACKAGES" "$QH_CACHE" && ip link set lo up || exit 1
unset LD_PRELOAD "${!XDG_@}" "${!QUADHSM_@}" "${!SSH_@}"
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export QH_OWN_NETWORK=yes QH_HOSTS=/etc/hosts QH_HOSTS_OF=$$ # network.sh and own-hosts.sh have nothing left to do
umask 022

# shellcheck source=tests/lib/cluster.sh
. "$top_srcdir/tests/lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$top_srcdir/tests/lib/guide.sh"

bin=/run/.programs
quadhsm=/usr/bin/quadhsm
MODULE=/usr/lib/$(gcc -print-multiarch)/pkcs11/libquadhsm-pkcs11.so

# ---- the machine

# Puts the script on standard input in the place of a program that cannot run here.
stand_in() { # PROGRAM
    rm -f "/usr/local/sbin/$1" && { echo '#!/bin/bash' && cat; } >"/usr/local/sbin/$1" && chmod 755 "/usr/local/sbin/$1" && hash -r
}

guides_machine() {
    local quickhash=$top_builddir/tests/lib/.libs/quickhash.so

    chmod 755 "$work" && rm -f /etc/hosts && echo "127.0.0.1 localhost $HOSTNAME" >/etc/hosts &&
        sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf && sed -i "/^root:/s,:/root:,:$work:," /etc/passwd &&
        dpkg --install --no-triggers --force-unsafe-io "$QH_PACKAGES"/{libquadhsm{0,-dev},quadhsm{,-node,-gateway,-chaos}}_*.deb &&
        mkdir -p "$bin/.libs" && ln -s /usr/{,s}bin/quadhsm* "$top_builddir"/{tests,tools} "$bin" && ln -s "$MODULE" "$bin/.libs" ||
        return
    # Services and other users do not inherit LD_PRELOAD, and all nodes must hash alike.
    [ ! -f "$quickhash" ] || { cp "$quickhash" /usr/local/lib && echo /usr/local/lib/quickhash.so >>/etc/ld.so.preload; } || return
    # There is no mirror, so a package that is named without its file must be there already.
    stand_in apt <<'END' && ln -s apt /usr/local/sbin/apt-get
[ "$1" = install ] || exit 100
files=()
for word in "${@:2}"; do
    case $word in
    -*) ;;
    */*.deb) files+=("$word") ;;
    *) dpkg-query --show --showformat '${Status}' "$word" | grep -q 'ok installed' || { echo "$word is missing" && exit 100; } ;;
    esac
done
[ "${#files[@]}" -eq 0 ] || dpkg --install --no-triggers --force-unsafe-io --skip-same-version "${files[@]}"
END
}

# ---- commands

# Runs a command on the administrator's machine, where the security officer's password needs no typing.
as_admin() { # COMMAND...
    QUADHSM_CONFIG=$work/admin/client.yaml QUADHSM_PASSWORD_FILE=$so_password QUADHSM_PIN_FILE='' "$@"
}

officer() { # COMMAND...
    as_admin "$quadhsm" "$@" --password-file "$so_password"
}

# Runs a command that changes records, and waits until the running nodes have the change. The next command may read from any.
settled() { # COMMAND...
    local name running=()

    "$@" || return
    for name in "${!node_number[@]}"; do
        ! process_runs "$name" || [ "${node_role[$name]}" = witness ] || running+=("$name")
    done
    nodes_catch_up "${running[@]}"
}

# ---- the set-up that the guides share

# Makes the pair alpha and beta, and follows applications.md, which stays open. Afterwards this is the application's machine:
# the client www1 is in /etc/quadhsm, with openssl.cnf, and the PIN of co is $PIN and in /etc/quadhsm.pin. USER owns them.
# QUADHSM_CONFIG is unset, and QUADHSM_PIN_FILE takes the place of a typed PIN. The partition has the rule fixed-keys only with
# QH_LIMITED (guide-keys.sh), so that the programs are tested both ways.
guides_cluster() { # [PARTITION [USER]], by default web and www
    local user=${2:-www}
    local -A guide_value=([web]=${1:-web} [www]=$user)

    partition=${1:-web} PIN_FILE=/etc/quadhsm.pin PIN=$(cat "$pins/co") SO_PIN=$(cat "$pins/po")
    id "$user" >/dev/null 2>&1 || run useradd "$user"
    run cluster_pair
    guide_open doc/guides/applications.md
    run settled as_admin guide_sh 'partition create'
    run settled as_admin guide_sh '--role po' --new-pin-file "$pins/po"
    run settled as_admin guide_sh '--role co' --pin-file "$pins/po" --new-pin-file "$pins/co"
    run settled as_admin guide_sh 'client enroll'
    unset QUADHSM_CONFIG
    run ln -s "$QH_PACKAGES"/*.deb .
    run guide_sh 'apt install'
    run guide_sh 'install -d'
    run guide_sh 'www1/*'
    # A busy machine starts nodes slowly.
    echo 'timeout_ms: 30000' >>/etc/quadhsm/client.yaml
    run guide_sh 'client check'
    run guide_limit_client /etc/quadhsm/client.yaml
    run rm -r www1 ./*.deb
    run guide_sh /etc/quadhsm.pin
    echo "$PIN" >"$PIN_FILE"
    guide_text openssl_conf >/etc/quadhsm/openssl.cnf
    export QUADHSM_PIN_FILE=$PIN_FILE
}

# A program that starts during an outage, and lists the slots only once, otherwise waits just 2 seconds for a node.
slot_make_not_removable() {
    printf 'pkcs11:\n  slots: [{partition: %s, slot: 0, removable: false}]\n' "$partition" >>/etc/quadhsm/client.yaml
}

export HOME=$work
cd "$work" || exit 1
run guides_machine
