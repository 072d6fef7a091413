#!/bin/bash
# With repair on, three of five voters die one after the other, and changes continue without a command. Then the cluster
# spreads its votes, and does nothing without a majority. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/replicas.sh
. "$(dirname "$0")/replicas.sh"

repairs() { officer audit list --operation repair | grep -o 'promoted=.*reason=[a-z]*'; }
has_repairs() { [ "$(repairs | wc -l)" -eq "$1" ]; } # COUNT

is_replaced() { # NODE
    prints "demoted=$1 reason=silent" repairs && voters 5
}

dies() { # NODE
    node_kill "$1"
    check "$1 dies, and a replica takes its vote" soon is_replaced "$1"
    check "keys are made" key generate --type ec:P-256 --label "after-$1"
    app_tell "$1 is replaced"
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm
node_config delta west hsm
node_config omega north witness
node_config rho east replica
node_config sigma west replica
node_config tau south replica
run cluster_make alpha beta gamma delta omega rho sigma tau
run app_prepare
app_start

check_refused "a time that is too short is refused" 2 "from 5s to 30d" officer cluster repair --after 4s --yes
check_refused "one officer does not switch repair on" 1 "must approve" as_officer ben cluster repair --after 5s --yes
check "two do" prints "repair is on" officer cluster repair --after 5s --yes

# ---- the leader, the witness and a follower die
given_leader alpha
dies alpha
dies omega
dies gamma
check "there were three repairs" has_repairs 3
check "the cluster can lose two more nodes" prints '"can_lose": 2' "$quadhsm" cluster status --json
check "each promotion and each demotion is an event" \
    test "$(officer audit list --operation voters | grep -cE ' (added=(rho|sigma|tau)|removed=[a-z]+) voters=')" -eq 6
check "the status says that no replica is left" prints "no replica is ready" "$quadhsm" cluster status

# ---- they return
run node_restart alpha
run node_restart gamma
run node_restart omega
check "the cluster is healthy again" soon prints '"health": "healthy"' "$quadhsm" cluster status --json
check "the old leader is a replica" has_role alpha replica
check "and has the keys that it has missed" soon at alpha sign after-gamma

# ---- too many votes in one region
check "one officer switches repair off" prints "repair is off" as_officer ben cluster repair --off
run officer node promote alpha --yes
run officer node demote tau --yes
check "the command names a region that has too many votes" prints "changes stop without east; repair moves" \
    officer cluster repair --after 5s --yes
check "a vote moves to a region without one" soon prints 'promoted=tau demoted=(alpha|beta|rho) reason=spread' repairs
check "five nodes vote again" soon voters 5
app_tell "the votes are spread"

# ---- three voters fail at once
for node in delta sigma tau; do
    node_freeze $node
done
check "the others have no majority" soon prints "alone: no majority" node_control status gamma
check "for longer than the time of a repair" soon prints '"heard_ms_ago": *[0-9]{5}' node_status gamma
node_thaw delta sigma tau
check "changes continue when they are back" soon key generate --type ec:P-256 --label last
check "no vote has moved" has_repairs 4
check "an export with the repairs verifies" soon export_verify
check "a zeroization reaches the spare witness" names_only "" officer zeroize cluster --confirm test
check "whose disk is empty" soon has_ended omega
finish
