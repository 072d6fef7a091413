#!/bin/bash
# doc/guides/operating.md on a quad of machines with systemd, and then the two procedures of doc/guides/disasters.md that
# run as root on a node. tests/operate/run-disasters.sh answers for that page.
# shellcheck source=tests/guides/machines.sh
. "$(dirname "$0")/machines.sh"

web_login() { # CLIENT ROLE PIN-FILE
    as_client "$1" "$quadhsm" key list --partition web --role "$2" --pin-file "$3"
}

run cluster_quad
for name in web mail payments; do
    run partition_make "$name"
done
partition=web
run key generate --type ec:P-256 --label site
run client_make laptop web
run client_make www1 web
run client_make anywhere
run officer backup secret --out recovery.txt
run nodes_agree
guide_open doc/guides/operating.md

check "the officer logs in" ops 'quadhsm login'
run node_kill delta
check "the status has the line of the guide" soon prints "^$(grep '^test  degraded' "$top_srcdir/$guide_file")" ops 'cluster status'
run node_restart delta
run soon status_says 'healthy: 4 of 4'

check "a node is drained" ops 'quadhsm node drain alpha'
run node_kill alpha
run node_start alpha
check "and stays so after a reboot" soon status_says 'alpha.*drained'
check "it is undrained" ops 'node undrain'
check "and the cluster is healthy" soon status_says 'healthy: 4 of 4'
check "a drain takes the vote" ops 'move-vote'
check "so three nodes vote" soon status_says '3 of 3 voters'
check "until the drain ends" ops 'node undrain'
run soon status_says 'healthy: 4 of 4'

run machine_discard gamma
run node_start gamma
run soon status_says 'degraded: 3 of 4'
check "a dead node is replaced" ops 'node replace'
check "the new machine joins" on gamma 'node join'
check "and votes" soon status_says 'healthy: 4 of 4'

check "the audit trail is exported" ops 'audit export'
check "to the file" test -s before-removal.qhaudit
check "a node is removed" ops 'node remove'
check "and stops" soon unit_is delta MainPID 0
run soon status_says 'healthy: 3 of 3'
node_leads beta || run officer cluster transfer beta
check "the leadership is moved" ops 'cluster transfer'
check "to alpha" soon node_leads alpha

printf another-pin >"$pins/new"
types '(new|present) PIN of co( again)?:' another-pin
check "a PIN is changed" ops '--overlap 1h'
check "the new PIN is valid" web_login laptop co "$pins/new"
check "and so is the old one" web_login laptop co "$pins/co"
check "the overlap is ended" ops --end-overlap
check_refused "which ends the old PIN" 4 'PIN' web_login laptop co "$pins/co"

check "a client is revoked" ops 'client revoke'
check "and gets nothing" soon fails_with 1 'revoked' web_login laptop co "$pins/new"
check "a client is limited to cu" ops 'client grant'
check "it logs in as cu" web_login www1 cu "$pins/cu"
check_refused "but not as co" 1 'may not' web_login www1 co "$pins/new"
check "a client loses two roles" ops 'client deny'
check_refused "in that partition" 1 'may not' as_client anywhere "$quadhsm" key list --partition mail --pin-file "$pins/co"
check "and keeps them in the others" web_login anywhere co "$pins/new"
check "the cluster is measured" prints '^P-256 signature +[1-9]' ops bench

cp "$(node_key_file alpha)" old.key
check "a node rewrites its key file" on alpha 'quadhsm node rekey'
check "with another key" not cmp old.key "$(node_key_file alpha)"
check "it gets a passphrase" prints 'method: passphrase' on alpha '--method passphrase'
run node_unlock_follow alpha
check "and is locked after a restart with the printed section" soon node_is alpha locked
check "the passphrase unlocks it" typing "$quadhsm" node unlock --control "$(socket alpha)"
run soon status_says 'healthy: 3 of 3'
guide_close

guide_open doc/guides/disasters.md
echo 'the new password of the officer' >"$so_password"
types 'new password of the security officer( again)?:' "$(cat "$so_password")"
check "the recovery secret replaces the officer's password" on alpha 'role reset' SECRET=recovery.txt
check "and the new one is valid" officer partition create later
run nodes_agree

run node_kill beta
run node_kill gamma
types 'make this node the only one .*' alpha
check "the last node is stopped" on_machine alpha systemctl stop quadhsmd
check "recovered" on alpha 'quadhsm cluster recover'
check "and started" on_machine alpha systemctl start quadhsmd
run typing "$quadhsm" node unlock --control "$(socket alpha)"
check "the others are left out" soon status_says 'beta.*left out'
check "it makes changes alone" soon officer partition create alone
check "it has the key" prints site web_login www1 cu "$pins/cu"
check "and the trail records the recovery" prints cluster_recover officer audit list --operation cluster_recover
finish
