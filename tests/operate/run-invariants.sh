#!/bin/bash
# The cluster refuses each step that would lock its owner out, before any officer is asked to sign it. The check reports
# a cluster in which a released build has accepted such a step. Ends with "N passed, N failed".
set -u
[ "$(stat -f -c %T "${TMPDIR:-/tmp}")" != tmpfs ] || TMPDIR=/var/tmp # the doctor accepts no data in memory
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

# The check may still warn, and its status is then 1.
is_not_critical() {
    "$quadhsm" cluster check | grep -E '^(QUADHSM )?(OK|WARNING)'
}

doctor_says() { # PATTERN
    grep "$1" <<<"$("$quadhsm" doctor)"
}

no_approval_waits() {
    prints_no '"id"' "$quadhsm" approval list --json
}

run cluster_pair
check_refused "the shares stay while all nodes need them" 1 'nobody could unlock them.*node rekey' \
    officer_alone cluster unlock-policy --members deny --drop-shares
check_refused "a removal that leaves no spare officer says so first" 2 'need all 2 officers who remain' \
    officer_alone user remove carl --role so
check_refused "an officer cannot take the key of another if too few keys remain" 1 'nobody could fulfil it' \
    eval "officer approval policy --needed 3 --all && officer_alone user reset ben --role so --key '$officers/anna.pub'"
check_refused "nor can one leave then" 1 'nobody could fulfil it' officer_alone user remove carl --role so --yes
check_refused "the last administrator stays" 1 'last administrator' officer_alone client revoke admin --yes
check "no officer was asked to sign any of this" no_approval_waits
approvers=(anna ben carl)

run node_control rekey alpha --method file --file "$(node_key_file alpha)"
check "the doctor finds a rekey that was not taken up" soon doctor_says 'rekey is unfinished on alpha'
check "its cure withdraws the rekey" prints withdrawn node_control rekey alpha
check "and contents the doctor" soon doctor_says 'no data node has its unlock key'
run node_control rekey alpha --method file --file "$(node_key_file alpha)"
run node_stop alpha
run node_unlock_configure alpha file
run node_restart alpha
check "the shares also stay while one node needs them" \
    soon eval "not officer_alone cluster unlock-policy --members deny --drop-shares 2>&1 | grep -q 'a node would have'"
check "that node is removed" officer node remove beta --yes
run node_kill beta
check "then they can go" soon officer cluster unlock-policy --members deny --drop-shares
check_refused "the last data node stays" 1 'no other node has the keys' officer_alone node remove alpha --yes
node_config gamma west hsm
check_refused "a node that would need shares cannot join without them" 1 'make shares' node_join gamma
check "the check finds nothing" soon "$quadhsm" cluster check

# ---- the released build accepts what this one refuses

if ! released_find 4bab16c; then
    skip_part "a cluster of the release" "$released"
    finish
fi
run node_kill gamma
# The release does not read the format of this cluster, so it founds another one.
run node_kill alpha
rm -rf "$unlock_shares" "$recovery_secret" "$officers" "${work:?}"/{admin,alpha,alpha.*}
approvers=(ben carl)
node_config alpha east hsm
node_daemon[alpha]=$released/quadhsmd
run node_init alpha
run soon officer cluster unlock-policy --members deny --drop-shares
# Only a running node has the key now. A second node takes it over with a key file, and shows the state.
run node_config delta west hsm unlock: "  method: file" "  file: $(node_key_file delta)"
run node_join delta
run soon voters 2
given_leader delta
check "status speaks of availability" soon prints 'healthy: 2 of 2' "$quadhsm" cluster status
check_refused "the check names the breach and its remedy" 2 'CRITICAL: nothing unlocks .*unlock-shares' \
    "$quadhsm" cluster check
rm -rf "$unlock_shares"
check "the remedy works" officer cluster unlock-shares --need 2 --of 3 --out "$unlock_shares"
check "and the check no longer reports it" soon is_not_critical
finish
