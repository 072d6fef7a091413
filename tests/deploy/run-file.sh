#!/bin/bash
# What a deploy file can say, and what `apply` leaves alone: settings that the file leaves out, things that an officer has
# removed, and a configuration that was written by hand. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
login=(--password-file "$so_password")

edit() { sed -i "$1" "$file"; }
applies() { deploy apply >"$work/said" 2>&1 || ! cat "$work/said"; }
said() { prints "$1" cat "$work/said"; }
has() { # HOST PATTERN
    prints "$2" remote "$1" 'cat /etc/quadhsm/*.yaml'
}
lacks() { ! has "$@"; }

run hosts_make alpha beta gamma gate
describe alpha:east beta:east gamma:east gate:gateway
edit '/^approvals:/d; /^partitions:/d; /^clients:/d; s/partitions: .apps.,/partitions: [apps, web], deadline_ms: 3000,/'
cat >>"$file" <<'END'
settings: {audit: {file: /var/log/quadhsm/audit.json}, log: info}
keep_deleted: 7d
partitions:
  - {name: apps, rsa_min: 3072, so_reset: deny}
  - {name: web, legacy: true, mechanisms: [CKM_ECDSA, CKM_AES_GCM]}
  - {name: 'o"ld'}
clients:
  - {name: www, partitions: [apps], roles: [cu], access: [{partition: web, roles: [co, cu]}]}
  - {name: shop, partitions: [apps]}
  - {name: second, admin: true}
END
run cluster_deploy

# ---- what the file says

check "a node forwards the audit trail" soon remote alpha 'test -s /var/log/quadhsm/audit.json'
check "a client has its roles" prints '^www .*apps: cu; web: co, cu' "$quadhsm" client list
check "a partition has its rules" prints CKM_AES_GCM "$quadhsm" partition rules web
run applies
check "so_reset follows once the partition has an officer" said 'so_reset: allow -> deny'
check "then nothing is left to do" prints 'as the file says$' deploy plan

# ---- what it leaves out

run "$quadhsm" partition rules apps --role po --pin-file "$pins/po" --export never
edit '/^unlock:/d; /^settings:/d; s/ deadline_ms: 3000,//; s/, rsa_min: 3072//; s/ roles: .cu.,//'
run applies
check "keys that are left out change nothing" said '^nothing was changed'
check "the rules are noted" said 'apps keeps .*rsa_min: 3072, export: never'
check "and the settings" said 'alpha keeps .*audit.file'
check "and the unlock method" said 'alpha keeps .*method: member'
check "and the roles" said 'www was limited to cu'
edit 's/name: beta,/& settings: {log: warning},/; s/name: gamma,/& settings: {audit: default},/; s/name: gate,/& log: warning,/'
edit 's/name: apps,/& export: wrapped,/; s/^keep_deleted:.*/keep_deleted: 8d/; s/shop, partitions: .apps/&, web/'
run applies
check "a node's other changes carry a kept setting along" has beta audit.json
check "and its unlock method" has beta 'method: member'
check "and so do a gateway's" has gate 'deadline_ms: 3000'
check "the word default drops a setting" lacks gamma audit
check "a rule is loosened on purpose" said 'export: never -> wrapped'
check "the cluster's settings have their old values" said 'keep_deleted: 7d -> 8d'
check "a client gets a new partition" said 'done: cluster: grant shop partition web'

# ---- what an officer has removed

stays_away() {
    local thing

    applies && said '^nothing was changed' || return
    for thing in 'client www' 'client second' 'partition o"ld' 'grant shop/web' 'grant gate/web' 'officer carl' 'node gamma'; do
        said "the $thing was" || return
    done
}
run officer client revoke www --yes
run officer client revoke second --yes
run officer partition delete 'o"ld' --yes
run officer partition purge 'o"ld' --yes
run officer client deny shop --partition web --yes
run officer client deny gate --partition web --yes
run officer user remove carl --role so --yes
run officer node remove gamma --yes
run host_wipe gamma
check "nothing comes back" stays_away
echo "  - {name: late, partitions: ['o\"ld']}" >>"$file"
run officer client revoke gate --yes
run host_wipe gate
run applies
check "a revoked gateway stays away" said 'gate was revoked'
check "a client of a deleted partition does not get all others" said 'late is not enrolled'
check_refused "a new node does not silently lack what the others keep" 1 'gamma: would lack' deploy replace gamma --yes
printf '%s\n' 'unlock: {method: member}' 'settings: {audit: {file: /var/log/quadhsm/audit.json}}' >>"$file"
edit 's|audit: default|audit: {file: /mnt/logs/audit.json}|'
check_refused "nor the folder of its audit file" 1 '/mnt/logs' deploy replace gamma --yes
edit 's|/mnt/logs|/var/log/quadhsm|'
check "replace brings a node and a gateway back" deploy replace gamma gate --yes
check "but not the gateway's grant" prints_no '^gate .*web' "$quadhsm" client list
edit 's/partitions: .apps, web.,$/partitions: [apps, web, more],/; /^partitions:/a\  - {name: more}'
check "a successor gets a new partition" prints '^done: gate: grant the gateway partition more' deploy apply
run officer client revoke gate --yes
run officer client enroll gate --gateway --partition apps --out "$work/narrow"
run cp "$work"/narrow/client.{crt,key} "$work/hosts/gate/var/lib/quadhsm-gateway"
run remote gate 'systemctl restart quadhsm-gateway'
check "but none that an officer has left out" prints 'the grant gate/more was' deploy plan

# ---- a configuration that was written by hand

run remote beta 'quadhsm node rekey --method file --file /var/lib/quadhsm/own.key && cd /etc/quadhsm && rm node.yaml.applied &&
    sed -i "1d; s|method: member|method: file\n  file: /var/lib/quadhsm/own.key|" node.yaml &&
    echo "limits: {connections: 999}" >>node.yaml && systemctl restart quadhsmd'
run soon deploy status
check "the plan names the way" prints 'beta keeps its .*--adopt beta' deploy plan
check_refused "an unknown host is refused" 2 'no host' deploy plan --adopt nobody
check "apply takes the node over" deploy apply --adopt beta
check "with the unlock method of the file" has beta 'method: member'
check "and its own settings" has beta 'connections: 999'
run remote beta 'systemctl restart quadhsmd'
check "it unlocks after a restart by hand" soon remote beta 'quadhsm node status --ready'
check "and stays in the care of the file" prints_no 'by hand' deploy plan

# ---- roles, also while approvals wait

edit 's/name: shop,/& roles: [co],/'
echo 'approvals: {need: 2}' >>"$file"
run officer user add carl --role so --key "$work/carl.crt"
run with_officers deploy apply
edit 's/name: shop, roles: .co./name: shop, roles: [cu]/; s/^keep_deleted:.*/keep_deleted: 7d/'
edit '/^clients:/a\  - {name: boss, admin: true, partitions: [apps], roles: [cu]}\n  - {name: new, partitions: [apps], roles: [cu]}'
edit '/^clients:/a\  - {name: empty, partitions: []}'
check "the plan says what an empty list means" prints 'empty gets all partitions' deploy plan
check_refused "some steps wait" 1 'approval' deploy apply
check "a new client has only its roles meanwhile" prints '^new .*apps: cu\b' "$quadhsm" client list
check "a role is exchanged for a lower one" prints '^shop .*apps: cu\b' "$quadhsm" client list
run with_officers deploy apply
check "an approved client is limited too" prints '^boss .*apps: cu\b' "$quadhsm" client list
edit 's/name: shop, roles: .cu./name: shop, roles: [co]/'
check "no role is exchanged for a higher one" prints 'shop was limited to cu' deploy plan
finish
