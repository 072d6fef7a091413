#!/bin/bash
# /livez, /readyz and `node status --ready` through the life of a pair with a witness.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

need curl python3

configure() { # NAME REGION ROLE [LINE...]
    node_config "$@"
    node_port_section "$1" probe 7603 >>"$work/$1.yaml"
}

answers() { # NAME PATH WORD STATUS
    [ "$(curl -s --noproxy '*' -m 20 -w '%{http_code}' "http://$net.${node_number[$1]}:7603/$2")" = "$3"$'\n'"$4" ]
}

is_ready() { answers "$1" readyz ready 200 && node_control status "$1" --ready; }
counts() { answers "$1" 'readyz?strict' ready 200; }
is_unready() { answers "$1" readyz "$2" 503 && fails_with 1 "^$2" node_control status "$1" --ready; }

# Strangers keep connections open, with half a request or with none.
withstands_strangers() { # NAME
    python3 - "$net.${node_number[$1]}" <<'PYTHON'
import socket, sys

def send(data):
    connection = socket.create_connection((sys.argv[1], 7603), timeout=60)
    connection.sendall(data)
    return connection

def ask(data):
    return send(data).makefile("rb").read()

held = [send(data) for data in (b"", b"GET /li") for _ in range(100)]
assert ask(b"GET /livez?verbose HTTP/1.1\r\n\r\n").endswith(b"\r\n\r\nalive\n")
assert ask(b"HEAD /livez HTTP/1.1\r\n\r\n").endswith(b"close\r\n\r\n")
assert ask(b"POST /livez HTTP/1.1\r\n\r\n").startswith(b"HTTP/1.1 404")
assert ask(b"GET /metrics HTTP/1.1\r\n\r\n").startswith(b"HTTP/1.1 404")
PYTHON
}

configure alpha east hsm
configure beta east hsm
configure omega north witness
run node_start alpha
check "an empty node lives" answers alpha livez alive 200
check "and is not ready" soon is_unready alpha uninitialized
check "strangers do not keep a probe out" withstands_strangers alpha
sed "s|^data: .*|data: $work/twin|" "$work/alpha.yaml" >"$work/twin.yaml"
check_refused "a node does not start without its port" 1 "change probe.listen" "$bin/quadhsmd" --config "$work/twin.yaml"
run node_stop alpha

run cluster_make alpha beta omega
for node in alpha beta omega; do
    check "$node is ready as a member" soon is_ready "$node"
    check "and its vote counts" soon counts "$node"
done
run officer node drain beta
check "a drained node is not ready" soon is_unready beta drained
printf 'endpoints: [%s.%s:7600]\nca: ca.crt\ncertificate: client.crt\nkey: client.key\n' "$net" "${node_number[beta]}" \
    >"$work/admin/beta.yaml"
check "a client that knows only that node finds the others" officer node undrain beta --config "$work/admin/beta.yaml"
check "until that is undone" soon is_ready beta

node_kill beta omega
run soon prints '"alone": true' node_status alpha
check "no vote counts without a majority" soon answers alpha 'readyz?strict' noprogress 503
check "but the node stays ready" soon is_ready alpha
node_kill alpha
run node_restart alpha
check "but not after a restart" soon is_unready alpha starting
check "although it lives" answers alpha livez alive 200
run node_start omega
check "it is ready when there is a leader" soon is_ready alpha
check "and so is the witness" soon is_ready omega
check "a vote counts again, although a node is missing" soon counts alpha

run node_restart beta
run soon counts beta
run officer node remove omega --yes
for node in beta alpha; do
    run node_stop "$node"
    run node_start "$node"
    check "after $node of a plain pair has restarted, alpha counts" soon counts alpha
    check "and so does beta" soon counts beta
done
finish
