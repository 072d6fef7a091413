#!/bin/bash
# A witness holds no key: neither its disk nor its memory has bytes of a known key, which the same
# search finds in an unlocked node's memory. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
module=$bin/.libs/libquadhsm-pkcs11.so
search=$bin/tests/integration/qh-grep-memory

node_config alpha east hsm
node_config beta east hsm
node_config omega north witness
check "a pair" node_init alpha
check "its second node" node_join beta
check "a witness" node_join omega
check "a partition" partition_make apps

# A known AES key, put in and used, so that the node has it open.
head -c 32 /dev/urandom >"$work/aes.bin"
check "a known key is put in" pkcs11-tool --module "$module" --token-label apps --login --pin "$(cat "$pins/co")" \
    --write-object "$work/aes.bin" --type secrkey --key-type AES:32 --label known --id 77
check "and used" pkcs11-tool --module "$module" --token-label apps --login --pin "$(cat "$pins/co")" \
    --encrypt --mechanism AES-CBC-PAD --iv 000102030405060708090a0b0c0d0e0f --id 77 \
    --input-file "$so_password" --output-file "$work/encrypted"
check "the witness has the records" nodes_catch_up alpha beta omega
"$search" "$work/aes.bin" --pid "${node_pid[omega]}" >/dev/null 2>&1
if [ $? -eq 77 ]; then
    skip_part "the search of memory" "it needs root or ptrace"
else
    for node in alpha beta; do
        "$search" "$work/aes.bin" --pid "${node_pid[$node]}" >>"$work/found" 2>&1
    done
    check "the search finds the key in an unlocked node's memory" grep -q "found" "$work/found"
    check_refused "and not in the witness's memory" 1 "none" "$search" "$work/aes.bin" --pid "${node_pid[omega]}"
fi
for node in alpha beta omega; do
    check_refused "nor on the disk of $node" 1 "none" files_search "$work/$node" -- "$search" "$work/aes.bin" --dir
done
check "the search finds it on a disk where it is" files_search "$work"/{aes.bin,alpha} -- "$search" "$work/aes.bin" --dir
check_refused "a witness has nothing to unlock" 1 "witness" \
    node_control unlock omega --passphrase-file "$so_password"
node_kill beta
check "with the witness a pair goes on without one node" wait_for 20 key generate --type ec:P-256 --label more
node_kill alpha
check "a witness that is alone does not claim that it uses keys" \
    wait_for 30 grep -q 'alone: no majority of the voters answers; start' "$work/omega.log"
finish
