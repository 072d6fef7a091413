#!/bin/bash
# The leader moves to the preferred region, and does not follow a link that flaps. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"

moves() { cat "$work"/{alpha,beta,gamma}.log | grep -c 'moving the leadership to a preferred region: node=gamma'; }
hears_all() { prints '"health": "healthy"' "$quadhsm" cluster status --json; }
misses_gamma() { prints '"voters_alive": 2' "$quadhsm" cluster status --json; }

south_is() { # cut|linked
    local region

    for region in east west; do
        if [ "$1" = cut ]; then wan_cut south $region; else wan_link south $region 80; fi || return 1
    done
}

node_config alpha east hsm
node_config beta west hsm
node_config gamma south hsm
run cluster_make alpha beta gamma
run south_is linked
run officer cluster prefer south
check "the leader moves to the preferred region" soon node_leads gamma

# After the first cut, the link must be up for 20 s.
for _ in 1 2 3; do
    run south_is cut
    run soon eval 'node_leads alpha || node_leads beta'
    run soon misses_gamma
    run south_is linked
    run soon hears_all
done
check "it does not return between the flaps of a link" test "$(moves)" -eq 1
# A connection that the last cut has hit may time out even now, and the status then names that instead.
check "the status says where it should be" soon prints "is not in the preferred region south" "$quadhsm" cluster status
check "it returns when the link has been quiet" wait_for 30 node_leads gamma
finish
