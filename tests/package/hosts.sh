# Hosts with Debian, systemd and sshd for the scenarios of `quadhsm deploy`, and what an operator does with them. Sourced
# by bash, not run. A scenario sets the addresses of its hosts, 10.77.0.x, and writes pair.yaml:
#
#   . "$(dirname "$0")/hosts.sh"
#   address=([alpha]=10.77.0.1 [beta]=10.77.0.2)
#   hosts_make
#   check "a cluster is made" deploy_officer apply
#   finish
#
# Needs root for debootstrap and systemd-nspawn. The hosts and the scenario have a network of their own, without a way out.
# QH_PACKAGES names a folder with the packages, if they are not to be built from this tree.
# shellcheck shell=bash
# shellcheck source=tests/operate/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../operate/lib.sh"
# shellcheck source=tests/package/system.sh
. "$(dirname "${BASH_SOURCE[0]}")/system.sh"
declare -A address=()

# ---- what needs the network of this machine

# Packages that were made from this commit can be used again.
packages_find() {
    packages=${QH_PACKAGES:-$top_srcdir/build/package}
    compgen -G "$packages/quadhsm-node_$("$top_srcdir/scripts/version")_*.deb" >/dev/null ||
        [ -n "${QH_PACKAGES:-}" ] || "$top_srcdir/scripts/package"
}

# Starts the scenario again in a network and with mounts of its own, which end with it.
hosts_enter() {
    local layer

    run system_base_find
    [ -z "${QH_DEPLOY_LAYER:-}" ] || return 0
    run packages_find
    layer=$(system_layer "$packages" 2>"$work/layer.log") || give_up "there is no system for the hosts"
    [ -n "${QH_KEEP:-}" ] || rm -rf "$work"
    exec env QH_DEPLOY_LAYER="$layer" QH_PACKAGES="$packages" \
        unshare --net --mount --propagation private "$0"
}

# ---- the hosts

switch_make() {
    ip link set lo up && ip link add switch type bridge && ip address add 10.77.0.254/24 dev switch &&
        ip link set switch up
}

# Everybody who may log in does so with this key. Nobody's host key is known until it is written down here.
host_prepare() { # NAME
    local root=$work/$1/root

    echo "$1" >"$root/etc/hostname"
    echo "127.0.0.1 localhost $1" >"$root/etc/hosts"
    rm -f "$root"/etc/ssh/ssh_host_*
    ssh-keygen -q -t ed25519 -N '' -f "$root/etc/ssh/ssh_host_ed25519_key" &&
        printf '%s %s\n' "${address[$1]}" "$(cut -d ' ' -f 1,2 "$root/etc/ssh/ssh_host_ed25519_key.pub")" \
            >>"$work/known_hosts.later" &&
        mkdir -p "$root/root/.ssh" && chmod 700 "$root/root/.ssh" && cp "$work/id.pub" "$root/root/.ssh/authorized_keys" &&
        chroot "$root" useradd --create-home --shell /bin/bash helper &&
        cp -r "$root/root/.ssh" "$root/home/helper" && chroot "$root" chown -R helper: /home/helper/.ssh &&
        echo 'helper ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/helper"
}

host_connect() { # NAME
    local leader

    leader=$(system_leader "$1") &&
        nsenter --target "$leader" --net ip address replace "${address[$1]}/24" dev host0 &&
        nsenter --target "$leader" --net ip link set host0 up
}

hosts_leave() {
    cd / && for name in "${!address[@]}"; do
        process_stop "$name" KILL
        ! mountpoint -q "$work/$name/root" || umount --lazy "$work/$name/root"
    done
}

host_format() { # NAME
    system_mount "$work/$1" "$QH_DEPLOY_LAYER" && host_prepare "$1"
}

host_on() { # NAME...
    local name

    for name in "$@"; do
        system_start "$name" "$work/$name/root" --machine="$name" --network-bridge=switch
        process_soon "$name" host_connect "$name" || return
    done
    for name in "$@"; do
        soon listens "${address[$name]}" 22 || return
    done
}

# Cuts the cable first, so that the other hosts get no reset, and then the power.
host_off() { # NAME...
    local name leader

    for name in "$@"; do
        process_runs "$name" || continue
        leader=$(system_leader "$name") && ip link delete "vb-$name" || return
        process_stop "$name" KILL
        soon test ! -d "/proc/$leader" || return
    done
}

# With this, node_status and its relatives of cluster.sh work with the name of a host.
socket() { # NAME
    printf '/proc/%s/root/run/quadhsm/control.sock' "$(system_leader "$1")"
}

# Puts empty machines in the place of these hosts, and boots them.
host_wipe() { # NAME...
    local name

    host_off "$@" || return
    for name in "$@"; do
        umount --lazy "$work/$name/root" && rm -rf "${work:?}/$name"/{upper,work} && host_format "$name" || return
    done
    host_on "$@"
}

# Boots the hosts. From here on the scenario is in $work, so that paths are short, as an operator would have them.
hosts_make() {
    local name

    [ "$(id -u)" -eq 0 ] || skip "this needs root"
    need debootstrap dpkg-buildpackage ip nsenter ssh ssh-keygen systemd-nspawn unshare python3
    hosts_enter
    cd "$work" || give_up "$work is gone"
    mkdir packages
    run cp "$QH_PACKAGES"/*.deb packages
    version=$(dpkg-deb -f packages/quadhsm-node_*.deb Version)
    run ssh-keygen -q -t ed25519 -N '' -f id
    cat >"$work/ssh_config" <<END
Host *
    User root
    IdentityFile $work/id
    UserKnownHostsFile $work/known_hosts
    GlobalKnownHostsFile /dev/null
END
    run switch_make
    at_end hosts_leave
    for name in "${!address[@]}"; do
        run host_format "$name"
    done
    run host_on "${!address[@]}"
}

# ---- packages of other builds

# The packages of this build as if they were of another one: the version is as long, so it can be replaced everywhere.
packages_copy() { # FOLDER VERSION
    local package unpacked=$work/unpacked

    mkdir -p "$1"
    for package in packages/quadhsm{,-node,-chaos,-gateway}_*.deb; do
        rm -rf "$unpacked"
        dpkg-deb -R "$package" "$unpacked" &&
            grep -rlaF "$version" "$unpacked" | xargs sed -i "s/$version/$2/g" &&
            { [ "$1" != broken ] || daemon_break "$unpacked/usr/sbin/quadhsmd"; } &&
            dpkg-deb -Zgzip -b "$unpacked" "$1/" || return
    done
}

# The packages as the release had them, with quadhsm-chaos inside the package quadhsm.
packages_unsplit() { # FOLDER VERSION
    local unpacked=$work/unpacked

    packages_copy "$1" "$2" && rm -rf "$unpacked" &&
        dpkg-deb -R "$1"/quadhsm_*.deb "$unpacked" && dpkg-deb -x "$1"/quadhsm-chaos_*.deb "$unpacked" &&
        rm "$1"/quadhsm{,-chaos}_*.deb && dpkg-deb -Zgzip -b "$unpacked" "$1/"
}

# This daemon runs as a witness only.
daemon_break() { # FILE
    [ -e "$1" ] || return 0
    mv "$1" "$1.whole" && cat >"$1" <<'END' && chmod 755 "$1"
#!/bin/sh
grep -q '^role: witness' /etc/quadhsm/node.yaml && exec /usr/sbin/quadhsmd.whole "$@"
echo "this build is broken"
exit 70
END
}

# ---- what an operator does

deploy() { # COMMAND [OPTION...]
    "$quadhsm" deploy "$1" pair.yaml "${@:2}"
}

deploy_officer() { # COMMAND [OPTION...]
    deploy "$@" --password-file "$so_password"
}

# Waits for a step of the apply that runs as process NAME. Before that step it installs or restarts on several hosts, so
# it needs much longer than process_soon gives a program to start.
apply_reaches() { # NAME COMMAND...
    wait_while_runs "$1" 120 "${@:2}" || { tail -n 20 "$work/$1.log" && false; }
}

remote() { # NAME COMMAND
    ssh -F "$work/ssh_config" -o BatchMode=yes "root@${address[$1]}" "$2"
}

# The host store is the SFTP server. The key of its user opens no other host.
store_prepare() {
    ssh-keygen -q -t ed25519 -N '' -f store.key && remote store 'cat >/home/helper/.ssh/authorized_keys' <store.key.pub || return
    export RCLONE_CONFIG=$work/rclone.conf
    printf '%s\n' '[store]' 'type = sftp' "host = ${address[store]}" 'user = helper' \
        "key_pem = $(awk '{ printf "%s\\n", $0 }' store.key)" >"$RCLONE_CONFIG"
}

chaos_is_from() { # PACKAGE
    local name

    for name in "${!address[@]}"; do
        [ "$(remote "$name" 'test -x /usr/bin/quadhsm-chaos && dpkg-query -S /usr/bin/quadhsm-chaos')" = \
            "$1: /usr/bin/quadhsm-chaos" ] || return
    done
}

all_run() { # VERSION
    deploy status --json | python3 -c 'import json, sys
hosts = json.load(sys.stdin)["hosts"]
sys.exit(not all(host["package"] == sys.argv[1] and host["state"] == "ready" and not host["former_build"]
                 for host in hosts))' "$1"
}
