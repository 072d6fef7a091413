#!/bin/bash
# Copies of running nodes are started at other addresses. Each copy stops, and its original stays a member.
# run-returns.sh has copies that take the place of their original. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

# The copy is called NODE2. It advertises its own address, so it would also draw the peers to itself.
copy() { # NODE
    mkdir -p "$work/copies"
    node_freeze "$1"
    cp -a "$work/$1" "$work/${1}2"
    cp -a "$work/$1".* "$work/copies"
    node_thaw "$1"
    sed "s|^data: .*|&2\nstate: $work/copies|; s|$net\.|&10|" "$work/$1.yaml" >"$work/${1}2.yaml"
}
boot() { process_start "$1" "$bin/quadhsmd" --config "$work/$1.yaml"; }
stops() { # NAME
    soon not process_runs "$1" || return 1
    process_wait "$1"
    [ $? = 70 ] && grep 'its data directory is a copy' "$work/$1.log"
}
status_says() { "$quadhsm" cluster status 2>&1 | tee "$work/status" | grep -E "$1"; }

run cluster_pair --witness
node_config rho east replica
run node_join rho
run soon status_says 'healthy: 3 of 3.*1 of 1'
for node in alpha omega rho; do
    run copy $node
    boot ${node}2
done
for node in alpha omega rho; do
    check "a copy of $node stops" stops ${node}2
    check "the status names it" soon status_says "two nodes had the identity of $node"
done
check "the log has the address" grep "two nodes have one identity.* peer=alpha address=" "$work"/{beta,omega,rho}.log
check "the copy suggests no recovery" not grep "cluster recover" "$work/alpha2.log"
check "the cluster is healthy" soon status_says 'healthy: 3 of 3'
check "no address has changed" not grep "the address of a node changed" "$work"/{alpha,beta,rho}.log

run node_stop alpha
boot alpha2
check "the copy does not start again while the original is down" stops alpha2
run node_restart alpha
check "the original comes back" soon status_says 'healthy: 3 of 3'

# ---- a recovery drill on a copy
check "a copy can be recovered" "$quadhsm" cluster recover --config "$work/alpha2.yaml" --daemon "$bin/quadhsmd" --yes
check "and then starts" node_restart alpha2
run soon grep "generation.* peer=alpha" "$work/omega.log"
run soon grep "the cluster knows this node's new address" "$work/alpha2.log"
node_kill alpha2
check "the drill changes no address" not grep "the address of a node changed" "$work"/{beta,rho}.log
check "and leaves no node out" not grep "left out" "$work"/{alpha,beta,omega,rho}.log
check "the cluster stays healthy" soon status_says 'healthy: 3 of 3'

# ---- the peers start while both run
run copy beta
node_kill alpha omega rho
sed -i "s|^  listen: .*:\(760.\)|&\n  advertise: $net.${node_number[beta]}:\1|" "$work/beta2.yaml"
run node_start beta2
for node in alpha omega rho; do
    boot $node
done
check "peers that start beside a copy stop it" stops beta2
check "and admit the original" soon status_says 'healthy: 3 of 3'
finish
