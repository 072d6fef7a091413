#!/bin/bash
# A leader that is frozen is replaced. When it runs again, it follows the new leader and disturbs nobody.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

number_of() { # FIELD NODE
    node_status "$2" | sed -nE "s/.*\"$1\": *([0-9]+).*/\1/p"
}

find_leader() {
    for leader in alpha beta; do
        node_leads "$leader" && return 0
    done
    return 1
}

follows() { # NODE LEADER
    node_leads "$2" && not node_leads "$1" && node_is_ready "$1" &&
        [ "$(number_of term "$1")" = "$(number_of term "$2")" ] &&
        [ "$(number_of revision "$1")" = "$(number_of revision "$2")" ]
}

agree() { follows alpha beta || follows beta alpha; }

leads_in_term() { # NODE TERM
    node_leads "$1" && [ "$(number_of term "$1")" = "$2" ]
}

run cluster_pair --witness
run partition_make apps
check "a key is made" key generate --type ec:P-256 --label first
# The leader changes in each round, so each node is frozen once.
for round in 1 2; do
    run soon agree
    run soon find_leader
    frozen=$leader
    other=alpha
    [ "$frozen" = beta ] || other=beta
    node_freeze "$frozen"
    check "round $round: $frozen is frozen, and $other leads" soon node_leads "$other"
    check "it makes a key" key generate --type ec:P-256 --label "while-$frozen-is-frozen-$round"
    term=$(number_of term "$other")
    node_thaw "$frozen"
    check "$frozen runs again and has the key" soon agree
    check "the new leader stays, and there is no other election" leads_in_term "$other" "$term"
done
finish
