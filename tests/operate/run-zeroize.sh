#!/bin/bash
# What is zeroized is gone for good: from the records, the memory and the disks of all nodes. Keys that the scenario
# knows are searched for there before and after, while an application uses another key.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
search=$bin/tests/integration/qh-grep-memory
record=$bin/tests/torture/qh-record
module=$bin/.libs/libquadhsm-pkcs11.so
need pkcs11-tool xxd

zeroize() { # WHAT [ARGUMENT...]
    "$quadhsm" zeroize "$@"
}

zeroize_key() { # NAME [OPTION...]
    approved zeroize key "$1" --partition "$partition" --pin-file "$pins/co" "${@:2}"
}

zeroize_node() { # NODE [OPTION...]
    zeroize node --control "$(socket "$1")" "${@:2}"
}

# pkcs11-tool ignores the label when it looks for a key to encrypt with.
id_of() { # NAME
    printf %s "$1" | xxd -p
}

# With AES a node keeps the key open for the next use.
use() { # NAME
    pkcs11-tool --module "$module" --token-label apps --login --pin "$(cat "$pins/co")" --encrypt \
        --mechanism AES-CBC-PAD --iv 000102030405060708090a0b0c0d0e0f --id "$(id_of "$1")" \
        --input-file "$so_password" --output-file "$work/encrypted"
}

ended() { # NODE: has the daemon ended by itself?
    ! kill -0 "${node_pid[$1]}" 2>/dev/null
}

in_memory() { # FILE NODE...
    local node status

    for node in "${@:2}"; do
        "$search" "$1" --pid "${node_pid[$node]}" >/dev/null
        status=$?
        [ "$status" -eq 1 ] || return "$status"
    done
    return 1
}

on_disk() { # FILE NODE...
    local node status

    for node in "${@:2}"; do
        files_search "$work/$node" -- "$search" "$1" --dir >/dev/null
        status=$?
        [ "$status" -eq 1 ] || return "$status"
    done
    return 1
}

# An AES key whose bytes are in $work/NAME, and as the records have it in $work/NAME.sealed.
plant() { # NAME
    head -c 32 /dev/urandom >"$work/$1"
    key import "$work/$1" --label "$1" --id "$(id_of "$1")" --secret aes || return 1
    nodes_catch_up alpha beta || return 1
    node_stop beta
    "$record" "$work/beta" o/ "$work/$1.sealed" && node_restart beta
}

only_mark() { # NODE: nothing is left but the file for the next start
    [ "$(ls -A "$work/$1")" = zeroized ]
}

app_fails() { # more than at the last question
    local before=$app_failed

    app_ask && [ "$app_failed" -gt "$before" ]
}

node_config alpha east hsm
node_config beta east hsm "unlock:" "  method: file" "  file: $work/beta.key" # a key file has to go, too
node_config omega north witness
run cluster_make alpha beta omega
run app_prepare
run nodes_catch_up alpha beta
run officer backup keep 7d
run client_make www apps
app_start

run plant first
run plant second
check "a key is on the disk of a node, encrypted" on_disk "$work/first.sealed" alpha
check "and on the witness's" soon on_disk "$work/first.sealed" omega
check "never in clear" not on_disk "$work/first" alpha beta omega

searches_memory=true
"$search" "$work/first" --pid "${node_pid[omega]}" >/dev/null
if [ $? -eq 77 ]; then
    skip_part "the search of memory" "it needs root or ptrace"
    searches_memory=false
else
    check "the key is used" use first
    check "then it is in a node's memory" in_memory "$work/first" alpha beta
fi

check_refused "a key that does not exist is not zeroized" 1 "not found" zeroize_key nothing --yes
check_refused "nor one without a confirmation" 2 "yes" zeroize_key first
check_refused "nor with the PIN of cu" 4 "PIN" zeroize key first --partition apps --pin-file "$pins/cu" --yes
check "it is still there" key show first
check "a key is zeroized" prints 'copies inside: .*trash list' zeroize_key first --yes
run nodes_catch_up alpha beta
check_refused "it is gone" 1 "not found" key show first
check_refused "and cannot be restored" 1 "not found" approved "$quadhsm" key undelete first --partition apps --pin-file "$pins/po"
check "no disk has it any more" soon not on_disk "$work/first.sealed" alpha beta omega
if $searches_memory; then
    check "nor any memory" not in_memory "$work/first" alpha beta omega
fi
check "another key is still there" on_disk "$work/second.sealed" alpha
app_tell "a key zeroized"

run key destroy second --yes
run nodes_catch_up alpha beta
check "a destroyed key is kept on the disks" on_disk "$work/second.sealed" alpha
node_kill beta
check "it can be zeroized, too, and the node that is down is named" prints "node beta" zeroize_key second --yes
check "the others do not have it" soon not on_disk "$work/second.sealed" alpha omega
check "the one that is down does" on_disk "$work/second.sealed" beta
run node_restart beta
check "until it is back" soon not on_disk "$work/second.sealed" beta
app_tell "a destroyed key zeroized, a node down"

run nodes_catch_up alpha beta
run partition_make web
check_refused "a partition's name has to be confirmed" 1 "nothing was destroyed" officer zeroize partition web --confirm we
check "a partition is zeroized" prints "zeroized" officer zeroize partition web --confirm web
check "the audit trail names it" soon prints 'zeroize .*web' officer audit list
check_refused "it cannot be restored" 1 "web" officer partition undelete web

check_refused "a node's name has to be confirmed" 1 "nothing was destroyed" zeroize_node beta --confirm alpha
check "the node is still there" node_is_ready beta
run node_control rekey beta --file "$work/unfinished.key"
check "a node is zeroized" prints "node remove beta" zeroize_node beta --confirm beta
check "it is not called the last one" not grep "last data node" "$work/printed"
check "it names the key file of an unfinished rekey" grep -q "unfinished .*node rekey" "$work/printed"
check "its daemon ends" soon ended beta
check "its disk is empty" only_mark beta
check "so is the place of its key file" test ! -e "$work/beta.key"
run node_start beta
check "it starts as an empty node, which says why" soon grep -q "was zeroized" "$work/beta.log"
check "and can join again" node_is beta uninitialized
check "the others have it in the audit trail" soon prints 'beta .*node_zeroize' officer audit list
app_tell "a node zeroized"
run officer node remove beta --yes
node_stop beta
run node_join beta
check "it does" wait_for 30 node_is_ready beta
app_tell "the node back"
check "the application signed all the time" test "$app_failed" = 0

run soon voters 3
node_kill omega
check_refused "the cluster's name has to be confirmed" 1 "nothing was destroyed" officer zeroize cluster --confirm no
check "the cluster is still there" key show key
check "the cluster is zeroized, and the node that was not reached is named" prints "node omega: it was not reached" \
    officer zeroize cluster --confirm test
check "the first node ends" soon ended alpha
check "so does the second one" soon ended beta
check "their disks are empty" only_mark alpha
check "both" only_mark beta
check "the application gets errors" soon app_fails
node_start omega
check "the witness is zeroized by itself" zeroize_node omega --confirm omega
check "its disk is empty, too" soon only_mark omega
old=${node_pid[omega]}
check "a daemon starts there at once" node_start omega
run soon not kill -0 "$old"
check "and the old one leaves its files alone when it ends" node_status omega
node_stop omega

# The machines are used for a new cluster. One of its nodes is locked, and a witness never has a key.
app_kill
rm -rf "${work:?}/admin" "$unlock_shares" "$recovery_secret"
printf 'open sesame, please\n' >"$work/passphrase"
chmod 600 "$work/passphrase"
node_config beta east hsm 'unlock:' '  method: passphrase'
run cluster_make alpha omega
run node_start beta
run officer cluster token --out "$work/beta.token"
run node_control join beta --token-file "$work/beta.token" --passphrase-file "$work/passphrase"
run node_await_ready beta
node_kill beta
run node_start beta
check "a node is locked" soon node_is beta locked
run soon voters 3
check "the new cluster is zeroized" officer zeroize cluster --confirm test
cp "$work/check.out" "$work/said"
check "every node was reached" not grep "not reached" "$work/said"
for node in alpha beta omega; do
    check "$node ends" soon ended "$node"
    check "its disk is empty" only_mark "$node"
done

for witness in "" omega; do
    rm -rf "${work:?}/admin" "$unlock_shares" "$recovery_secret"
    run cluster_make alpha ${witness:+"$witness"}
    check_refused "the last data node warns before it asks" 1 "all keys of the cluster go" zeroize_node alpha --confirm no
    check "and does not claim that other nodes have the keys" prints "if any are left" zeroize_node alpha --confirm alpha
    run soon ended alpha
done
finish
