# A network of its own for a scenario, with a second machine in it, for VPNs and network access. Sourced by bash
# before lib.sh, because it starts the scenario again inside the new network. Not run.
#
# After the source:
#   the scenario and its nodes are in a network namespace that has only the loopback interface
# After start_far:
#   $near, $far     addresses of the scenario and of the second machine, joined by the interface "wire"
#   far COMMAND...  runs a command on the second machine
# Both namespaces end with the scenario. Nothing of the machine's own network is touched or reached.
# shellcheck shell=bash disable=SC2154
near=10.97.0.1
far=10.97.0.2

# An ordinary user becomes root of the new network only, where the kernel lets him.
if [ -z "${QH_OWN_NETWORK:-}" ]; then
    namespaces=(--net)
    [ "$(id -u)" -eq 0 ] || namespaces+=(--map-root-user)
    if ! unshare "${namespaces[@]}" true 2>/dev/null; then
        echo "skipped: this user may not make a network namespace; run the scenario as root"
        exit 77
    fi
    QH_OWN_NETWORK=yes exec unshare "${namespaces[@]}" "$0" "$@"
fi
ip link set lo up || exit 1

far() { # COMMAND...
    nsenter --net="/proc/${process_pid[far]}/ns/net" "$@"
}

# Starts a program on the second machine. Its name for process_stop() and its like is NAME.
far_start() { # NAME PROGRAM [ARGUMENT...]
    process_start "$1" nsenter --net="/proc/${process_pid[far]}/ns/net" "${@:2}"
}

far_is_apart() {
    [ "$(readlink "/proc/${process_pid[far]}/ns/net")" != "$(readlink /proc/self/ns/net)" ]
}

start_far() {
    process_start far unshare --net sleep infinity
    run process_soon far far_is_apart
    run ip link add wire type veth peer name wire netns "${process_pid[far]}"
    run ip address add "$near/24" dev wire
    run ip link set wire up
    run far ip link set lo up
    run far ip address add "$far/24" dev wire
    run far ip link set wire up
}
