#!/bin/bash
# What the commands, the page, the metrics and the log say about replicas under faults, at a voter and at a replica. The
# cluster then grows to STATUS_NODES nodes, which is more than a released command reads. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
need curl
nodes=${STATUS_NODES:-18}
replicas=$((nodes - 3))

watched_config() { # NAME REGION ROLE
    node_config "$@" "metrics:" "  local: 127.0.0.1:$((7700 + ${#node_number[@]} + 1))"
}

fetch() { # NODE PATH
    curl --silent --show-error --fail --max-time 5 "http://127.0.0.1:$((7700 + ${node_number[$1]}))$2"
}

has() { grep -E "$1" "$work/printed"; } # PATTERN
page_says() { soon prints "$2" fetch "$1" /; } # NODE PATTERN
metrics_say() { wait_for 30 prints "^quadhsm_$2" fetch "$1" /metrics; } # NODE PATTERN
status_says() { soon prints "$1" "$quadhsm" cluster status; } # PATTERN
logs() { soon grep "$2" "$work/$1.log"; } # NODE PATTERN

node_finds() { # NODE FINDING MEMBER [PEER]
    metrics_say "$1" "finding\{finding=\"($2)\",member=\"$3\",peer=\"${4:-}\"\}"
}

is_healthy() { # REPLICAS
    local node

    for node in alpha r1 r2; do
        metrics_say "$node" 'health\{health="healthy"\} 1' || return 1
    done
    status_says "^test  healthy: 3 of 3 voters, can lose 1 more; $1 of $1 replicas ready$"
}

counts() { # NUMBER PATTERN COMMAND...
    prints "$2" "${@:3}" && [ "$(has "$2" | wc -l)" = "$1" ]
}

watched_config alpha east hsm
watched_config beta east hsm
watched_config gamma north hsm
watched_config r1 west replica
watched_config r2 south replica
run cluster_make alpha beta gamma r1 r2
given_leader alpha

check "replicas without a link between them are healthy" is_healthy 2
check "the check counts them" soon prints '^QUADHSM OK: .* replicas=2;;;0;2' "$quadhsm" cluster check
check "a replica's page has the other replica" page_says r1 'r2 <small>replica</small></th><td>south</td><td>answers the voters'
check "a voter has its series" metrics_say alpha 'member_up\{member="r2",region="south",role="replica"\} 1'
check "a replica has not" prints_no 'member="r2"' fetch r1 /metrics
check "a voter logs the join of a replica" logs alpha 'a node joined: peer=r2'

node_kill r2
check "a replica learns that another one is dead" node_finds r1 down r2
check "the reserve stays" status_says '^test  degraded: 3 of 3 voters, r2 unreachable, can lose 1 more; 1 of 2 replicas ready$'
check "the check only warns" soon fails_with 1 '^WARNING: replica r2 does not answer' "$quadhsm" cluster check
check "the page names it" page_says alpha 'not every replica is ready.*<b>replica r2 does not answer'
run node_restart r2

given_leader alpha
run wan_cut r1 alpha
check "a replica's cut link to the leader is named" node_finds beta link_cut r1 alpha
check "also by the command" status_says 'link between r1 and alpha cut, can lose 1 more'
run wan_cut r1 beta
run wan_cut r1 gamma
check "a replica that is cut off suspects its own network" page_says r1 'check the network of replica r1 first'
check "and does not call the other replica dead" page_says r1 'r2 <small>replica</small></th><td>south</td><td> <small>not known'
check "nor do its metrics" prints_no 'member="r2"' fetch r1 /metrics
check "it knows no leader" metrics_say r1 'has_leader 0'
check "it logs the loss of a voter" logs r1 'a member does not answer: peer=alpha'
check "the command tells it from a dead one" status_says '^test  degraded: 3 of 3 voters, r1 cut off, can lose 1 more'
for node in alpha beta gamma; do
    run wan_unlink r1 "$node"
done
check "it comes back" is_healthy 2

for ((i = 3; i <= replicas; i++)); do
    node_config "r$i" west replica
    run node_join "r$i"
done
check "$nodes nodes are healthy" is_healthy "$replicas"
check "the replicas of a region share a row" has "^west +$((replicas - 1)) of $((replicas - 1)) "
check "the command has asked each node" soon counts "$nodes" '"version": *"' "$quadhsm" node list --json
check "so has the client's check" soon counts "$nodes" ': ready, ' "$quadhsm" client check
check "a voter sums up its links" soon prints "^TLS with peers +$((nodes - 1)) nodes: " node_control status alpha
node_kill r3 r4 r5 gamma
check "dead replicas share a finding, after that of the voter" \
    status_says '^test  degraded: 2 of 3 voters, gamma unreachable, 3 replicas do not answer, one more failure stops changes'
check "the advice moves the voter's vote" has '^gamma does not answer: .*node demote gamma. and .quadhsm node promote r[0-9]+'
if released_find 4bab16c; then
    check "a released command counts all voters" soon prints '^test  degraded: 2 of 3 voters' "$released/quadhsm" cluster status
    check "and knows the leader" has ' leader '
    check "the nodes that it leaves out are dead replicas" soon counts 1 ' r[345] +joining ' "$released/quadhsm" cluster status
else
    skip_part "the checks with a released command" "$released"
fi
node_kill beta
check "replicas make no majority" soon fails_with 5 '^test  no quorum: keys usable, changes wait; 1 of 3' "$quadhsm" cluster status
check "a replica says the same" metrics_say r2 'health\{health="no quorum"\} 1'
finish
