#!/bin/bash
# Nodes prove who they are. A locked data node that lies changes nothing. A thief who has the master key and the key of the
# cluster's authority cannot pass for a member at either port. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

printf 'open sesame, please\n' >"$work/passphrase"
chmod 600 "$work/passphrase"
passphrase=(--passphrase-file "$work/passphrase")

log_says() { grep -E "$2" "$work/$1.log"; } # NODE PATTERN
has_lied() { [ "$(grep -c 'a lie was forwarded' "$work/gamma.log")" -ge 3 ]; }
changes() { wait_for 30 key generate --type ec:P-256 --label "$1"; } # LABEL

# Gives the directory of a stopped node a certificate of the cluster's authority for its name and for a new key.
forge() { # NODE
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/$1/tls/node.key" -subj "/CN=$1" |
        openssl x509 -req -CA "$work/$1/tls/ca.crt" -CAkey "$work/owner.key" -days 1000 -out "$work/forged.crt" &&
        cat "$work/forged.crt" "$work/$1/tls/ca.crt" >"$work/$1/tls/node.crt"
}

run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/owner.key" \
    -out "$work/owner.crt" -subj /CN=owner -days 3650 -addext keyUsage=keyCertSign
node_config alpha east hsm
node_config beta east hsm
node_config gamma east hsm 'unlock:' '  method: passphrase'
run node_start alpha
run node_control init alpha --cluster test --admin admin --out "$work/admin" --password-file "$so_password" \
    --ca-cert "$work/owner.crt" --ca-key "$work/owner.key"
run node_join beta
run node_start gamma
officer cluster token >"$work/token"
run node_control join gamma --token-file "$work/token" "${passphrase[@]}"
run partition_make apps
run changes first
run nodes_catch_up alpha beta gamma

# --- root on a locked node
node_stop gamma
node_daemon[gamma]=$bin/tests/torture/quadhsmd-lying
run node_start gamma
check "a locked node asks the leader to delete all partitions" wait_for 30 has_lied
check "the cluster works on" changes second
check "and has its keys" key show first
check "the node is unlocked on its open connections" node_control unlock gamma "${passphrase[@]}"
check "and may then change records" wait_for 30 officer client enroll more --admin --out "$work/more" --control "$(socket gamma)"
check "the master key opens no TLS key on its disk" not test -e "$work/gamma/tls/node.key.spare"

# --- a thief with all keys except the TLS key of beta poses as beta, at another address
run nodes_catch_up alpha beta gamma
node_stop beta
run cp -a "$work/beta" "$work/beta.true"
run cp -a "$work/beta.counters" "$work/beta.counters.true"
run forge beta
address=${node_number[beta]}
node_number[beta]=9
node_config beta east hsm
run node_start beta
for node in alpha gamma; do
    check "$node refuses it at the port for peers" wait_for 10 log_says $node 'refused a peer.*peer=beta.*TLS key'
done
check "and at the port for clients" wait_for 10 log_says beta 'do not know this node.s new address yet: not permitted'
check "so beta keeps its address" not log_says alpha 'the address of a node changed'
node_stop beta
rm -rf "${work:?}/beta"
mv "$work/beta.true" "$work/beta"
mv "$work/beta.counters.true" "$work/beta.counters"
node_number[beta]=$address
node_config beta east hsm
check "the true beta comes back" node_restart beta
node_stop gamma
check "and votes" changes third

# --- a removed node with its true key, while another node has its name
run officer node remove gamma --yes
run mv "$work/gamma" "$work/gamma.removed"
run cp -a "$work/gamma.tls-key" "$work/gamma.tls-key.removed"
run mv "$work/gamma.counters" "$work/gamma.counters.removed"
node_config gamma east hsm
check "a new node gets the name of a removed one" node_join gamma
check "and a pin of its own" soon node_has_pins alpha gamma
mkdir "$work/thief"
run mv "$work/gamma.removed" "$work/thief/gamma"
run mv "$work/gamma.tls-key.removed" "$work/thief/gamma.tls-key"
sed -e "s#^data: .*#data: $work/thief/gamma#" -e "s/$net.${node_number[gamma]}:/$net.9:/" -e '/^  file:/d' \
    -e 's/method: file/method: passphrase/' "$work/gamma.yaml" >"$work/thief/gamma.yaml"
process_start thief "$bin/quadhsmd" --config "$work/thief/gamma.yaml"
for node in alpha beta; do
    check "$node refuses the removed node" wait_for 10 log_says thief "refused by a peer.*peer=$node"
done
finish
