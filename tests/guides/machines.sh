# Machines with systemd for the guides whose commands run on nodes. Sourced by bash in place of lib.sh, not run.
#
#   run cluster_pair
#   check "the node gets a new key" on alpha 'node rekey'      runs the guide's command as root on that machine
#
# Each node has a machine of tests/lib/unit.sh, with the installed packages' programs and unit. The machines have networks of
# their own, at 10.0.0.1 and up, and the scenario is at 10.0.0.9. All share the home folder $work, so no file must be copied.
# shellcheck shell=bash disable=SC2034,SC2154

# The scenario will see neither the processes of other scenarios nor its own process id, and in_own_group goes by both. So it gets
# control groups of its own first, and sees only these.
if [ "$EUID" -eq 0 ] && [ -z "${QH_GUIDES_GROUP:-}" ] && unshare --cgroup true 2>/dev/null; then
    top_srcdir=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
    # shellcheck source=tests/package/system.sh
    . "$top_srcdir/tests/package/system.sh"
    export QH_GUIDES_GROUP=qh-scenario-guides-$$
    in_own_group "guides-$$" unshare --cgroup "$BASH" "$0" "$@"
fi
# shellcheck source=tests/guides/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
[ -n "${QH_GUIDES_GROUP:-}" ] || skip "the kernel has no namespaces for control groups"
for tree in /sys/fs/cgroup{,/systemd,/unified}; do
    [ ! -d "$tree/$QH_GUIDES_GROUP" ] || run mount --bind "$tree/$QH_GUIDES_GROUP" "$tree"
done
# shellcheck source=tests/guides/operator.sh
. "$top_srcdir/tests/guides/operator.sh"
# shellcheck source=tests/lib/unit.sh
. "$top_srcdir/tests/lib/unit.sh"

net=10.0.0 host=10.0.0.9
machine_extras=() # further options of systemd-nspawn
run ip link add switch address 02:00:00:00:00:09 type bridge
run ip address add "$host/16" dev switch
run ip link set switch up

# Makes the files and the network of a machine.
machine_make() { # NAME ADDRESS
    local root

    root=$(machine_root "$1")
    mkdir -p "$root"/etc/{alternatives,pam.d,ssh} && cp /etc/{passwd,group,sudoers} "$root/etc" &&
        cp -P /etc/alternatives/ip{,6}tables* "$root/etc/alternatives" &&
        { [ ! -e /etc/ld.so.preload ] || cp /etc/ld.so.preload "$root/etc"; } &&
        printf '%s required pam_permit.so\n' auth account session >"$root/etc/pam.d/other" && machine_install "$1" &&
        rm "$root/etc/systemd/system/quadhsmd.service" &&
        ln -sf /lib/systemd/system/quadhsmd.service "$root/etc/systemd/system/multi-user.target.wants" || return
    ip netns add "$1" && ip link add "to-$1" master switch up type veth peer name wire netns "$1" &&
        ip -n "$1" address add "$2/16" dev wire && ip -n "$1" link set wire up && ip -n "$1" link set lo up
}

machine_start() { # NAME
    local -a machine_options=(--network-namespace-path="/run/netns/$1" --bind="$work:$work:norbind" "${machine_extras[@]}")

    machine_boot "$1"
}

# Only a new machine gets its configuration from NAME.yaml. The guides then edit /etc/quadhsm/node.yaml.
node_start() { # NAME
    [ -d "$(machine_root "$1")" ] || { machine_make "$1" "$net.${node_number[$1]}" && machine_configure "$1"; } || return
    if process_runs "$1"; then on_machine "$1" systemctl start quadhsmd; else machine_start "$1"; fi &&
        node_await_answer "$1"
}

# The machine breaks, and a new one will get its name and address.
machine_discard() { # NAME
    node_kill "$1" && ip link delete "to-$1" && ip netns delete "$1" && rm -r "$(machine_root "$1")"
}

node_yaml() { # NAME
    printf '%s/etc/quadhsm/node.yaml' "$(machine_root "$1")"
}

# Puts the section "unlock" on standard input into the node's configuration.
node_unlock_set() { # NAME
    sed -i '/^unlock:/,/^[^ ]/{/^unlock:\|^ /d}' "$(node_yaml "$1")" && cat >>"$(node_yaml "$1")"
}

# Follows the `node rekey` that "prints" has just run.
node_unlock_follow() { # NAME
    local section

    section=$(sed -nE 's/^ *(unlock:)$/\1/p; s/^ +((method|file): .*)/  \1/p' "$work/printed")
    [ -n "$section" ] && node_unlock_set "$1" <<<"$section" && on_machine "$1" systemctl restart quadhsmd
}

on_shell() { # SCRIPT
    typing nsenter --target "${machine_leader[$machine]}" --mount --pid --net --uts --root --wdns="$work" \
        env -i PATH=/usr/sbin:/usr/bin HOME="$work" TERM=dumb PAGER=cat bash -o pipefail -c "$1"
}

on() { # NAME WORDS [WORD=VALUE...]
    local machine=$1

    guide_in on_shell "${@:2}" && nodes_agree
}

status_says() { # PATTERN
    prints "$1" "$quadhsm" cluster status
}
