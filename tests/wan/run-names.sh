#!/bin/bash
# A cluster with host names in unusual spellings works while DNS fails or hangs, also after all nodes have restarted,
# and finds a node that has moved. Listeners agree on what [::] means, and say what is wrong with their names.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"

label=$(printf 'x%.0s' {1..63})
longest=$label.$label.$label.${label:0:51}.west.test # 253 characters
patient="timeout:30 attempts:5"                      # a lookup that hangs then outlasts every check

logs() { # NAME PATTERN
    grep -qE "$2" "$work/$1.log"
}
logs_once() { # NAME PATTERN
    [ "$(grep -cE "$2" "$work/$1.log")" = 1 ]
}
reports_unresolved() { # NAME JSON
    node_status "$1" | tr -d ' \n' | grep -qF "\"unresolved\":$2"
}
makes_key() { # LABEL
    key generate --type ec:P-256 --label "$1"
}
# A command may end before its lookup of a node that it does not need.
client_saves() { # PATTERN
    grep "$1" "$work/admin/endpoints.cache.addresses" || { "$quadhsm" cluster status && false; }
}
start_all() {
    node_start alpha && node_start beta && node_start omega && soon node_is_ready alpha && soon node_is_ready beta
}

wan_use_names
wan_timing=
node_config alpha east hsm
node_config beta west hsm
node_config omega north witness
sed -i 's/listen: 10.1.1.1:/listen: 1st_own.east.test:/; s/alpha.east.test:7601/ALPHA.East.Test.:7601/
        s/alpha.east.test:7600/xn--hst-sna.clients.test:7600/' "$work/alpha.yaml"
sed -i "s/beta.west.test:/$longest.:/" "$work/beta.yaml"
dns_publish xn--hst-sna.clients.test 10.2.1.1
dns_publish "$longest" fd00::dead 10.2.2.2

check_refused "a node is not initialized while it cannot listen on its name" 1 'cannot listen on a host name' \
    node_init alpha
check "its log has the name" soon logs alpha 'peer.listen gives no address to listen on: .* host=1st_own.east.test'
dns_publish 1st_own.east.test 127.0.1.1 10.1.1.1
check "the same command works once the name exists" soon node_control init alpha --cluster test --admin admin \
    --out "$work/admin" --password-file "$so_password"
run node_await_ready alpha
check "a node with the longest name joins" node_join beta
run partition_make apps
run officer cluster token --witness --out "$work/omega.token"
dns_break hang clients.test
RES_OPTIONS=$patient run node_start omega
check "a node joins while the name of the token's first member hangs" node_control join omega \
    --token-file "$work/omega.token"
check "it stops while that lookup hangs" node_stop omega
dns_mend

# Only DNS tells the others of the move.
run node_stop beta
sed -i 's/10\.1\.2\.2/10.1.2.9/' "$work/beta.yaml"
dns_publish "$longest" fd00::dead 10.2.2.9
run node_restart beta
check "a node that has moved is found, and makes the majority" makes_key moved
run node_start omega
run soon grep -q '^omega.north.test ' "$work/beta/addresses"
for name in alpha omega; do
    check "$name saves the new address" soon grep -q "^$longest 10.2.2.9 " "$work/$name/addresses"
done
check "so does the client" soon client_saves "^$longest .*10.2.2.9"

dns_break fail north.test
check "a node logs a name that fails" soon logs alpha 'does not resolve, and its last good addresses are used.* node=omega'
check "its status names the node" soon reports_unresolved alpha '["omega"]'
dns_mend
check "and the end of the fault" soon logs alpha 'resolves again: node=omega'
check "which also leaves its status" soon reports_unresolved alpha '[]'
check "each is logged once" logs_once alpha 'does not resolve.* node=omega'

export RES_OPTIONS=$patient
dns_break hang test
node_kill alpha beta omega
check "all nodes restart while DNS hangs, also one that listens on a name" start_all
check "a new client makes a key" makes_key restarted
node_kill alpha
check "the other nodes have found each other" makes_key two
node_kill beta omega
dns_mend

# A node of its own, on other ports.
solo() { # LISTEN_HOST
    printf 'node: solo\nregion: east\ndata: %s\n' "$work/solo"
    printf '%s: {listen: "%s:%s", advertise: "10.1.3.3:%s"}\n' client "$1" 7700 7700 peer "$1" 7701 7701
    printf 'metrics: {listen: "%s:7702"}\n' "$1"
    node_unlock_section solo
}
solo '[::]' >"$work/solo.yaml"
run node_init solo solo-admin
for port in 7700 7701 7702; do
    check "[::] accepts IPv4 at port $port" soon listens 10.1.3.3 "$port"
done
run node_stop solo
echo '127.0.1.1 solo' >>"$QH_HOSTS"
solo solo. >"$work/solo.yaml"
run node_start solo
check "a listening name with only a loopback address is a warning" \
    soon logs solo 'no other machine can connect.* client.listen .*host=solo. address=127.0.1.1'
finish
