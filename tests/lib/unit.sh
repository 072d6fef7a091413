# Runs the nodes of a scenario under the shipped systemd unit, with its sandbox. Sourced by bash after production.sh, not
# run. It needs root and systemd-nspawn, and skips the scenario otherwise.
#
# Each node has a machine of its own: a container with systemd, this machine's /usr for reading, and the scenario's
# network. The unit, the user and the directories are those of `make install`. The functions of cluster.sh keep their
# meaning: node_start boots the machine if need be, node_stop stops the unit, and node_kill cuts the machine's power.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=tests/package/system.sh
. "$top_srcdir/tests/package/system.sh"
[ "$EUID" -eq 0 ] && [ -n "$QH_HOSTS" ] || skip "this needs root and namespaces"
[ "${QH_SANITIZE:-no}" = no ] || skip "the sandbox of the unit has no room for sanitizers"
[ -L /lib ] && [ -x /lib/systemd/systemd ] || skip "this needs systemd in /usr"
need journalctl nsenter pgrep systemd-nspawn

declare -A machine_leader=()
machine_options=() # further options of systemd-nspawn

machine_root() { # NAME
    printf '%s/machines/%s' "$work" "$1"
}

# Runs a command on the machine of a node.
on_machine() { # NAME COMMAND...
    nsenter --target "${machine_leader[$1]}" --mount --pid --root --wdns=/ env -i PATH=/usr/sbin:/usr/bin "${@:2}"
}

unit_is() { # NAME PROPERTY PATTERN
    prints "^$3\$" on_machine "$1" systemctl show --value --property="$2" quadhsmd
}

# A system that starts nothing but the journal and the node.
machine_install() ( # NAME
    umask 022
    root=$(machine_root "$1")
    units=$root/etc/systemd/system
    mkdir -p "$root"/{usr,opt,var/log/journal,etc/{sysusers.d,tmpfiles.d}} \
        "$units"/{sysinit,multi-user}.target.wants || return 1
    for folder in bin lib lib64 sbin; do
        [ ! -L "/$folder" ] || cp -P "/$folder" "$root" || return 1
    done
    cp -L /etc/os-release /etc/ld.so.cache /etc/nsswitch.conf "$root/etc" &&
        cp "$top_srcdir"/packaging/sysusers.d/* "$root/etc/sysusers.d" &&
        cp "$top_srcdir"/packaging/tmpfiles.d/* "$root/etc/tmpfiles.d" &&
        systemd-sysusers --root="$root" && systemd-tmpfiles --root="$root" --create &&
        systemd-machine-id-setup --root="$root" &&
        sed 's|@sbindir@|/opt|' "$top_srcdir/conf/quadhsmd.service.in" >"$units/quadhsmd.service" &&
        systemctl --root="$root" enable quadhsmd &&
        ln -s /usr/lib/systemd/system/systemd-journal{d,-flush}.service "$units/sysinit.target.wants"
)

# NAME.yaml, with the paths that the unit allows.
machine_configure() { # NAME
    sed "s|^data: .*|data: /var/lib/quadhsm\ncontrol: /run/quadhsm/control.sock|
        s|$work/$1\.key|/etc/quadhsm/node-keys/unlock.key|" "$work/$1.yaml" >"$(machine_root "$1")/etc/quadhsm/node.yaml"
}

machine_answers() { # NAME
    machine_leader[$1]=$(system_leader "$1") && on_machine "$1" systemctl is-active basic.target
}

machine_boot() { # NAME
    local -a options=(--machine="$1" --bind-ro=/usr --bind-ro="$QH_HOSTS:/etc/hosts"
        --bind-ro="${node_daemon[$1]:-$bin/quadhsmd}:/opt/quadhsmd")
    local folder

    for folder in /usr/lib/systemd/system/{sysinit,sockets,timers,multi-user}.target.wants; do
        [ ! -d "$folder" ] || options+=(--tmpfs="$folder")
    done
    system_start "$1" "$(machine_root "$1")" "${options[@]}" "${machine_options[@]}" systemd.unit=multi-user.target
    process_soon "$1" machine_answers "$1"
}

# The journals take the place of the logs that a failed scenario shows.
machines_end() {
    local name

    for name in "${!machine_leader[@]}"; do
        node_kill "$name"
        journalctl --directory="$(machine_root "$name")/var/log/journal" --output=cat >"$work/$name-journal.log" 2>&1
    done
}
at_end machines_end

socket() { # NAME
    printf '/proc/%s/root/run/quadhsm/control.sock' "${machine_leader[$1]:-none}"
}

node_key_file() { # NAME
    printf '%s/etc/quadhsm/node-keys/unlock.key' "$(machine_root "$1")"
}

node_start() { # NAME
    { [ -d "$(machine_root "$1")" ] || machine_install "$1"; } && machine_configure "$1" || return 1
    if process_runs "$1"; then
        on_machine "$1" systemctl start quadhsmd
    else
        machine_boot "$1"
    fi && node_await_answer "$1"
}

node_stop() { # NAME
    on_machine "$1" systemctl stop quadhsmd && node_await_missed "$1"
}

# The first process of a machine is gone when all others are.
node_kill() { # NAME...
    local name

    for name in "$@"; do
        process_runs "$name" || continue
        process_stop "$name" KILL
        soon not test -e "/proc/${machine_leader[$name]}/root" && node_await_missed "$name" || return 1
    done
}

run machine_install trial
(in_own_group "trial-$$" systemd-nspawn --quiet --directory="$(machine_root trial)" --bind-ro=/usr --register=no \
    --keep-unit --link-journal=no --resolv-conf=off true) >"$work/nspawn.out" 2>&1 </dev/null ||
    skip "systemd-nspawn cannot start a container here: $(tail -n 1 "$work/nspawn.out")"
