#!/bin/bash
# The leader of a pair with a witness leaves while changes come faster than their round trip, so its heir never has the last
# entry. Each move has a reason. At first one node runs the release ccef57a9. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
need curl
released_find ccef57a9 || skip "$released"

logs_reason() { grep -E ": node=$3 reason=$2\$" "$work/$1.log"; } # NODE REASON HEIR
moves() { curl -fsS http://127.0.0.1:7603/metrics | grep -x "quadhsm_leadership_moves_total{reason=\"$1\"} [1-9]"; } # REASON
has_changed() { [ "$(node_revision beta)" -ge "$1" ]; } # REVISION
changes_go_on() { soon has_changed $(($(node_revision beta) + 20)); }

node_config alpha east hsm
node_config beta west hsm "metrics:" "  local: 127.0.0.1:7603"
node_config omega north witness
node_daemon[alpha]=$released/quadhsmd
run cluster_make alpha beta omega
run partition_make apps
run wan_link east west 70
run wan_link east north 20
run wan_link west north 70
for writer in 1 2 3; do
    process_start "writer$writer" "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --watch
done

given_leader beta
check "changes go on under a new leader" changes_go_on
check "a drained leader hands over to an older node" prints 'alpha leads' officer node drain beta
check "its log says why" logs_reason beta drained alpha
check "and so does a metric" soon moves drained
check "changes go on under the older leader" changes_go_on
run officer node undrain beta

run node_stop alpha
unset 'node_daemon[alpha]'
run node_restart alpha
given_leader alpha
run changes_go_on
check "a transfer finds an heir without a name" prints 'beta leads' officer cluster transfer
given_leader alpha
run changes_go_on
check "a leader is drained, although its only heir is far away" prints 'beta leads' officer node drain alpha
run officer node undrain alpha
given_leader alpha
run changes_go_on
run node_stop alpha
check "a leader that stops hands over" logs_reason alpha stopping beta
check "changes go on under its heir" changes_go_on
for writer in 1 2 3; do
    check "no change of writer $writer has failed" process_result "writer$writer"
done
finish
