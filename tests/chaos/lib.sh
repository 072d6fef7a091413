# What the scenarios of this folder share: several nodes, each in a network of its own, and the file that describes them
# to quadhsm-chaos. Sourced by bash, not run. Needs root, because an ordinary user may not make several networks.
# shellcheck shell=bash disable=SC2034,SC2154
[ "$(id -u)" -eq 0 ] || {
    echo "skipped: run the scenario as root, because each node gets a network of its own"
    exit 77
}
# shellcheck source=tests/interop/network.sh
. "$(dirname "${BASH_SOURCE[0]}")/../interop/network.sh"
# shellcheck source=tests/lib/own-hosts.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/own-hosts.sh"
if [ -z "$QH_HOSTS" ]; then
    echo "skipped: the kernel allows no mount namespace"
    exit 77
fi
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"

chaos=$bin/quadhsm-chaos
plan=$work/plan.yaml
faults=$work/faults.jsonl
net=10.97.1 # in a network that only this scenario has
router=$net.254 # the scenario's own address
declare -A region_of=([alpha]=east [beta]=east [gamma]=west [delta]=west [omega]=north)
voters=(alpha beta gamma delta omega)
node_lines=() # more lines for the configuration of each node

hosts_remove() { rm -rf "${QH_HOSTS%/*}"; }
at_end hosts_remove

# ---- networks

is_apart() { # NAME
    [ "$(readlink "/proc/${process_pid[$1]}/ns/net")" != "$(readlink /proc/self/ns/net)" ]
}

# A network with one address, from which the scenario routes to the others. $work/run-NAME starts a node in it.
network_make() { # NAME ADDRESS
    process_start "net-$1" unshare --net sleep infinity
    run process_soon "net-$1" is_apart "net-$1"
    run ip link add name "to-$1" type veth peer name wire netns "${process_pid[net-$1]}"
    run ip address add "$router" peer "$2" dev "to-$1"
    run ip link set "to-$1" up
    in_network "$1" ip link set lo up
    in_network "$1" ip address add "$2" peer "$router" dev wire
    in_network "$1" ip link set wire up
    in_network "$1" ip route add default via "$router"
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

# The time limit only ends an attempt that must fail, so an attempt that must succeed is repeated.
connects() { # FROM NODE [PORT]: by default to its peer port
    in_network "$1" timeout 1 bash -c "exec 3<>/dev/tcp/$net.${node_number[$2]}/${3:-7601}"
}
times_out() { # FROM NODE [PORT]
    connects "$@"
    [ $? -eq 124 ]
}
has_no_rules() { prints_no QHC in_network "$1" iptables-save && prints_no QHC in_network "$1" ip6tables-save; }

# Delays all packets between two regions. The scenario's own packets are not delayed.
regions_apart() { # REGION REGION ROUND_TRIP_MS
    local one other

    process_start "$1-$2" "$bin/tests/chaos/qh-distance" "$3" $(($3 / 2))
    run process_soon "$1-$2" grep ready "$work/$1-$2.log"
    for one in "${!region_of[@]}"; do
        for other in "${!region_of[@]}"; do
            case ${region_of[$one]}-${region_of[$other]} in
            "$1-$2" | "$2-$1") run iptables -A FORWARD -i "to-$one" -o "to-$other" -j NFQUEUE --queue-num "$3" ;;
            esac
        done
    done
}

# ---- names and disks

# Starts a name server that knows each node as NAME.test. The nodes of a later cluster_apart advertise these names.
names_use() {
    run ip address add "$net.253" dev lo
    echo 'hosts: files dns' >"${QH_HOSTS%/*}/nsswitch.conf"
    echo "nameserver $net.253" >"$work/resolv.conf"
    mount --bind "$work/resolv.conf" /etc/resolv.conf || skip "this machine has no /etc/resolv.conf to cover"
    echo "dns.test $net.253" >"$work/dns"
    process_start dns "$(command -v python3)" "$top_srcdir/tests/wan/nameserver.py" "$net.253" "$work/dns"
    run process_soon dns getent ahostsv4 dns.test
    node_port_section() { # NAME peer|client PORT
        echo "$1.test $net.${node_number[$1]}" >>"$work/dns"
        printf '%s:\n  listen: %s.%s:%s\n  advertise: %s.test:%s\n' "$2" "$net" "${node_number[$1]}" "$3" "$1" "$3"
    }
}

disks=()
disks_end() { umount -l "${disks[@]}"; }

# Gives each of these nodes a block device of its own, which may be slow or hang. Fails if the kernel has no loop devices.
disks_make() { # NAME...
    local name

    for name in "$@"; do
        mkdir -m 700 "$work/$name" && truncate -s 1G "$work/$name.disk" &&
            mkfs.ext4 -q -N 4096 -J size=8 -E lazy_journal_init=1 "$work/$name.disk" &&
            mount -o loop "$work/$name.disk" "$work/$name" || return 1
        [ ${#disks[@]} -gt 0 ] || at_end disks_end
        disks+=("$work/$name")
        rmdir "$work/$name/lost+found" && chmod 700 "$work/$name" || return 1
    done
}

# ---- the cluster

# Nodes that quadhsm-chaos has started are no children of this shell. A node cannot die while its disk hangs.
nodes_end() {
    local file pid

    "$chaos" undo "$plan" hung-disk >/dev/null 2>&1
    for file in "$work"/*.pid; do
        pid=$(cat "$file")
        ! grep -qF "$work" "/proc/$pid/cmdline" 2>/dev/null || kill -9 "$pid"
    done
}

plan_host() { # NAME REGION
    printf -- '  - {node: %s, region: %s, config: %s.yaml, start: [%s, --config, %s]}\n' "$1" "$2" "$1" \
        "$work/run-$1" "$work/$1.yaml"
}

# The cluster of $voters, by default a quad with a witness, and the head of its plan. Each replica needs an entry in region_of.
cluster_apart() { # [REPLICA...]
    local name role number=0
    local -a names=("${voters[@]}" "$@")

    echo 1 >/proc/sys/net/ipv4/ip_forward
    at_end nodes_end
    printf 'cluster: test\ntest: true\nclient: admin/client.yaml\nlog: faults.jsonl\nhosts:\n' >"$plan"
    for name in "${names[@]}"; do
        case " $* " in
        *" $name "*) role=replica ;;
        *) role=hsm ;;
        esac
        [ "$name" != omega ] || role=witness
        number=$((number + 1))
        network_make "$name" "$net.$number"
        plan_host "$name" "${region_of[$name]}" >>"$plan"
        node_config "$name" "${region_of[$name]}" "$role" "${node_lines[@]}"
    done
    run cluster_make "${names[@]}"
    run soon is_healthy
}

# Begins a fault as on a cluster that is not marked as a test cluster, and so must keep its majority.
production_fault() { # ARGUMENT...
    sed '/^test: true/d' "$plan" >"$work/production.yaml"
    "$chaos" fault "$work/production.yaml" "$@" <<<test
}

# Prints the process id of the agent that holds a fault of this node. Other scenarios also have agents on this machine.
agent_of() { # NAME
    grep -l "\"config\":\"$work/$1.yaml\"" /run/quadhsm-chaos/*.json | sed 's|.*/||; s|\..*||'
}

# An agent ends a moment after it has undone its fault, and holds the node until then.
is_free() { # NAME
    [ -z "$(agent_of "$1" 2>/dev/null)" ] && is_healthy
}

# Kills the controller NAME and its agent at this node, so that neither can undo the fault.
kill_both() { # NAME NODE
    local agent

    agent=$(agent_of "$2")
    kill -STOP "$agent"
    process_stop "$1" KILL
    kill -9 "$agent"
}

# The process state of a node: S, T (stopped), or nothing if it does not run.
node_process() { # NAME
    sed -n 's/^State:[[:space:]]*\(.\).*/\1/p' "/proc/$(cat "$work/$1.pid")/status" 2>/dev/null
}

is_frozen() { [ "$(node_process "$1")" = T ]; }
is_awake() { [[ "$(node_process "$1")" = [RSD] ]]; }

status_says() { # PATTERN
    prints "$1" "$quadhsm" cluster status
}

is_healthy() { status_says "healthy: ${#voters[@]} of ${#voters[@]}"; }

logged() { # FAULT TARGET
    grep -Eq "^\{\"time\":[0-9]+\.[0-9]{3},\"end\":[0-9]+\.[0-9]{3},\"fault\":\"$1\",\"target\":\"$2\"\}$" "$faults"
}

# ---- game days with recorded clients

out=$work/out

game_day() { # [OPTION...]: shows its progress, because a campaign takes long
    "$chaos" run "$plan" --out "$out" "$@" 2>&1 | tee "$work/said" | sed -u 's/^/    /'
    return "${PIPESTATUS[0]}"
}
said() { grep -Eq "$1" "$work/said"; } # PATTERN

# ssh starts a server for each connection, in the network of the client's host.
ssh_make() {
    install -d -m 755 /run/sshd # as Debian's unit does
    ssh-keygen -q -t ed25519 -N '' -f "$work/host" && ssh-keygen -q -t ed25519 -N '' -f "$work/user" || return 1
    printf '%s\n' "HostKey $work/host" "AuthorizedKeysFile $work/user.pub" 'PermitRootLogin prohibit-password' \
        'StrictModes no' 'UsePAM no' >"$work/sshd.conf"
    echo "* $(cut -d' ' -f1,2 "$work/host.pub")" >"$work/known_hosts"
    printf '%s\n' "IdentityFile $work/user" 'IdentitiesOnly yes' 'IdentityAgent none' 'KexAlgorithms curve25519-sha256' \
        "UserKnownHostsFile $work/known_hosts" >"$work/ssh.conf"
}

ssh_host_add() { # NAME: of a network
    printf 'Host %s\n  ProxyCommand nsenter --net=/proc/%s/ns/net %s -i -f %s -E %s\n' "$1" "${process_pid[net-$1]}" \
        "$(command -v sshd)" "$work/sshd.conf" "$work/sshd.log" >>"$work/ssh.conf"
}

client_host_make() { # NAME REGION ADDRESS
    region_of[$1]=$2
    network_make "$1" "$3"
    run client_make "$1" apps
    echo "region: $2" >>"$work/$1/client.yaml"
    ssh_host_add "$1"
}

# ---- the status on the host of a client, beside its history; status.py has the rules

status_py=$top_srcdir/tests/chaos/status.py

status_watch() { # NAME
    process_start "status-$1" nsenter --net="/proc/${process_pid[net-$1]}/ns/net" \
        python3 "$status_py" watch "$quadhsm" "$work/$1/client.yaml" "$work/$1.status"
}

status_explains() { # NAME: ends the watch
    process_stop "status-$1" 2>/dev/null
    python3 "$status_py" explain "$work/$1.status" "$out/$1.jsonl"
    check "each failed call of the $1 has a finding in the status of that moment" test $? = 0
}
