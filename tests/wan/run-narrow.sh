#!/bin/bash
# Nodes, a join and clients work on a path that drops large packets, and the status names it for as long as it does.
# QH_TLS_GROUP names a key exchange group that all nodes must use. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/wan/distance.sh
. "$(dirname "$0")/distance.sh"

names_narrow() { # FROM TO
    prints "the path from $1 to $2 is narrow.*MTU" "$quadhsm" cluster status
}

node_config alpha east hsm
node_config gamma west hsm
node_config omega north hsm
run cluster_make alpha gamma
run partition_make apps
run regions_link 20 0

run wan_narrow_one_way east west 1400
timed "an idle cluster finds a narrow path" wait_for 60 names_narrow alpha gamma
timed "a large change succeeds" rsa_make
check "the other direction is not blamed" test "$(grep -c 'is narrow' "$work/gamma.log")" = 0
run wan_narrow_one_way east west 0
timed "the finding ends with the fault" soon is_healthy

run wan_narrow north all 576
timed "a join succeeds on the narrowest path, and names it" prints 'is narrow.*MTU' node_join omega
run admin_move west
run wan_narrow north all 1000
run wan_narrow west all 1000
timed "a new client makes a large change" soon rsa_make
timed "its status names the paths" wait_for 60 names_narrow omega 'alpha, gamma'
check "and reaches every node" soon prints '3 of 3 voters' "$quadhsm" cluster status
check "no firewall is blamed" test "$(cat "$work"/{alpha,gamma,omega}.log | grep -c 'has forgotten')" = 0
[ -z "${QH_TLS_GROUP-}" ] || check "each handshake of the nodes has used $QH_TLS_GROUP" \
    test "$(sed -n 's/.*connected to a peer.* group=//p' "$work"/{alpha,gamma,omega}.log | sort -u)" = "$QH_TLS_GROUP"
finish
