#!/bin/bash
# A thief has the machine of an unlocked node, and gets every later disk, log and backup. Each attempt first succeeds before
# the reseal, most of them even after a plain restore, and then fails after it. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/gateway/lib.sh
. "$top_srcdir/tests/gateway/lib.sh"
need curl openssl

thief() { "$bin/tests/reseal/qh-thief" "$work/loot.qhbackup" "$work/loot.secret" "$@"; }
address_of() { echo "$net.${node_number[$1]}"; } # NODE

# The node must be stopped.
opens_disk() { # NODE
    local -a files

    mapfile -t files < <(find "$work/$1" "$work/$1.log" -type f)
    thief open "${files[@]}"
}

opens_backup() { "$quadhsm" backup verify "$1" --recovery "$work/loot.secret"; } # FILE

# A new key, a use, a key in the trash, and a backup with them.
work_on() { # LABEL
    key generate --type ec:P-256 --label "$1" && key sign "$1" --in "$so_password" --out "$work/$1.signature" &&
        key generate --type aes:256 --label "$1-gone" && key destroy "$1-gone" --yes && "$quadhsm" backup create "$work/$1.qhbackup"
}

# Makes a client that knows only this node. IDENTITY has its certificate and its key.
client_at() { # NODE AUTHORITY IDENTITY
    rm -rf "$work/visitor" && mkdir "$work/visitor" && cp "$2" "$work/visitor/ca.crt" &&
        openssl x509 -in "$3" -out "$work/visitor/client.crt" && openssl pkey -in "$3" -out "$work/visitor/client.key" &&
        printf 'endpoints: ["%s:7600"]\nca: ca.crt\ncertificate: client.crt\nkey: client.key\n' "$(address_of "$1")" \
            >"$work/visitor/client.yaml"
}

visits() { # [COMMAND]
    "${1:-$quadhsm}" key sign first --partition apps --role cu --pin-file "$pins/cu" --in "$so_password" \
        --out "$work/visitor/signature" --config "$work/visitor/client.yaml"
}

poses_as() { thief successor "$1" >"$work/forged.pem" && client_at alpha "$work/old-ca.crt" "$work/forged.pem"; } # CLIENT
forges_session() { thief session shop >"$work/$1.token"; }                                                       # NAME
session_gets() { gateway_answers "$1" . "$2" POST transit/encrypt/orders '{"plaintext": "AA=="}'; }              # STATUS NAME

# Prints what alpha says about a connection to its port for peers, with a certificate of the stolen authority.
dials_as_peer() {
    thief node gamma >"$work/forged.pem" || return 1
    echo 'This is no greeting of a peer, so the node hangs up after the handshake.' |
        openssl s_client -connect "$(address_of alpha):7601" -cert "$work/forged.pem" -ign_eof \
            -alpn "quadhsm-raft/$(format_current)" 2>&1
    true
}

run cluster_pair
echo "timeout_ms: 60000" >>"$work/admin/client.yaml"
run partition_make apps
run officer partition rules apps --audit all --audit-required on
run officer backup secret --out "$recovery_secret"
run client_make one apps
run client_make two apps
run gateway_make
run gateway_user shop co
run work_on first
run gateway_answers 200 . shop POST transit/keys/orders '{}'

# ---- the theft of beta

run nodes_catch_up alpha beta
node_kill beta
check "the stolen machine starts without anybody's help" node_restart beta
check "and votes as a peer" wait_for 30 key generate --type ec:P-256 --label voted
run "$quadhsm" backup create "$work/loot.qhbackup"
cp "$recovery_secret" "$work/loot.secret"
cp "$work/admin/ca.crt" "$work/old-ca.crt"
cat "$work"/admin/client.{crt,key} >"$work/admin.pem"
node_kill beta

# ---- a plain restore locks nobody out

run node_restore alpha "$work/loot.qhbackup"
run work_on restored
check "after a plain restore, the thief opens a later backup" opens_backup "$work/restored.qhbackup"
node_stop alpha
check "and a later disk" prints 'opened [1-9][0-9]+ records, [1-9][0-9]* objects and [1-9]' opens_disk alpha
run node_restart alpha
run soon node_leads alpha
check "passes the handshake of peers" prints 'ALPN protocol' dials_as_peer
check "without an alert" not grep -E 'alert (unknown ca|decrypt error|bad certificate)' "$work/printed"
check "logs in as an officer" thief login admin so
run forges_session early
check "gets through the gateway with a session token" wait_for 30 session_gets 200 early
run poses_as one
check "and becomes a client's successor" wait_for 30 visits

# ---- a reseal does

node_config gamma east hsm
run reseal_by_hand "alpha gamma" --stolen --grace 1h --revoke one
run work_on resealed
run nodes_catch_up alpha gamma
check "the gateway serves the new cluster" wait_for 30 session_gets 200 shop
check "the thief fails the handshake of peers" prints 'alert (unknown ca|decrypt error|bad certificate)' dials_as_peer
check_refused "is no officer, even with an administrator's key" 1 refused thief login admin so
check_refused "nor with the old password" 4 wrong "$quadhsm" user list --password-file "$reseal/old-so-password"
run forges_session late
check "has no session token" soon session_gets 403 late
check "not even one that the gateway has accepted before" soon session_gets 403 early
run poses_as two
check_refused "and succeeds no client" 1 'not enrolled' visits
check "which keeps its certificate" key list --config "$work/two/client.yaml"

check "during the grace, a forged ticket of co never becomes a new one" prints 'under the stolen key' thief login admin co
run cp "$pins/co" "$pins/old"
printf 'a new PIN' >"$pins/co"
run "$quadhsm" role passwd --partition apps --role co --pin-file "$pins/old" --new-pin-file "$pins/co"
run nodes_catch_up alpha gamma
check_refused "and a new PIN ends it" 1 refused thief login admin co

: >"$work/beta.log"
run node_start beta
check "the stolen machine is no peer" wait_for 30 grep -E 'peer=alpha.*alert|alert.*peer=alpha' "$work/beta.log"
check "and the cluster works on" key generate --type ec:P-256 --label undisturbed

# ---- later disks and backups; beta is now the only node that a client can find

node_stop gamma
node_stop alpha
for node in alpha gamma; do
    check "no value on the disk of $node opens" prints 'found [1-9][0-9]+, opened 0 records, 0 objects and 0' opens_disk $node
done
for file in "$reseal/new/resealed.qhbackup" "$work/resealed.qhbackup"; do
    check_refused "nor does a backup, even with the old recovery secret" 1 'another recovery secret' opens_backup "$file"
done

commands=("$quadhsm")
if released_find ccef57a9; then
    commands+=("$released/quadhsm")
else
    skip_part "a released client: $released"
fi
for command in "${commands[@]}"; do
    run client_at beta "$work/old-ca.crt" "$work/admin.pem"
    check "a client with the old ca.crt takes the thief for a node" wait_for 30 visits "$command"
    run client_at beta "$reseal/new/ca.crt" "$work/admin.pem"
    check_refused "and one with the new ca.crt does not" 1 'certificate verify failed' visits "$command"
done
finish
