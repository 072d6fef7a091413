#!/bin/bash
# A cluster lives through both releases and is upgraded to this build, node by node. Its data directories open whole, and
# so do the backups of the second release and of the mixed cluster. The first release made no backups. Ends with
# "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/../reseal/lib.sh"
declare -A build=([now]=$bin)
for commit in f3f6a33 4bab16c; do
    build[$commit]=$("$top_srcdir/tests/lib/released-build.sh" $commit)
    case $? in
    0) ;;
    77) skip "${build[$commit]}" ;;
    *) give_up "${build[$commit]}" ;;
    esac
done
recovery=(--recovery "$work/recovery.txt")
# The older node gives the first answer, and the newer node the second.
too_early='there is no such attribute|all nodes must run the new version'

by() { # BUILD COMMAND...: functions of this scenario with the command of that build
    local quadhsm=${build[$1]}/quadhsm

    "${@:2}"
}

run_command() { "$quadhsm" "$@"; }
as_so() { "$quadhsm" "$@" --password-file "$so_password"; }
as_po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }

runs() { # NODE BUILD
    node_daemon[$1]=${build[$2]}/quadhsmd
    node_command[$1]=${build[$2]}/quadhsm
}

move() { # NODE BUILD
    node_stop "$1"
    runs "$1" "$2"
    node_restart "$1"
}

# EXPORTER VERIFIER NAME PATTERN: one build exports the audit trail, and the other one checks it.
export_verifies() {
    by "$1" as_so audit export "$work/$3.qhaudit" &&
        prints "$4" by "$2" run_command audit verify "$work/$3.qhaudit" --public-key "$audit_key"
}

# Runs a command with a client that is in the region of this node, and knows no other node at first.
near() { # NODE COMMAND...
    {
        sed -E '/^(endpoints:|cache:|region:| *- )/d' "$QUADHSM_CONFIG"
        grep '^region:' "$work/$1.yaml"
        echo "endpoints: [$net.${node_number[$1]}:7600]"
    } >"$work/admin/near.yaml"
    QUADHSM_CONFIG=$work/admin/near.yaml "${@:2}"
}

healthy() { prints '"health": *"healthy"' "$quadhsm" cluster status --json; }

# What the cluster has. The release's command prints it, so that the form is always the same. An RSA signature of
# PKCS #1 is the same each time.
state() {
    local quadhsm=${build[4bab16c]}/quadhsm

    key list && as_po key deleted && as_po user list && "$quadhsm" partition rules apps &&
        QUADHSM_CONFIG=$work/web/client.yaml "$quadhsm" key list --partition apps --user cora --user-key "$work/cora.pem" &&
        pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label apps --login --pin "$(cat "$pins/co")" \
            --sign -m SHA256-RSA-PKCS --id 01 -i "$pins/po" -o "$work/signature" && cksum <"$work/signature"
}

state_note() { state | sort >"$work/state-first" && grep -q cora "$work/state-first"; }
is_whole() { state | sort | diff "$work/state-first" -; }

# Prints the checksums of what two ciphertexts with wrong PKCS #1 v1.5 padding decrypt to.
substitutes() {
    local number

    for number in 1 2; do
        printf '%0256d' "$number" >"$work/wrong" && : >"$work/substitute" &&
            pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label apps --login --pin "$(cat "$pins/co")" \
                --decrypt -m RSA-PKCS --id 01 -i "$work/wrong" -o "$work/substitute" >&2 && cksum <"$work/substitute" || return
    done
}

substitutes_note() { substitutes >"$work/substitutes-$1"; }              # NAME
substitutes_are() { substitutes | diff "$work/substitutes-$1" -; }       # NAME
format_is() { prints "format $1, which all nodes read" "$quadhsm" cluster status; }

restore() { # NAME: of a backup
    node_kill alpha
    rm -rf "${work:?}/alpha" "$work"/alpha.key*
    "$quadhsm" cluster restore "$work/$1.qhbackup" "${recovery[@]}" --config "$work/alpha.yaml" \
        --daemon "$bin/quadhsmd" --yes && node_restart alpha
}

need pkcs11-tool
node_config alpha east hsm
node_config beta west hsm
runs alpha f3f6a33
run by f3f6a33 node_init alpha
echo "timeout_ms: 60000" >>"$work/admin/client.yaml"
run by f3f6a33 partition_make apps
run by f3f6a33 key generate --type rsa:2048 --label rsa --id 01
run by f3f6a33 client_make web apps

run move alpha 4bab16c
runs beta 4bab16c
run soon format_is 6
run by 4bab16c node_join beta
run openssl genpkey -algorithm ed25519 -out "$work/cora.pem"
run by 4bab16c as_po user add cora --role co --key "$work/cora.pem"
run by 4bab16c as_so partition rules apps --audit all --audit-required on
run by 4bab16c as_so backup key --out "$work/recovery.txt"
run by 4bab16c as_so backup keep 7d
run by 4bab16c key generate --type aes:256 --label aes
run by 4bab16c key generate --type ed25519 --label gone
run by 4bab16c key destroy gone --yes
run by 4bab16c as_so partition create old
run by 4bab16c as_so user add paula --role po --partition old --key "$work/cora.pem"
run soon healthy
run nodes_catch_up alpha beta
run state_note
run substitutes_note released
audit_key=$(by 4bab16c as_so audit key)
check "an export of the release verifies" export_verifies 4bab16c now released 'uses of keys at node .*: events 1 to'
check "the release makes a backup" by 4bab16c run_command cluster backup "$work/released.qhbackup"
check "older nodes count only objects" prints 'serial .* objects' "$quadhsm" partition list
check "and the status says so" prints '^partition +objects' "$quadhsm" status
check "this build's command makes one at its nodes" prints '"recorded": false' \
    "$quadhsm" cluster backup "$work/old-nodes.qhbackup" --json
check "and does not say that there is none" prints 'last backup +unknown' "$quadhsm" backup show
check_refused "the doctor cannot tell all about older nodes" 1 '^unknown .*unlock key.*older version' "$quadhsm" doctor
QUADHSM_PASSWORD_FILE=$pins/co check_refused "and tries no password of the environment" 1 '^unknown .*second officer' "$quadhsm" doctor
check_refused "with a password it counts their officers" 1 '^(ok .*officers|lacking .*second officer)' as_so doctor
# The leader removes the users of a purged partition only a moment later, so a quick restore could find her still there.
run as_so user remove paula --role po --partition old --yes
run as_so partition delete old --yes
run as_so partition purge old --yes
check "they restore a partition without its users, which is told" prints "left out: user paula.* older" \
    as_so backup restore-partition "$work/released.qhbackup" old "${recovery[@]}" --yes

check "beta goes on with this build" move beta now
run soon healthy
check "the timer of the older node makes a backup" "$quadhsm" cluster backup "$work/alpha.qhbackup" --control "$(socket alpha)"
check "that of the newer node also records it" prints '"recorded": true' \
    "$quadhsm" cluster backup "$work/mixed.qhbackup" --control "$(socket beta)" --json
check "a client's backup is recorded at whichever node it is made" prints '"recorded": true' \
    "$quadhsm" cluster backup "$work/client.qhbackup" --json
check "the release's command makes one at the newer node" \
    by 4bab16c run_command cluster backup "$work/old-command.qhbackup" --control "$(socket beta)"
run node_stop alpha
check "the newer node answers wrong RSA padding as the older one does" substitutes_are released
check "the older node starts with these records" node_restart alpha
run soon healthy
check "the mixed cluster has everything" is_whole
check_refused "it disables no key, because the older node would still use it" 1 "$too_early" \
    key disable aes
check_refused "and makes no name" 1 "$too_early" key generate --type aes:256 --name early
check "and its export verifies" export_verifies now now mixed 'does not prove that its parts belong together'
for node in alpha beta; do
    for words in "cluster token --replica" "node demote beta --yes" "cluster prefer east" "cluster repair --after 1h --yes" \
        "cluster freeze"; do
        # shellcheck disable=SC2086 # words are wanted
        check_refused "$node of the mixed cluster refuses $words" 1 "must run the new version" near $node as_so $words
    done
done
run node_stop beta
check "alpha goes on with this build" move alpha now
check "and uses no pins while beta may go back" not node_has_pins alpha alpha
check "it keeps the older answers while beta is away" substitutes_are released
run node_restart beta
run soon healthy
run soon format_is "$(format_current)"
run nodes_catch_up alpha beta
for node in alpha beta; do
    check "$node has got the pins without a person" soon node_has_pins $node alpha beta
done
run substitutes_note upgraded
check "the answers change with the format" not cmp "$work"/substitutes-{released,upgraded}
check "so has the upgraded one" is_whole
check "which counts the RSA pair as one key" prints '^apps +2$' "$quadhsm" status
check "which also restores the users" prints "^user: paula" \
    as_so backup restore-partition "$work/released.qhbackup" old "${recovery[@]}" --yes --users
check "the release verifies an export of this build" export_verifies now 4bab16c upgraded 'uses of keys at node beta'
check "and this build one of the release's command" export_verifies 4bab16c now old-command 'is whole'
check "the release opens a backup of this build" by 4bab16c run_command backup verify "$work/mixed.qhbackup" "${recovery[@]}"
audit_key=$(as_so audit key)
check "the release's backup is unsigned, and its secret proves nothing" prints "is unsigned, and its origin is NOT proved" \
    "$quadhsm" backup verify "$work/released.qhbackup" "${recovery[@]}"
check "the audit key proves its origin" prints "is unsigned, and the audit key proves" \
    "$quadhsm" backup verify "$work/released.qhbackup" "${recovery[@]}" --public-key "$audit_key"
check_refused "but only with the secret" 1 "unsigned" "$quadhsm" backup verify "$work/released.qhbackup" --public-key "$audit_key"
check "the release's command makes a backup of the upgraded cluster" by 4bab16c run_command cluster backup "$work/signed.qhbackup"
check "which is signed" "$quadhsm" backup verify "$work/signed.qhbackup" --public-key "$audit_key"
check "and from which the release's command restores" \
    by 4bab16c as_so backup restore-partition "$work/signed.qhbackup" old "${recovery[@]}" --yes
for name in released old-nodes alpha mixed client old-command; do
    check "this build can restore the backup \"$name\"" prints "It can be restored$" \
        "$quadhsm" backup verify "$work/$name.qhbackup" "${recovery[@]}"
done
check "the release's backup passes a drill" "$quadhsm" backup drill "$work/released.qhbackup" "${recovery[@]}" --daemon "$bin/quadhsmd"

node_config rho south replica
check "a replica joins the upgraded cluster" node_join rho
run nodes_catch_up alpha beta rho
run soon healthy
run soon client_knows rho
QUADHSM_CONFIG=$work/web/client.yaml run soon client_knows rho
run node_kill beta
run node_kill alpha
check "alone, it gives the release's command everything" is_whole
run node_kill rho
run node_restart alpha
check "alpha has the new answers" substitutes_are upgraded
for name in released mixed; do
    check "the cluster is restored from the backup \"$name\"" restore $name
    check "it never has the older answers again" substitutes_are upgraded
    check "it has everything" is_whole
    check "its audit trail has the restore" prints "cluster_restore" as_so audit list
    check "which the release's command can also list" prints "cluster_restore" by 4bab16c as_so audit list
done
check "a key that was destroyed under the release comes back" as_po key undelete gone
run key encrypt aes --in "$so_password" --out "$work/before.cms"
check "a key of the release is rotated, past the numbers that the restore may have lost" prints "numbers 2 to [0-9]{3,} are skipped" key rotate aes
check "and its first version still decrypts" prints "the officer" key decrypt aes --in "$work/before.cms" --out -
check "the release's command lists the versions" prints "aes:v1" by 4bab16c key list

# ---- the limits of the audit trail, on events that the release has written

data_make() { "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --threads 1 --data 1 --count "$1"; }

audit_key=$(as_so audit key) || give_up "the audit trail has no key"
run as_so cluster limits --audit-events 100 --drop-unexported
run data_make 200
run as_so audit list # waits until these events are in blocks
check "an application fills the trail" soon prints '^events in the audit trail +1[0-4][0-9] ' "$quadhsm" cluster limits
run data_make 1
check "the release's events of officers stay" prints 'partition_create .*name="old"' as_so audit list --role so
check "the release's command lists the newest events" prints ' create ' by 4bab16c as_so audit list
check "it exports them" by 4bab16c as_so audit export "$work/trail"
check "and verifies its export" by 4bab16c run_command audit verify "$work/trail" --public-key "$audit_key" \
    --without alpha --without beta
check "this build says what that file lacks" prints 'lacks all events before [0-9]+, also those of officers' \
    "$quadhsm" audit verify "$work/trail" --public-key "$audit_key" --without alpha --without beta

# ---- the keys of both releases under a new master key

check "the release's backup is resealed twice" reseal_twice "$work/released.qhbackup" "$work/recovery.txt" "$work/resealed.qhbackup"
check "and restored" restore resealed
check "it has everything" is_whole
check "wrong padding gets the same answers" substitutes_are upgraded
check "the AES key decrypts" prints "the officer" key decrypt aes --in "$work/before.cms" --out -

# ---- a node with a passphrase, whose TLS key the release has also sealed with the master key

node_config solo east hsm 'unlock:' '  method: passphrase'
runs solo 4bab16c
run node_start solo
run node_control init solo --cluster solo --admin admin --out "$work/solo-admin" --password-file "$so_password" \
    --passphrase-file "$so_password"
run test -s "$work/solo/tls/node.key.spare"
run node_stop solo
runs solo now
for spare in "the release's spare" "its box"; do
    run rm -f "$work/solo.tls-key"
    check "a lost key file is made again from $spare" "$bin/quadhsmd" --config "$work/solo.yaml" --restore-tls-key "$so_password"
    run node_start solo
    check "the passphrase unlocks the node" node_control unlock solo --passphrase-file "$so_password"
    check "which has its pin" soon node_has_pins solo solo
    check "and no spare that the master key opens" soon not test -e "$work/solo/tls/node.key.spare"
    run node_stop solo
done
finish
