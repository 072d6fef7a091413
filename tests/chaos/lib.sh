# What the scenarios of this folder share: five nodes, each in a network of its own, and the file that describes them
# to quadhsm-chaos. Sourced by bash, not run. Needs root, because an ordinary user may not make several networks.
# shellcheck shell=bash disable=SC2034,SC2154
[ "$(id -u)" -eq 0 ] || {
    echo "skipped: run the scenario as root, because each node gets a network of its own"
    exit 77
}
# shellcheck source=tests/interop/network.sh
. "$(dirname "${BASH_SOURCE[0]}")/../interop/network.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"

chaos=$bin/quadhsm-chaos
plan=$work/plan.yaml
faults=$work/faults.jsonl
net=10.97.1 # in a network that only this scenario has

is_apart() { # NAME
    [ "$(readlink "/proc/${process_pid[$1]}/ns/net")" != "$(readlink /proc/self/ns/net)" ]
}

# A network with one address, joined to the others by a bridge. $work/run-NAME starts a program in it.
network_make() { # NAME ADDRESS
    process_start "net-$1" unshare --net sleep infinity
    run process_soon "net-$1" is_apart "net-$1"
    run ip link add name "to-$1" type veth peer name wire netns "${process_pid[net-$1]}"
    run ip link set "to-$1" master bridge up
    in_network "$1" ip link set lo up
    in_network "$1" ip address add "$2/24" dev wire
    in_network "$1" ip link set wire up
    cat >"$work/run-$1" <<END
#!/bin/sh
echo \$\$ >"$work/$1.pid"
exec nsenter --net=/proc/${process_pid[net-$1]}/ns/net "$bin/quadhsmd" "\$@" >>"$work/$1.log" 2>&1
END
    chmod +x "$work/run-$1"
    node_daemon[$1]=$work/run-$1
}

in_network() { # NAME COMMAND...
    nsenter --net="/proc/${process_pid[net-$1]}/ns/net" "${@:2}"
}

# Nodes that quadhsm-chaos has started are no children of this shell.
nodes_end() {
    local file pid

    for file in "$work"/*.pid; do
        pid=$(cat "$file")
        ! grep -qF "$work" "/proc/$pid/cmdline" 2>/dev/null || kill -9 "$pid"
    done
}

plan_host() { # NAME REGION
    printf -- '  - {node: %s, region: %s, config: %s.yaml, start: [%s, --config, %s]}\n' "$1" "$2" "$1" \
        "$work/run-$1" "$work/$1.yaml"
}

# A quad with a witness, and the head of its plan.
cluster_apart() {
    local name number=0

    run ip link add name bridge type bridge
    run ip address add "$net.254/24" dev bridge
    run ip link set bridge up
    at_end nodes_end
    for name in alpha beta gamma delta omega; do
        number=$((number + 1))
        network_make "$name" "$net.$number"
    done
    {
        printf 'cluster: test\ntest: true\nclient: admin/client.yaml\nlog: faults.jsonl\nhosts:\n'
        plan_host alpha east
        plan_host beta east
        plan_host gamma west
        plan_host delta west
        plan_host omega north
    } >"$plan"
    run cluster_quad --witness
}

# The process state of a node: S, T (stopped), or nothing if it does not run.
node_process() { # NAME
    sed -n 's/^State:[[:space:]]*\(.\).*/\1/p' "/proc/$(cat "$work/$1.pid")/status" 2>/dev/null
}

is_frozen() { [ "$(node_process "$1")" = T ]; }
is_awake() { [[ "$(node_process "$1")" = [RSD] ]]; }
is_dead() { [[ "$(node_process "$1")" = [ZX] || -z "$(node_process "$1")" ]]; }

status_says() { # PATTERN
    prints "$1" "$quadhsm" cluster status
}

is_healthy() { status_says 'healthy: 5 of 5'; }

logged() { # FAULT TARGET
    grep -Eq "^\{\"time\":[0-9]+\.[0-9]{3},\"end\":[0-9]+\.[0-9]{3},\"fault\":\"$1\",\"target\":\"$2\"\}$" "$faults"
}
