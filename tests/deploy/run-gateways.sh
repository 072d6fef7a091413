#!/bin/bash
# `quadhsm deploy replace` for gateways that are empty, revoked, damaged or stopped, with and without the partition's
# officer, and `deploy restore` for gateways that survive. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

home=/var/lib/quadhsm-gateway
describe_all() { describe alpha:east gate1:gateway gate2:gateway && sed -i '/^unlock:/d' "$file"; }
replace() { with_officers deploy replace "$@" --yes; }
run_next() { eval "with_officers \"\$quadhsm\" $(sed -n 's/^next: quadhsm //p' "$work/left") --pin-file \"\$pins/po\""; }

run hosts_make alpha gate1 gate2
describe_all
run cluster_deploy
run shop_prepare
check "gateways that work are left alone" prints_no '^done:' replace gate1 gate2 --pin-file "$pins/po"

# ---- an empty host and a revoked client
run officer client deny gate1 --partition apps --role cu --yes
run host_wipe gate1
run officer client revoke gate2 --yes
check "apply rebuilds neither" prints_no '^done: gate' deploy apply
check "and names the command" prints 'gate1 .*quadhsm deploy replace' deploy plan
check "without a PIN, the one command that is left is named" \
    prints '^next: quadhsm gateway reassign .* --gateway gate1 --gateway gate2$' replace gate1 gate2
run cp "$work/printed" "$work/left"
check "the successor has no further role" prints '^gate1 .* apps: po, co$' "$quadhsm" client list
check "the old key is kept, and not used again" remote gate2 "cd $home && [ -s old-*/client.key ] && ! cmp old-*/client.key client.key"
check_refused "the status fails meanwhile" 1 '^gate1 .*gateway revoked' deploy status
check_refused "a wrong PIN gives nothing" 4 'giving the users back' replace gate1 --pin-file "$pins/cu"
check "the PIN of another partition is not tried" prints '^next: ' replace gate1 --pin-file "team=$pins/cu"
check "the named command works" run_next
check "for the first gateway" soon shop_decrypts gate1
check "and the second" soon shop_decrypts gate2

# ---- a former client and a damaged key, with a named officer
run with_officers officer user add pat --role po --partition apps --new-password-file "$pins/co"
run remote gate2 "cd $home && cp -p old-*/client.* ."
run remote gate1 "echo damaged >$home/client.key"
check "the plan tells a former client from its successor" prints 'gate2 has a client that the cluster does not accept' deploy plan
check "both are rebuilt" replace gate1 gate2 --po-user apps=pat --pin-file "apps=$pins/co"
check "with one call of the officers" test "$officers_called" -eq 1
check "the first has a new client" remote gate1 "grep -q damaged $home/old-*/client.key"
check "and its user" soon shop_decrypts gate1
check "the second too" soon shop_decrypts gate2

# ---- a stopped gateway, and a backup from before it has its users
run remote gate2 'systemctl stop quadhsm-gateway'
check "a stopped gateway is rebuilt" prints '^done: gate2: revoke' replace gate2
run "$quadhsm" backup create "$work/backup"
run remote gate2 'systemctl stop quadhsm-gateway'
run replace gate2

# ---- both gateways outlive their cluster, which comes back at another address
run hosts_make alpha
describe_all
check "the cluster is restored" prints '^done: gate2: revoke' \
    with_officers deploy restore "$work/backup" "${recovery[@]}" --yes --pin-file "$pins/po"
check "a gateway that the backup knows keeps its client" not grep '^done: gate1: revoke' "$work/printed"
check "and finds the new node" soon shop_decrypts gate1
check "a later one gets the users that waited in the backup" soon shop_decrypts gate2
check "and all is whole" soon is_whole
finish
