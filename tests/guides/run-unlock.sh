#!/bin/bash
# doc/guides/unlock-key.md and doc/guides/unlock.md on a pair with a witness, on machines with systemd. swtpm is the TPM.
# shellcheck source=tests/guides/machines.sh
. "$(dirname "$0")/machines.sh"
need swtpm systemd-creds

tpm=swtpm:path=/run/tpm/socket
drop_in=$(machine_root alpha)/etc/systemd/system/quadhsmd.service.d/override.conf
machine_extras=(--bind="$work/tpm:/run/tpm" --setenv=SYSTEMD_TPM2_DEVICE="$tpm")

mkdir tpm
process_start tpm swtpm socket --tpm2 --tpmstate dir=tpm --flags not-need-init,startup-clear \
    --server type=unixio,path=tpm/socket --ctrl type=unixio,path=tpm/socket.ctrl
run process_soon tpm test -S tpm/socket.ctrl
run cluster_pair --witness
run partition_make apps
run key generate --type ec:P-256 --label first

guide_open doc/guides/unlock-key.md
run on_machine beta mkdir -p /mnt/keys
check "a node gets a key file in another folder" prints 'file: /mnt/keys/unlock.key' on beta /mnt/keys
run rm "$(node_key_file beta)"
run node_unlock_follow beta
check "and starts with the printed section" soon node_is_ready beta
run soon status_says 'healthy: 3 of 3'

check "the TPM's libraries are installed" guide_sh 'apt install'
check "a node gets a key below /run" on alpha '--file /run'
check "which the TPM encrypts" on alpha systemd-creds --tpm2-device="$tpm"
mkdir "${drop_in%/*}"
guide_text '[Service]' >"$drop_in"
run on_machine alpha systemctl daemon-reload
guide_text /run/credentials | node_unlock_set alpha
check "the node restarts with the credential" on alpha 'systemctl restart'
check "and is ready" soon prints 'ready' on alpha 'node status'
check "the key is no longer there in clear" on_machine alpha test ! -e /run/quadhsm/new.key
check "the old key file is removed" on alpha 'rm /etc'
guide_close
rm "$drop_in"
run on_machine alpha systemctl daemon-reload

guide_open doc/guides/unlock.md
run soon status_says 'healthy: 3 of 3'
check "shares are made" ops unlock-shares
check "members may unlock each other" ops unlock-policy
for name in alpha beta; do
    check "$name changes its method" prints 'method: member' on "$name" '--method member'
    run node_unlock_follow "$name"
    check "and gets the key from the other node" soon node_is_ready "$name"
    run soon status_says 'healthy: 3 of 3'
done

run node_kill alpha
run node_kill beta
run node_start alpha
run node_start beta
cp shares/share-1.txt .
types 'Type the 5 lines of the share:' "$(grep -v '^#' shares/share-3.txt)"
check "after an outage, one share is not enough" prints "$(grep '^the node has' "$top_srcdir/$guide_file")" on alpha share-1.txt
check "a second one is typed" on alpha 'quadhsm node unlock --share -'
check "and unlocks the node" soon node_is_ready alpha
check "the other node follows" soon node_is_ready beta

run node_kill beta
run soon status_says 'degraded: 2 of 3'
check "a stolen node is removed" ops 'node remove'
run node_start beta
check "it is refused when it asks for the key" soon fails_with 1 'removed|refus' node_control unlock beta

check "the recovery secret is split" ops 'backup secret'
run "$quadhsm" cluster backup first.qhbackup
check "two of its shares open a backup" \
    "$quadhsm" backup verify first.qhbackup --recovery recovery/share-1.txt --recovery recovery/share-3.txt
guide_close
finish
