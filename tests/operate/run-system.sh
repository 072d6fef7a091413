#!/bin/bash
# A node under the shipped systemd unit, as a part of its machine: a log shipper reads its audit file, the journal keeps
# its events, a sandbox forbids asynchronous I/O, it cannot write its configuration, and its unlock key is a credential
# that a TPM opens, as doc/guides/unlock-key.md shows. swtpm is the TPM. Needs root.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/lib/unit.sh
. "$(dirname "$0")/../lib/unit.sh"
need python3 swtpm systemd-creds tpm2_pcrextend
production_without shares # the key file is the subject

root=$(machine_root alpha)
key_file=/etc/quadhsm/node-keys/unlock.key
audit=/var/log/quadhsm/audit.json
credential=/run/credentials/quadhsmd.service/unlock.key
tpm=swtpm:path=/run/tpm/socket
export TPM2TOOLS_TCTI=swtpm:path=$work/tpm/socket
machine_options=(--bind="$work/tpm:/run/tpm" --setenv=SYSTEMD_TPM2_DEVICE="$tpm")

unit_change() { # NAME [LINE...]: replaces a drop-in of the unit
    mkdir -p "$root/etc/systemd/system/quadhsmd.service.d" &&
        printf '%s\n' '[Service]' "${@:2}" >"$root/etc/systemd/system/quadhsmd.service.d/$1.conf" &&
        on_machine alpha systemctl daemon-reload
}

restart() {
    on_machine alpha systemctl restart quadhsmd && soon node_is_ready alpha
}

# systemd would try again and again.
start_fails() {
    fails_with 1 'control process exited with error' on_machine alpha systemctl restart quadhsmd && node_stop alpha
}

journal_has() { # PATTERN
    prints "$1" on_machine alpha journalctl --output=cat
}

# ---- the audit file and the journal

shipper_reads() { # PATTERN
    prints "$1" on_machine alpha setpriv --reuid=4000 --regid=4000 \
        --groups="$(on_machine alpha id -g quadhsm)" cat "$audit"
}

journal_has_events() { # COUNT
    [ "$(on_machine alpha journalctl --output=cat | grep -c '^{.*"operation": *"generate"')" -ge "$1" ]
}

check_audit() {
    local number

    check "a member of the node's group reads the audit file" soon shipper_reads '"partition_create"'
    check_refused "another user does not" 1 'Permission denied' \
        on_machine alpha setpriv --reuid=4000 --regid=4000 --clear-groups cat "$audit"
    run on_machine alpha mv "$audit" "$audit.1"
    for number in 1 2 3 4 5 6 7 8; do
        run key generate --type aes:128 --label "key-$number"
    done
    check "the shipper reads the next file after a rotation" soon shipper_reads '"key-8"'
    check "the journal has all events, although the machine allows few lines" soon journal_has_events 8
    run node_stop alpha
    run on_machine alpha chmod 600 "$audit"
    run restart
    check "the shipper reads a file that an older build has left" soon shipper_reads '"key-8"'
}

check_asynchronous_io() {
    run unit_change sandbox 'SystemCallFilter=~@aio'
    check "a node does not start without asynchronous I/O" start_fails
    check "and names the cause" soon journal_has 'error .*refuses asynchronous I/O.*@aio'
    run unit_change sandbox
}

# ---- the folder of the configuration

# Runs a command in /etc/quadhsm, as the daemon's user and with the daemon's mounts.
as_daemon() { # COMMAND...
    on_machine alpha nsenter --target "$(on_machine alpha systemctl show --value --property=MainPID quadhsmd)" --mount \
        setpriv --reuid=quadhsm --regid=quadhsm --clear-groups env --chdir=/etc/quadhsm "$@"
}

# As an editor does.
replace_configuration() {
    cp "$root/etc/quadhsm/node.yaml" "$root/etc/quadhsm/new" && mv "$root/etc/quadhsm/new" "$root/etc/quadhsm/node.yaml"
}

rekey_replaces() { # FILE
    local before

    before=$(cat "$root$1") && node_control rekey alpha && [ -s "$root$1" ] && [ "$(cat "$root$1")" != "$before" ] && restart
}

# The steps of the guide, which also stop and start the node.
give_folder_to_root() {
    on_machine alpha sh -ec "$(sed -n '/^systemctl stop quadhsmd$/{:next; N; /systemctl start quadhsmd$/!b next; /node-keys/p}' \
        "$top_srcdir/doc/upgrading.md")" && soon node_is_ready alpha
}

check_folder_of_root() {
    check "the daemon writes in its own folder" as_daemon sh -c 'touch node-keys/trial && rm node-keys/trial'
    check_refused "it adds no client.yaml" 1 'Permission denied' as_daemon touch client.yaml
    check_refused "it does not move its own folder" 1 'Permission denied' as_daemon mv node-keys other
    run replace_configuration
    check_refused "it does not remove a node.yaml that was replaced meanwhile" 1 'Permission denied' as_daemon rm -f node.yaml
    check "it replaces its key file" rekey_replaces "$key_file"
}

# The releases gave the folder to the node's user, and had the key file there.
folder_as_released() {
    node_stop alpha && mv "$root/etc/quadhsm/node-keys"/* "$root/etc/quadhsm" && rmdir "$root/etc/quadhsm/node-keys" &&
        on_machine alpha chown quadhsm:quadhsm /etc/quadhsm && sed -i 's|node-keys/||' "$root/etc/quadhsm/node.yaml" &&
        on_machine alpha systemd-tmpfiles --create quadhsm.conf
}

check_folder_of_release() {
    run folder_as_released
    run touch "$root/etc/quadhsm/client.yaml"
    check "a node starts with the folder of a release" restart
    check_refused "it does not remove node.yaml" 1 'busy' as_daemon rm -f node.yaml
    check_refused "nor rename client.yaml" 1 'busy' as_daemon mv client.yaml other
    check "but it can add a file" as_daemon sh -c 'touch gateway.yaml && rm gateway.yaml'
    run replace_configuration
    check "and move one that was replaced meanwhile" as_daemon sh -c 'mv node.yaml other && mv other node.yaml'
    check "it replaces its key file where that is" rekey_replaces /etc/quadhsm/unlock.key
    run rm "$root/etc/quadhsm/client.yaml"
    check "it starts with the same configuration after the guide's steps" give_folder_to_root
    check_folder_of_root
    check "it has found its counters" test ! -e "$root/etc/quadhsm/alpha.counters" -a -s "$root/etc/quadhsm/node-keys/alpha.counters"
    run machine_configure alpha
    run restart
}

# Zeroizes the node, and makes a new one with a configuration of the releases.
renew_node() { # FOLDER-OF-THE-OLD-KEY
    "$quadhsm" zeroize node --control "$(socket alpha)" --confirm alpha && soon unit_is alpha MainPID 0 &&
        [ ! -e "$root$1/unlock.key" ] && [ ! -e "$root$1/alpha.counters" ] && rm -rf "$work/next" &&
        sed -i 's|^  file: .*unlock.key|  file: /etc/quadhsm/unlock.key|' "$root/etc/quadhsm/node.yaml" &&
        on_machine alpha systemctl restart quadhsmd &&
        node_control init alpha --cluster next --admin admin --out "$work/next" --password-file "$so_password"
}

check_new_nodes() {
    run unit_change credential
    run machine_configure alpha
    run on_machine alpha sh -c 'systemctl stop quadhsmd && rm -r /var/lib/quadhsm/* /etc/quadhsm/node-keys/* && systemctl start quadhsmd'
    run rm -r "$work/next"
    run node_control init alpha --cluster next --admin admin --out "$work/next" --password-file "$so_password"
    check "zeroize removes the key file, and a configuration of the releases makes a node" renew_node /etc/quadhsm/node-keys
    check "whose key file is in its own folder" test -s "$root$key_file"
    run folder_as_released
    run restart
    check "zeroize also removes the key file of a release" renew_node /etc/quadhsm
}

# ---- the unlock key

# This is also a boot of the TPM. Without the kernel's resource manager, systemd leaves a session in the TPM at each start
# of the node, and the TPM has room for three. A TPM counts a stop without a shutdown as a wrong password.
tpm_start() { # CHIP
    not process_runs tpm || tpm2_shutdown --clear || return 1
    process_stop tpm
    rm -f "$work"/tpm/socket*
    mkdir -p "$work/tpm" "$work/$1" || return 1
    process_start tpm swtpm socket --tpm2 --tpmstate dir="$work/$1" --flags not-need-init,startup-clear \
        --server type=unixio,path="$work/tpm/socket" --ctrl type=unixio,path="$work/tpm/socket.ctrl"
    process_soon tpm test -S "$work/tpm/socket" -a -S "$work/tpm/socket.ctrl"
}

# A new key gets into the credential, and never onto the disk.
key_renew() {
    node_control rekey alpha --file /run/quadhsm/new.key &&
        on_machine alpha systemd-creds encrypt --with-key=tpm2 --tpm2-device="$tpm" --tpm2-pcrs=7 --name=unlock.key \
            /run/quadhsm/new.key /etc/quadhsm/unlock.cred
}

# Where its file system has ACLs, systemd gives a credential to the service like this.
acl_give() { # FILE UID
    chown 0:0 "$1" && python3 -c 'import os, struct, sys
entries = [(1, 4, 0), (2, 4, int(sys.argv[2])), (4, 0, 0), (16, 4, 0), (32, 0, 0)] # u::r u:UID:r g::- m::r o::-
os.setxattr(sys.argv[1], "system.posix_acl_access",
            struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry) for entry in entries))' "$@"
}

check_readers() {
    run on_machine alpha chown root:quadhsm "$key_file"
    run on_machine alpha chmod 440 "$key_file"
    check "the node starts with a key file of root and its own group" restart
    check_refused "it does not replace root's file" 1 'name a new file with --file' node_control rekey alpha
    run sed -i '/^quadhsm:/s/$/shipper/' "$root/etc/group"
    check "it does not start when the group has another member" start_fails
    check "and names the member" soon journal_has 'open to others: user shipper'
    run acl_give "$(node_key_file alpha)" "$(on_machine alpha id -u quadhsm)"
    check "it starts when only an ACL gives it the file" restart
}

check_credential() {
    run key_renew
    run unit_change credential LoadCredentialEncrypted=unlock.key:/etc/quadhsm/unlock.cred
    run sed -i "s|$key_file|$credential|" "$root/etc/quadhsm/node.yaml"
    run rm "$root$key_file"
    check "the node starts with a credential that the TPM opens" restart
    check "it has its keys" soon key show key-8
    check "the key is nowhere in clear" on_machine alpha test ! -e /run/quadhsm/new.key
    check "the node still keeps its counters" prints_no 'no second copy' on_machine alpha journalctl --output=cat
    check_refused "it does not replace the credential" 1 'name a new file with --file' node_control rekey alpha

    run tpm_start other-chip
    check "with another TPM the node does not start" start_fails
    run tpm_start chip
    run tpm2_pcrextend "7:sha256=$(printf %064d 1)"
    check "nor with its own after a change of Secure Boot" start_fails
    run tpm_start chip
    check "it does after a boot like the earlier ones" restart

    run tpm_start chip
    run key_renew
    run sed -i "s|$credential|$key_file|" "$root/etc/quadhsm/node.yaml"
    run on_machine alpha ln -s "$credential" "$key_file"
    check "it starts with a new key, through a link to the credential" restart
    "$quadhsm" zeroize node --control "$(socket alpha)" --confirm alpha >"$work/zeroized" 2>&1
    check "zeroize says that the credential remains" grep "$credential.*credential or secret" "$work/zeroized"

    run soon unit_is alpha MainPID 0
    run tpm_start chip
    run sed -i "s|$key_file|$credential|" "$root/etc/quadhsm/node.yaml"
    run on_machine alpha systemctl restart quadhsmd
    check "a new node takes a key that is there before its init" node_control init alpha --cluster next \
        --admin admin --out "$work/next" --password-file "$so_password"
}

# ---- the CPU quota

quota_group=

quota_remove() {
    process_stop beta KILL
    [ -z "$quota_group" ] || rmdir "$quota_group/node" "$quota_group"
}
at_end quota_remove

# Makes a control group whose parent may use half a processor.
quota_make() {
    if [ -w /sys/fs/cgroup/cpu/cpu.cfs_quota_us ]; then
        quota_group=/sys/fs/cgroup/cpu/qh-quota-$$
        mkdir -p "$quota_group/node" && echo 50000 >"$quota_group/cpu.cfs_quota_us"
    elif grep -qsw cpu /sys/fs/cgroup/cgroup.subtree_control; then
        quota_group=/sys/fs/cgroup/qh-quota-$$
        mkdir -p "$quota_group/node" && echo 50000 100000 >"$quota_group/cpu.max"
    else
        return 1
    fi
}

# Prints how many threads a new node plans to have.
threads_of() { # CONTROL-GROUP [LINE...]
    node_config beta east hsm "${@:2}"
    : >"$work/beta.log"
    # shellcheck disable=SC2016 # sh expands it
    process_start beta sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$1" "$bin/quadhsmd" --config "$work/beta.yaml"
    process_soon beta grep -q 'started:' "$work/beta.log" && sed -n 's/.*resources:.* threads=\([0-9]*\).*/\1/p' "$work/beta.log"
    process_stop beta KILL
}

check_quota() {
    local one default two

    one=$(threads_of "$quota_group/node" 'threads:' '  service: 1' '  workers: 1')
    two=$(threads_of "$quota_group/node" 'threads:' '  service: 2' '  workers: 2')
    default=$(threads_of "$quota_group/node")
    check "the threads follow the CPU quota of a parent group" test "$default" -eq "$one"
    check "unless the configuration has numbers" test "$two" -gt "$one"
}

node_config alpha east hsm 'audit:' '  syslog: true' "  file: $audit"
run tpm_start chip
run machine_install alpha
run mkdir "$root/etc/systemd/journald.conf.d"
printf '[Journal]\nRateLimitIntervalSec=1h\nRateLimitBurst=1\n' >"$root/etc/systemd/journald.conf.d/few.conf"
run cluster_make alpha
run partition_make apps
check_audit
check_asynchronous_io
run restart
check_folder_of_root
check_folder_of_release
check_readers
check_credential
check_new_nodes
    run unit_change credential
if quota_make; then
    check_quota
else
    skip_part "the CPU quota" "no control group can have one here"
fi
finish
