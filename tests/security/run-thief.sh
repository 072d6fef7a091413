#!/bin/bash
# What the thief of a disk and of a backup gets: no key, no PIN and no name of a key, partition or client. A copy of a
# node's directory does not start, and a backup does not open, without what is kept elsewhere. With it, both do. Ends
# with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/security/lib.sh
. "$(dirname "$0")/lib.sh"
need pkcs11-tool python3

starts() { # NODE PATTERN: the thief's copy runs, or ends by itself, and its log says this
    : >"$work/copy.log"
    process_start copy "$bin/quadhsmd" --config "$work/thief/$1.yaml"
    process_soon copy grep -E -- "$2" "$work/copy.log"
    process_stop copy KILL
    grep -E -- "$2" "$work/copy.log"
}
steal() { # NODE: its disk, which starts at an address of the thief's
    run cp -a "$work/$1" "$work/thief/"
    sed "s#$work/#$work/thief/#; s/$net\.[0-9]*:/$net.99:/" "$work/$1.yaml" >"$work/thief/$1.yaml"
}

run cluster_pair --witness
run treasure_make
run officer partition create bookkeeping
run client_make shopkeeper apps
run officer backup key --out "$work/recovery.txt"
run "$quadhsm" cluster backup "$work/monday.qhbackup"
run nodes_catch_up alpha beta omega
for node in alpha beta omega; do
    run node_stop "$node"
done

# --- a disk
mkdir "$work/thief"
for node in alpha omega; do
    steal "$node"
    check_hidden "on the disk of $node" "$work/thief/$node" shopkeeper bookkeeping
    check "the names and addresses of nodes are" has_text "$work/thief/$node" beta
done
check "a copy does not start without the key file" starts alpha 'needs the key file'
check "nor does that of a witness" starts omega 'join as a new node'
run cp -a "$work/alpha.key" "$work/thief/"
check "with the key file it does: keep the two apart" starts alpha 'started: node=alpha'

# --- a backup
mkdir "$work/loot"
run cp "$work/monday.qhbackup" "$work/loot/"
check_hidden "in a backup" "$work/loot" shopkeeper bookkeeping
backup_opens() { "$quadhsm" backup verify "$work/loot/monday.qhbackup" --recovery "$1"; } # FILE
run node_restart alpha
run node_restart beta
run officer backup key --replace --out "$work/other.txt"
check_refused "another recovery secret does not open it" 1 'another recovery secret' backup_opens "$work/other.txt"
check_refused "nor does a node's key file" 1 'no secret was found' backup_opens "$work/thief/alpha.key"
check "the right one does, also after it was replaced" backup_opens "$work/recovery.txt"
finish
