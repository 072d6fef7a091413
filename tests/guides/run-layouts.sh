#!/bin/bash
# doc/guides/layouts.md on machines with systemd. doc/guides/zeroize.md then destroys this cluster piece by piece.
# shellcheck source=tests/guides/machines.sh
. "$(dirname "$0")/machines.sh"
need sudo

votes() { # NODE true|false
    "$quadhsm" node list --json | python3 -c 'import json, sys
sys.exit([node["voter"] for node in json.load(sys.stdin) if node["node"] == sys.argv[1]] != [json.loads(sys.argv[2])])' "$@"
}

is_zeroized() { # NODE
    unit_is "$1" MainPID 0 && [ ! -e "$(node_key_file "$1")" ] && [ ! -e "$(machine_root "$1")/var/lib/quadhsm/identity" ]
}

node_config alpha east hsm
node_config gamma west hsm
node_config delta west hsm
node_config rho west replica
run cluster_make alpha gamma delta
run node_start rho
run partition_make payments
partition=payments
run key generate --type ec:P-256 --label signing
run officer backup keep 7d

guide_open doc/guides/layouts.md
check "a replica gets a join token" ops 'cluster token'
check "and joins" on rho 'node join'
check "without a vote" soon votes rho false
run soon status_says 'healthy: 3 of 3'
check "it is promoted" ops 'node promote'
check "and votes" soon votes rho true
check "the old voter is demoted" ops 'node demote'
check "and no longer votes" soon votes delta false
check "repair is switched on" ops 'cluster repair'
check "and the status says so" status_says 'repair.*10m'
run soon officer cluster transfer gamma
check "a region is preferred" ops 'cluster prefer'
check "and the leader moves there" soon node_leads alpha
guide_close

guide_open doc/guides/zeroize.md
check "a key is zeroized" ops 'zeroize key'
check_refused "and cannot be undeleted" 1 signing "$quadhsm" key undelete signing --partition payments --pin-file "$pins/po"
types 'Type its name to go on:' payments
check "a partition is zeroized" ops 'zeroize partition'
check "and is gone" prints_no payments "$quadhsm" partition list
check_refused "it cannot be undeleted either" 1 payments officer partition undelete payments
types 'Type its name to go on:' gamma
check "a node is zeroized" on gamma 'zeroize node'
check "and ends without its key and data" soon is_zeroized gamma
check "it is removed" ops 'node remove'
check "and the others are healthy" soon status_says 'healthy: 2 of 2'
types 'Type its name to go on:' test
check "the cluster is zeroized" ops 'zeroize cluster'
for name in alpha rho delta; do
    check "$name ends without its key and data" soon is_zeroized "$name"
done
guide_close
finish
