#!/bin/bash
# A cluster and a backup of release ccef57a9 get the list of stolen hosts. While an older node is a member, the cluster refuses what
# that node would ignore. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
released_find ccef57a9 || skip "$released"

for name in alpha beta gamma; do
    node_config "$name" east hsm
    node_daemon[$name]=$released/quadhsmd
done
run cluster_make alpha beta gamma
run officer partition create apps
run officer backup secret --out "$recovery_secret"
run node_kill gamma
run soon officer node remove gamma --yes
run "$quadhsm" backup create "$work/released.qhbackup"

run node_stop alpha
unset 'node_daemon[alpha]'
run node_restart alpha
check_refused "an older member would not refuse the host" 1 'format version 16' officer cluster stolen --add gamma
check_refused "nor limit a new client" 1 'format version 16' officer client enroll www --role cu --out "$work/www"
check "changes go on" soon officer partition delete apps --yes

run node_stop beta
unset 'node_daemon[beta]'
run node_restart beta
run soon prints "format $(format_current), which all nodes read" "$quadhsm" cluster status
run nodes_catch_up alpha beta
check "the release has kept no address of the node" prints 'can join under another name' officer cluster stolen --add gamma
check "so the officer gives it" prints "nor any node at $net.3\$" officer cluster stolen --add "gamma=$net.3"
run node_wipe gamma
check_refused "a joiner of the release reads the refusal" 1 'gamma was stolen' node_join gamma
node_kill alpha beta gamma

check "a backup of the release gets the list in a reseal" "$quadhsm" backup reseal "$work/released.qhbackup" \
    --recovery "$recovery_secret" --out "$work/new" --stolen --grace 0 --stolen-host "gamma=$net.3" --yes
reseal=$work
run reseal_restore alpha
check_refused "and its cluster refuses the host" 1 'gamma was stolen' via_node alpha officer cluster token --node gamma
finish
