# A cluster in several regions, on a network that only the scenario has. Sourced by bash before anything else, because
# it starts the scenario again in new namespaces. With wan_production=1 it sources production.sh, and otherwise
# cluster.sh. A scenario reads like this:
#
#   . "$(dirname "$0")/../lib/wan.sh"
#   wan_use_names                        # nodes are known as NAME.REGION.test, not by their addresses
#   run cluster_quad --witness
#   run partition_make apps
#   run client_make app apps
#   run wan_client app west              # this client is in the region west
#   run wan_link east west 150 1 10000   # a round trip of 150 ms, 1 % loss, 10 Mbit/s
#   run wan_cut alpha gamma
#   check "a key is made" as_client app key generate --type ec:P-256 --label first
#   run wan_unlink alpha gamma
#   dns_break hang east.test
#   disk_stall alpha
#   finish
#
# A PLACE is the name of a node, of a client or of a region: east, west, north or south. A setting for nodes or clients
# wins over that of their regions. Places without a setting are not delayed, and so the officers' client is near to all.
# A host listens at 10.1.R.N, and the others reach it as 10.2.R.N (tests/wan/router.c).
#
# It needs tests/wan/qh-router and tests/wan/stall.la.
# shellcheck shell=bash disable=SC2034
[ -w /dev/net/tun ] || {
    echo "skipped: this user may not use /dev/net/tun; run the scenario as root"
    exit 77
}
# shellcheck source=tests/interop/network.sh
. "$(dirname "${BASH_SOURCE[0]}")/../interop/network.sh"
# shellcheck source=tests/lib/own-hosts.sh
. "$(dirname "${BASH_SOURCE[0]}")/own-hosts.sh"
if [ -z "$QH_HOSTS" ]; then
    echo "skipped: this user may not make a mount namespace; run the scenario as root"
    exit 77
elif [ -n "${wan_production:-}" ]; then
    # shellcheck source=tests/lib/production.sh
    . "$(dirname "${BASH_SOURCE[0]}")/production.sh"
else
    # shellcheck source=tests/lib/cluster.sh
    . "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"
    hosts_remove() { rm -rf "${QH_HOSTS%/*}"; }
    at_end hosts_remove
fi

declare -A wan_place=([east]=1.0 [west]=2.0 [north]=3.0 [south]=4.0 [all]=0.0) wan_region=()
wan_names=
wan_timing=cross-region # for the nodes that are configured afterwards; empty: the default

# ---- the network

# Sends a command to the router, and prints its answer.
wan_ask() { # WORD...
    local answer=$work/wan.$BASHPID

    mkfifo "$answer" && echo "$answer $*" >"$work/wan" && cat "$answer" && rm "$answer"
}

wan_one_way() { # FROM TO MS [LOSS_PERCENT [KBIT]]
    wan_ask link "${wan_place[$1]}" "${wan_place[$2]}" "$3" "${4:-0}" "${5:-0}" >/dev/null
}

wan_link() { # PLACE PLACE ROUND_TRIP_MS [LOSS_PERCENT [KBIT]]
    wan_one_way "$1" "$2" $(($3 / 2)) "${@:4}" && wan_one_way "$2" "$1" $(($3 / 2)) "${@:4}"
}

wan_cut() { # PLACE PLACE
    wan_link "$1" "$2" 0 100
}

# Removes the settings for exactly these two places.
wan_unlink() { # PLACE PLACE
    wan_ask unlink "${wan_place[$1]}" "${wan_place[$2]}" >/dev/null &&
        wan_ask unlink "${wan_place[$2]}" "${wan_place[$1]}" >/dev/null
}

# Larger packets vanish without an ICMP message, as in a tunnel with a wrong MTU. 0 ends it, and a place may be "all".
wan_narrow_one_way() { # FROM TO BYTES
    wan_ask narrow "${wan_place[$1]}" "${wan_place[$2]}" "$3" >/dev/null
}

wan_narrow() { # PLACE PLACE BYTES
    wan_narrow_one_way "$1" "$2" "$3" && wan_narrow_one_way "$2" "$1" "$3"
}

# All connections of this moment lose their packets for ever, as behind a firewall that was restarted.
wan_forget() {
    wan_ask forget >/dev/null
}

# FROM cannot use the peer port of TO, as behind a wrong firewall rule. The connections that TO opens still work.
# There is one such rule at a time, and a place may be "all".
wan_bar() { # FROM TO
    wan_ask bar "${wan_place[$1]}" "${wan_place[$2]}" 7601 >/dev/null
}

wan_unbar() {
    wan_ask bar 0.0 0.0 0 >/dev/null
}

# Prints the bytes of all packets so far, including the lost ones. A place may be "all".
wan_sent() { # FROM TO
    wan_ask sent "${wan_place[$1]}" "${wan_place[$2]}"
}

# Prints those of these bytes that TCP sent again, after a loss or a late acknowledgement.
wan_resent() { # FROM TO
    wan_ask resent "${wan_place[$1]}" "${wan_place[$2]}"
}

# From now on a connection loses at most one packet in three seconds. The time limits of nodes and clients allow for a few
# losses in a row, and independent losses exceed any such number now and then.
wan_spread_losses() {
    wan_ask spare 3000 >/dev/null
}

# Nodes rightly take a pause of the machine for a fault. This is a hint for the reader of a failure, and excuses nothing.
wan_tell_pause() {
    [ "$failed" -eq 0 ] || ! process_runs router || echo "the longest pause of the machine took $(wan_ask late) ms"
}
at_end wan_tell_pause

wan_start() {
    mkfifo "$work/wan"
    process_start router "$bin/tests/wan/qh-router" wan "$work/wan"
    run process_soon router ip link set wan up txqueuelen 10000
    run ip address add 10.1.0.0/16 dev lo
    # Debian's default, cubic, also slows down after a loss. Only reno is available in every namespace.
    run ip route add 10.2.0.0/16 dev wan src 10.1.9.9 congctl reno
}

# ---- names

# Replaces the answer for a name. Without an address the name does not exist.
dns_publish() { # NAME [ADDRESS...]
    { awk -v name="$1" '$1 != name || $2 ~ /^(hang|fail)$/' "$work/dns" && { [ $# -eq 1 ] || echo "$*"; }; } \
        >"$work/dns.new" && mv "$work/dns.new" "$work/dns"
}

dns_break() { # hang|fail ZONE
    sed -i "1i $2 $1" "$work/dns"
}

dns_mend() {
    sed -i -E '/ (hang|fail)$/d' "$work/dns"
}

wan_use_names() {
    local switch=${QH_HOSTS%/*}/nsswitch.conf

    [ -z "$wan_names" ] || return 0
    wan_names=1
    echo 'hosts: files dns' >"$switch"
    echo 'nameserver 127.0.0.1' >"$work/resolv.conf" # which is also the default without the file
    [ ! -e /etc/resolv.conf ] || run mount --bind "$work/resolv.conf" /etc/resolv.conf
    echo 'dns.test 127.0.0.1' >"$work/dns"
    process_start dns "$(command -v python3)" "$top_srcdir/tests/wan/nameserver.py" 127.0.0.1 "$work/dns"
    run process_soon dns getent ahostsv4 dns.test
}

# ---- nodes

# Prints what the others know the node as.
node_host() { # NAME
    if [ -n "$wan_names" ]; then
        printf '%s.%s.test\n' "$1" "${wan_region[$1]}"
    else
        printf '10.2.%s\n' "${wan_place[$1]}"
    fi
}

# node_config() calls this, and has the node's region in $region.
node_port_section() { # NAME peer|client PORT
    # shellcheck disable=SC2154
    wan_region[$1]=$region wan_place[$1]=${wan_place[$region]%.0}.${node_number[$1]}
    [ -z "$wan_names" ] || dns_publish "$(node_host "$1")" "10.2.${wan_place[$1]}"
    [ "$2" != peer ] || [ -z "$wan_timing" ] || printf 'timing: %s\n' "$wan_timing"
    printf '%s:\n  listen: 10.1.%s:%s\n  advertise: %s:%s\n' "$2" "${wan_place[$1]}" "$3" "$(node_host "$1")" "$3"
    [ "$2" != peer ] || printf '  source: 10.1.%s\n' "${wan_place[$1]}"
}

# As in cluster.sh, on a disk that disk_stall() can slow down.
node_start() { # NAME
    process_start "$1" env QH_STALL="$work/$1.stall" LD_PRELOAD="${LD_PRELOAD:-} $bin/tests/wan/.libs/stall.so" \
        "${node_daemon[$1]:-$bin/quadhsmd}" --config "$work/$1.yaml"
    node_await_answer "$1"
}

# Each synchronous write of the node takes this long. The default is a disk that hangs.
disk_stall() { # NAME [MS]
    echo "${2:-86400000}" >"$work/$1.stall.new" && mv "$work/$1.stall.new" "$work/$1.stall"
}

# Also the buffered writes of the node hang, if the path of their file begins with PREFIX.
disk_block() { # NAME PREFIX
    printf %s "$(realpath -m "$2")" >"$work/$1.stall.new" && mv "$work/$1.stall.new" "$work/$1.stall.block"
}

disk_mend() { # NAME
    rm -f "$work/$1.stall" "$work/$1.stall.block"
}

# ---- clients

# Puts a client of client_make() into a region.
wan_client() { # NAME REGION
    wan_place[$1]=${wan_place[$2]%.0}.$((100 + ${#wan_place[@]}))
    echo "source: 10.1.${wan_place[$1]}" >>"$work/$1/client.yaml"
}

as_client() { # NAME COMMAND...
    QUADHSM_CONFIG=$work/$1/client.yaml "${@:2}"
}

wan_start
[ -z "${wan_production:-}" ] || ! production_has names || wan_use_names
