#!/bin/bash
# Officers move votes and the leader, while an application signs. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/replicas.sh
. "$(dirname "$0")/replicas.sh"

node_config alpha east hsm
node_config rho west replica
node_config omega north witness
node_config sigma south replica
run cluster_make alpha rho
run app_prepare
app_start

# ---- one voter
check_refused "the only voter is not demoted" 1 "first promote a replica" officer node demote alpha --yes
check_refused "and not removed" 1 "only voter: first promote a replica" officer node remove alpha --yes
check_refused "a replica does not lead" 1 "first run .quadhsm node promote" officer cluster transfer rho
check "the only voter is drained, and still leads" prints "is drained.* still leads" officer node drain alpha
run officer node undrain alpha
check_refused "a token has one role" 2 "not both" officer cluster token --witness --replica
run node_start sigma
run officer cluster token --out "$work/voter.token"
check_refused "a replica names the token that it needs" 1 "cluster token --replica" \
    node_control join sigma --token-file "$work/voter.token"
run node_stop sigma
run node_join sigma

# ---- promoting
check_refused "one officer moves no vote" 1 "must approve" as_officer ben node promote rho --yes
check "a promotion shows the reserve" prints "after +2 of 2 voters answer" officer node promote rho --yes
check "and returns when the node votes" voters 2
check "a second one needs no login" prints "rho is a voter already" "$quadhsm" node promote rho
run node_stop rho
run node_restart rho
check "the role outlasts the node's configuration" soon has_role rho hsm
run node_join omega
run soon voters 3
run node_stop sigma
check_refused "a node that is down gets no vote" 1 "first start it" officer node promote sigma --yes
run node_restart sigma
app_tell "rho is promoted"

# ---- a client that reaches only a replica
given_leader alpha
run nodes_catch_up alpha rho sigma
check "it moves the leadership" prints "^rho leads" at sigma officer cluster transfer rho
check "also without a name" prints "^alpha leads" at sigma officer cluster transfer
check_refused "but not to a witness" 1 "no hsm node" at sigma officer cluster transfer omega

# ---- the leader's region
check_refused "a mistyped region is refused" 1 "name some of .*west" officer cluster prefer wset
check_refused "and one that is named twice" 1 "twice" officer cluster prefer west west
check "a region without a voter gets a warning" prints "no node in south can lead" as_officer ben cluster prefer south west
check "the leader moves to the first region that has a voter" soon is_leader rho
check "the status names the region without one" prints "node promote sigma" "$quadhsm" cluster status
check "a transfer says that it will not last" prints "leadership returns to south" officer cluster transfer alpha
run officer cluster prefer --none
check "the preference ends" prints "prefers no region" "$quadhsm" cluster prefer
app_tell "the leader has moved"

# ---- demoting
check "the leader is demoted" prints "alpha is a replica: 2 of 2 voters" officer node demote alpha --yes
check "and another node leads" is_leader rho
check_refused "the witness does not become the only voter" 1 "no other node could lead" officer node demote rho --yes
check "it loses its vote" prints "omega is a spare witness: 1 of 1 voters" officer node demote omega --yes
check "the cluster is healthy with it" soon prints '"health": "healthy"' "$quadhsm" cluster status --json
run node_stop omega
run node_restart omega
check "it knows that it is a spare" soon prints "omega, spare witness in" node_control status omega
check "it gets its vote back" soon officer node promote omega --yes
run officer node promote alpha --yes
node_kill alpha
check_refused "no vote is taken that the majority needs" 1 "not a majority" officer node demote omega --yes
check_refused "and a program is told the reason" 1 '"quorum_at_risk"' officer node demote omega --yes --json
check "a dead voter is demoted" officer node demote alpha --yes
check "keys are made" key generate --type ec:P-256 --label later
check "it returns as a replica" node_restart alpha
check "with the new key" soon at alpha sign later
check "the trail has each step" prints 'voters .*added=rho.*' officer audit list
check "and names the officer" prints 'anna.* node_demote .*omega' officer audit list
app_tell "votes have moved"
app_finish
finish
