# Two Kubernetes clusters without a common DNS, as the contexts "east" and "west". Sourced by bash before anything else, not run.
#
#   east 10.1.0.0/16 ---- the scenario, a router with the address 10.3.0.1 ---- west 10.2.0.0/16
#
#   regions_start
#   region_cut east     drops all its packets silently
#   region_mend east
# shellcheck shell=bash
# shellcheck source=tests/containers/release.sh
. "$(dirname "${BASH_SOURCE[0]}")/release.sh"
need rclone

in_region() { nsenter "--net=/run/netns/$1" "${@:2}"; } # NAME COMMAND...

region_link() { # NAME NETWORK
    ip netns add "$1" && ip link add "$1" type veth peer name out netns "$1" &&
        ip address add "$2.255.1/30" dev "$1" && ip link set "$1" up && ip route add "$2.0.0/16" via "$2.255.2" &&
        in_region "$1" ip address add "$2.255.2/30" dev out && in_region "$1" ip link set out up &&
        in_region "$1" ip route add default via "$2.255.1"
}

region_start() { # NAME NETWORK
    run region_link "$@"
    process_start "$1" env TMPDIR="$work" top_builddir="$top_builddir" nsenter "--net=/run/netns/$1" \
        unshare --mount --pid --fork --kill-child --mount-proc \
        "$top_srcdir/tests/containers/site" "$1" "$2.255.2" "$work/$1.kubeconfig" "${images[@]}"
}

region_rules() { # --append|--delete NAME
    iptables --table raw "$1" PREROUTING --in-interface "$2" --jump DROP &&
        in_region "$2" iptables --table raw "$1" PREROUTING --in-interface out --jump DROP
}

region_cut() { region_rules --append "$1"; }  # NAME
region_mend() { region_rules --delete "$1"; } # NAME

# The current context is "west". The image localhost/rclone stands in for rclone's own.
regions_start() {
    run images_make
    run install -D -m 644 /dev/null rclone/etc/ssl/certs/ca-certificates.crt
    run image_of_programs rclone "$(command -v rclone)" /bin/sh /bin/cp
    run machine_cover
    run ip address add 10.3.0.1/32 dev lo
    echo 1 >/proc/sys/net/ipv4/ip_forward
    region_start east 10.1
    region_start west 10.2
    run wait_while_runs east 300 test -s east.kubeconfig
    run wait_while_runs west 300 test -s west.kubeconfig
    KUBECONFIG=$work/west.kubeconfig:$work/east.kubeconfig
    at_end kubernetes_end
}
