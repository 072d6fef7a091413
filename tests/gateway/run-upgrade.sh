#!/bin/bash
# Names, versions, HMAC keys and KMIP's keys of the release with format 11 live through a rolling upgrade, and through a restore
# of its backup. At each step, the gateway, the command and the module of both builds open all data that was made until then. Ends
# with "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/../reseal/lib.sh"
# shellcheck source=tests/gateway/doors.sh
. "$(dirname "$0")/doors.sh"
released_find f284199a || skip "$released"
declare -A build=([old]=$released [new]=$bin [both]=$released:$bin)
export top_builddir

data() { python3 "$top_srcdir/tests/gateway/upgrade.py" "$1" "${build[$2]}" "${@:3}"; } # make|open|refuse BUILD FILE...
healthy() { prints '"health": *"healthy"' "$quadhsm" cluster status --json; }
id_of() { key show "$1" | awk '$1 == "object" { print $2 }' | grep .; }

by() { # BUILD COMMAND...: with the command of that build
    local quadhsm=${build[$1]}/quadhsm

    "${@:2}"
}

runs() { # NODE BUILD
    node_daemon[$1]=${build[$2]}/quadhsmd
    node_command[$1]=${build[$2]}/quadhsm
}

name_make() { # NAME
    key generate --type aes:256 --name "$1" --hmac on && key generate --type ec:P-256 --name "$1_signer"
}

rotate() { # NAME
    key rotate "$1" && key rotate "$1_signer"
}

undelete() { # NAME
    "$quadhsm" key undelete "$1" --partition apps --pin-file "$pins/po" &&
        "$quadhsm" key undelete "$1_signer" --partition apps --pin-file "$pins/po"
}

rotations() { grep -c 'done: operation=key_rotate' "$1.log"; } # NODE

# A client that is in the region of a node, and knows no other node at first, asks that node. Its log shows whether it has.
rotate_at() { # NODE
    local before

    before=$(rotations "$1")
    {
        sed -E '/^(endpoints:|cache:|region:| *- )/d' "$QUADHSM_CONFIG"
        grep '^region:' "$1.yaml"
        echo "endpoints: [$net.${node_number[$1]}:7600]"
    } >admin/near.yaml
    QUADHSM_CONFIG=$work/admin/near.yaml rotate data && soon has_rotated "$1" $((before + 2)) && nodes_catch_up alpha beta
}

has_rotated() { [ "$(rotations "$1")" -eq "$2" ]; } # NODE COUNT

opens() { # WHEN FILE...
    check "$1, old and new clients open everything" data open both "${@:2}"
}

restore() { # BACKUP: alpha is lost, and starts again from it
    node_kill alpha
    rm -rf "${work:?}/alpha" "$work"/alpha.key*
    "$quadhsm" cluster restore "$1.qhbackup" --recovery recovery.txt --config alpha.yaml --daemon "${node_daemon[alpha]}" --yes &&
        node_restart alpha
}

# ---- the release

quadhsm=${build[old]}/quadhsm
node_config alpha east hsm
node_config beta west hsm
runs alpha old
runs beta old
run cluster_make alpha
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run partition_make apps
run officer partition rules apps --hand-out on
run officer backup secret --out recovery.txt
run officer backup keep 7d
run doors_prepare
run gateway_certificate weak -newkey rsa:1024
run openssl x509 -in weak.crt -outform DER -out weak.der
run gateway_credential add shop --role co --certificate weak.crt
for name in data gone twice; do
    run name_make $name
done
run data make old data gone twice kmip

# After a restore, the release gives a number and its id to a second key.
run "$quadhsm" backup create monday.qhbackup
run rotate twice
run data make old twice-lost
lost_id=$(id_of twice:v2)
run "$quadhsm" backup create tuesday.qhbackup
run restore monday
for name in data gone twice; do
    run rotate $name
done
check "the release has made two keys with one id" prints "^$lost_id$" id_of twice:v2
run data make old data gone twice kmip
run key destroy gone --yes
run key destroy gone_signer --yes
run node_join beta
run soon healthy
run "$quadhsm" backup create released.qhbackup
cp data data-released
cp kmip kmip-released
run nodes_catch_up alpha beta
quadhsm=${build[new]}/quadhsm
check "the new clients open everything at old nodes" data open new data twice kmip
run key generate --type aes:128 --name short
run nodes_catch_up alpha beta
check "and the new gateway gives Azure no unfit key" data refuse new short
run key generate --type aes:256 --name again
run key destroy again --yes
run key generate --type aes:256 --name again
run nodes_catch_up alpha beta
check_refused "the new command stops where an old node refuses an undelete" 1 "do not purge" \
    "$quadhsm" key undelete again --partition apps --pin-file "$pins/po"
run key generate --type aes:256 --label copied
run nodes_catch_up alpha beta
run "$quadhsm" backup create copied.qhbackup
run key destroy copied --yes
run officer backup restore-key copied.qhbackup copied --partition apps --recovery recovery.txt
run nodes_catch_up alpha beta
check_refused "and does not pass on its advice to purge" 1 "undelete the others" \
    "$quadhsm" key undelete copied --partition apps --pin-file "$pins/po"

# ---- one node of each build

run node_stop beta
runs beta new
check "beta goes on with this build" node_restart beta
run soon healthy
check "the old node rotates" by new rotate_at alpha
run data make new data
check "and so does the new one" by old rotate_at beta
run data make old data kmip
skipped_to=$(key versions data --json | sed -n 's/.*"version": \([0-9]*\).*/\1/p' | tail -n 1)
check "which skips numbers, because the cluster was once restored" test "$skipped_to" -ge 104
check "the old node rotates the version of the new one" by old rotate_at alpha
run data make old data
run nodes_catch_up alpha beta
run node_stop beta
opens "at the old node alone" data twice kmip
run node_restart beta
run soon healthy
run node_stop alpha
opens "at the new node alone" data twice kmip

# ---- both nodes with this build

runs alpha new
check "alpha goes on with this build" node_restart alpha
run soon healthy
run soon prints "format $(format_current), which all nodes read" "$quadhsm" cluster status
run officer backup secret --replace --out replaced.txt
check "the doctor counts no backup of the release" soon fails_with 1 '^lacking .*no backup has a checked copy' "$quadhsm" doctor
check "the nodes have got their pins" soon node_has_pins beta alpha beta
QUADHSM_CONFIG=$work/gateway/client.yaml check "the release's weak certificate still logs in" \
    fails_with 1 "^shop co apps" "$bin/tests/integration/qh-caller" chain weak.der
check "and the status then names it" soon prints "of user shop in partition apps has a weak key" "$quadhsm" cluster status
check "the old command rotates to the next number" prints "^data has version $((skipped_to + 2)) " by old rotate data
check "the destroyed name comes back" undelete gone
run nodes_catch_up alpha beta
run data make old data kmip
run nodes_catch_up alpha beta
opens "after the upgrade" data gone twice kmip

check "the key that had lost its id comes back under another name" prints "twice\.restored" \
    officer backup restore-key tuesday.qhbackup twice --partition apps --recovery recovery.txt
run nodes_catch_up alpha beta
opens "with both keys of that number" twice twice-lost=twice.restored

# ---- the backup of the release

run node_kill beta
check "this build restores the release's backup" restore released
check "whose node gets a pin for its new key" soon node_has_pins alpha alpha
check "whose trash has the destroyed name" by old undelete gone
opens "after the restore" data-released gone twice kmip-released

check "the release's backup is resealed twice" reseal_twice released.qhbackup recovery.txt resealed.qhbackup
check "and restored" restore resealed
run officer cluster freeze --off
check "its trash still has the destroyed name" by old undelete gone
opens "after the reseals" data-released gone kmip-released
finish
