# Light hosts on loopback for the scenarios of `quadhsm deploy`. Sourced by bash before anything else, because it starts the
# scenario again in a network that has only loopback. Needs root. A scenario reads like this:
#
#   . "$(dirname "$0")/hosts.sh"
#   run hosts_make alpha beta gamma delta gate1
#   describe alpha:east beta:east gamma:west delta:west gate1:gateway    # writes $file; append more keys to it
#   run cluster_deploy
#   run signer_start
#   host_off gamma
#   run host_wipe gamma
#   check "a node is rebuilt" with_officers deploy replace gamma --yes
#   check "it runs" remote gamma 'systemctl is-active quadhsmd'
#   check "no signature failed" signer_is_content
#   finish
#
# This file has the hosts, and operator.sh has the rest. A host is a real sshd at ${address[NAME]}, in namespaces for mounts and
# processes, so all its processes end with it. Its /etc, /mnt, /run, /tmp, /usr/sbin and /var are in $work/hosts/NAME, and
# its services log to /var/log/UNIT.log. All hosts share $work/srv as /srv. The scripts of host/ stand in for systemd and apt,
# which installs the programs of this build. node_status and its relatives of cluster.sh work with the name of a host.
# tests/package/ has whole systems.
# shellcheck shell=bash
PATH=$PATH:/usr/sbin:/sbin
if [ "${QH_NETWORK_OF:-}" != $$ ] && [ "$EUID" -eq 0 ] && unshare --net --pid --fork --mount-proc true 2>/dev/null; then
    QH_NETWORK_OF=$$ exec unshare --net "$BASH" "$0" "$@"
fi
# shellcheck source=tests/deploy/operator.sh
. "$(dirname "${BASH_SOURCE[0]}")/operator.sh"
[ "${QH_NETWORK_OF:-}" = $$ ] || skip "this needs root"
need curl dpkg-query ip openssl pgrep socat ssh ssh-keygen sshd
declare -A address=()

# ---- the files that all hosts share

# Hosts see this folder as /opt. It has copies, because their users may be unable to enter the build's folder.
stock_make() {
    local stock=$work/stock path name

    mkdir -p "$stock/units" && cp "$bin"/quadhsm{,d,-gateway} "$(command -v sshd)" "$top_srcdir"/tests/deploy/host/*.sh "$stock" &&
        cp "$top_srcdir/packaging/tmpfiles.d/quadhsm.conf" "$stock/quadhsm-node.tmpfiles" &&
        cp "$top_srcdir/packaging/tmpfiles.d/quadhsm-gateway.conf" "$stock/quadhsm-gateway.tmpfiles" || return
    [[ ${LD_PRELOAD:-} != */quickhash.so ]] || cp "$LD_PRELOAD" "$stock" || return
    for path in "$top_srcdir"/conf/*.service.in; do
        name=${path##*/}
        sed -E 's|@s?bindir@|/usr/sbin|g' "$path" >"$stock/units/${name%.in}" || return
    done
    chmod -R a+rX "$stock"
}

ssh_configure() {
    ssh-keygen -q -t ed25519 -N '' -f "$work/stock/host_key" && ssh-keygen -q -t ed25519 -N '' -f "$work/id" &&
        cp "$work/id.pub" "$work/stock" || return
    printf '%s\n' 'HostKey /opt/host_key' 'AuthorizedKeysFile /opt/id.pub' 'StrictModes no' 'UsePAM no' 'PidFile none' \
        'LogLevel ERROR' 'SetEnv QUADHSM_LOG=syslog=/dev/null' 'Subsystem sftp internal-sftp' >"$work/stock/sshd_config"
    echo "* $(cut -d' ' -f1,2 "$work/stock/host_key.pub")" >"$work/known_hosts"
    printf '%s\n' 'User root' "IdentityFile $work/id" 'IdentitiesOnly yes' 'IdentityAgent none' 'BatchMode yes' \
        'KexAlgorithms curve25519-sha256' "UserKnownHostsFile $work/known_hosts" "ControlPath $work/ssh-%h" >"$work/ssh_config"
}

hosts_prepare() {
    at_end hosts_end
    ip link set lo up && stock_make && ssh_configure && mkdir -m 1777 "$work/srv" && mkdir "$work/packages" &&
        touch "$work/packages"/quadhsm{,-node,-gateway}_1_all.deb
}

# A scenario that has failed prints the ends of $work/*.log.
hosts_end() {
    local name log

    for name in "${!address[@]}"; do
        host_off "$name"
        for log in "$work/hosts/$name"/var/log/quadhsm*.log; do
            [ ! -e "$log" ] || ln -s "$log" "$work/$name-${log##*/}"
        done
    done
}

# ---- hosts

# Writes the disk of a host that has no package of ours.
host_format() ( # NAME
    umask 022
    rm -rf "$work/hosts/$1" && mkdir -p "$work/hosts/$1" && cd "$work/hosts/$1" &&
        mkdir -p etc/{alternatives,systemd/system} mnt usr/sbin var/{backups,lib/dpkg/updates,log,root} &&
        mkdir -m 1777 tmp var/tmp && touch var/lib/dpkg/status var/log/systemctl.log &&
        cp -P /etc/ld.so.cache etc && cp -P /etc/alternatives/awk etc/alternatives && ln -s /opt/sshd usr/sbin || exit
    for name in apt-get journalctl runuser systemctl; do
        ln -s "/opt/$name.sh" "usr/sbin/$name" || exit
    done
    printf '%s\n' 'root:*:0:0::/var/root:/bin/sh' 'sshd:*:900:900::/run/sshd:/bin/false' \
        'quadhsm:*:901:901::/var/lib/quadhsm:/bin/false' 'quadhsm-gateway:*:902:902::/var/lib/quadhsm-gateway:/bin/false' >etc/passwd
    printf '%s\n' root:x:0: quadhsm:x:901: quadhsm-gateway:x:902: >etc/group
    [ ! -e "$work/stock/quickhash.so" ] || echo /opt/quickhash.so >etc/ld.so.preload
)

# Boots hosts, which start their configured services. All ssh commands share one connection to each host.
host_on() { # NAME...
    local name root

    for name in "$@"; do
        root=$work/hosts/$name
        rm -rf "$root/run" "$work/ssh-${address[$name]}" && install -d "$root"/run{,/sshd,/units} || return
        process_start "$name" env -i PATH=/usr/sbin:/usr/bin:/bin QUADHSM_LOG=syslog=/dev/null \
            unshare --pid --fork --kill-child --mount-proc --propagation private "$work/stock/init.sh" "$root" "${address[$name]}"
        process_soon "$name" listens "${address[$name]}" 22 || return
        process_start "$name-ssh" ssh -F "$work/ssh_config" -q -M -N "${address[$name]}"
        process_soon "$name-ssh" test -S "$work/ssh-${address[$name]}" || return
    done
}

# Cuts the power. The first process of a namespace ends after all others, and unshare waits for it.
host_off() { # NAME...
    local name

    for name in "$@"; do
        process_stop "$name-ssh"
        process_runs "$name" || continue
        kill -s KILL "$(pgrep -P "${process_pid[$name]}")"
        process_wait "$name"
    done
    return 0
}

# Puts empty machines in the place of these hosts, and boots them.
host_wipe() { # NAME...
    local name

    host_off "$@"
    for name in "$@"; do
        host_format "$name" && host_on "$name" || return
    done
}

# Boots empty hosts, each at a new address. A former host of the same name is gone.
hosts_make() { # NAME...
    local name

    [ -d "$work/stock" ] || hosts_prepare || return
    for name in "$@"; do
        hosts_made=$((${hosts_made:-0} + 1))
        address[$name]=$net.$hosts_made
    done
    host_wipe "$@"
}

remote() { # NAME COMMAND
    ssh -F "$work/ssh_config" "${address[$1]}" "$2"
}

socket() { # NAME
    printf '%s/hosts/%s/run/quadhsm/control.sock' "$work" "$1"
}

# Prints how often a node was stopped or restarted on these hosts.
node_stops() { # NAME...
    local name

    for name in "$@"; do
        cat "$work/hosts/$name/var/log/systemctl.log"
    done | awk '$0 == "stop quadhsmd" { count++ } END { print count + 0 }'
}
