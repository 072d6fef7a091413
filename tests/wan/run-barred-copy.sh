#!/bin/bash
# A copy of a node reaches only the client ports, and announces its own address there. The peers keep the original, but
# still follow a node that really has a new address. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"

status_says() { "$quadhsm" cluster status 2>&1 | grep -E "$1"; }
changes() { [ "$(grep -c "the address of a node changed: node=$1" "$work/beta.log")" = "$2" ]; } # NODE COUNT
relocate() { sed "s|\(10\.[12]\)\.${wan_place[$1]}\b|\1.$2|" "$work/$1.yaml"; }                    # NODE PLACE

run cluster_pair
run soon status_says 'healthy: 2 of 2'
mkdir "$work/state"
node_freeze alpha
cp -a "$work/alpha" "$work/copy"
cp -a "$work"/alpha.* "$work/state"
node_thaw alpha
wan_place[copy]=1.51
relocate alpha 1.51 | sed "s|^data: .*|data: $work/copy\nstate: $work/state|" >"$work/copy.yaml"
wan_bar copy all
process_start copy "$bin/quadhsmd" --config "$work/copy.yaml"
check "the copy's address is refused" soon grep "they still hear a node with its identity" "$work/copy.log"
check "the copy ends for good" wait_for 60 test -e "$work/copy/duplicate"
run soon not process_runs copy
check "the peer keeps the original's address" changes alpha 0
check "the pair is healthy" soon status_says 'healthy: 2 of 2'

# Without the peer port there is no majority to write the record, so alpha repeats its announcement.
node_kill alpha
relocate alpha 1.51 >"$work/moved.yaml"
mv "$work/moved.yaml" "$work/alpha.yaml"
run node_start alpha
check "the original can move there" soon changes alpha 1
run soon grep "the others do not know this node's new address yet" "$work/alpha.log"
wan_unbar
check "the cluster records the move" soon grep "the cluster knows this node's new address" "$work/alpha.log"
check "the peer has logged it once" changes alpha 1
finish
