#!/bin/bash
# What `quadhsm deploy replace` says about the data of nodes that a recovery has left out, and how a key in that data comes back.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
folder=/var/lib/quadhsm/set-aside-1

report_has() { # HOST PATTERN
    prints "$2" remote "$1" "cat $folder/report.txt"
}

changes_after() { # POINT
    remote gamma "runuser -u quadhsm -- quadhsmd --changes-after $1 $folder"
}

# The steps of "Old data" in doc/guides/deploy.md.
rescue() {
    sed -n '/^node: gamma$/,/^unlock:/{s|/root/|/mnt/|; p}' "$top_srcdir/doc/guides/deploy.md" |
        remote gamma "mkdir /mnt/rescue && cd /mnt/rescue && cat >node.yaml && cp -r $folder data &&
            cp /etc/quadhsm/node-keys/gamma.tls-key . && rm -f data/left-out*" || return
    process_start rescue ssh -F "$work/ssh_config" "${address[gamma]}" 'cd /mnt/rescue && unshare --net quadhsmd --config node.yaml'
    set -- --control "$work/hosts/gamma/mnt/rescue/data/control.sock"
    process_soon rescue "$quadhsm" node status "$@" && "$quadhsm" node unlock "$@" "${shares[@]}" &&
        soon "$quadhsm" backup create "$work/old.qhbackup" "$@"
}

run hosts_make alpha beta gamma
describe alpha:east beta:north gamma:west
run sed -i '/^approvals:/d' "$file"
run cluster_deploy
run key generate --type aes:256 --label doomed
given_leader gamma
run nodes_catch_up alpha gamma
revision=$(node_revision gamma)

host_off alpha
run key_make late
run key destroy doomed --yes
run officer client revoke www --yes
host_off beta gamma
run host_on alpha
run remote alpha 'systemctl stop quadhsmd && quadhsm cluster recover --yes && systemctl start quadhsmd'
run node_control unlock alpha "${shares[@]}"
run soon key_make recovered
run rm "$work"/hosts/beta/var/lib/quadhsm/raft/*
run host_on beta gamma

# A mount point cannot be renamed.
run remote gamma 'cd /var/lib/quadhsm && mount --bind tls tls'
check_refused "a move fails halfway" 1 'setting the old data aside failed' deploy replace gamma --yes
host_off gamma
run host_on gamma
run remote gamma 'mount --bind /var/lib/quadhsm /var/lib/quadhsm'
check "the next run finishes it, on a disk of its own" prints 'gamma has 5 changes' deploy replace beta gamma --yes
check "all data is in one folder" test "$(remote gamma 'echo /var/lib/quadhsm/set-aside-*')" = $folder
check "the configuration is kept" remote gamma 'test -s /etc/quadhsm/node.yaml.set-aside-1'
check "the report counts the keys" report_has gamma 'objects: 2 made, 1 removed$'
check "and the revoked client" report_has gamma 'clients: 1 removed$'
check "the leader knew that they were committed" not report_has gamma 'never have been acknowledged'
check "damaged data gets no verdict" report_has beta 'cannot be told, because it is damaged'
check "the status names the folder" prints '^gamma keeps old data' deploy status

check "a backup's revision gives the same count" prints 'objects", "made": 2, "changed": 0, "removed": 1' changes_after "$revision"
check "a log that ends earlier has no changes" prints_no ': [1-9]' changes_after 9999:9999
for point in 1: :1 1:2:3 x 99999999999999999999; do
    check_refused "$point is no point in a log" 1 TERM:INDEX changes_after "$point"
done

check "a copy of the old data makes a backup" rescue
check "which brings the key back" officer backup restore-key "$work/old.qhbackup" late --partition apps "${recovery[@]}"
check "the cluster has it" key show late
check "zeroizing a key names old data" prints 'old data' "$quadhsm" zeroize key late --partition apps --pin-file "$pins/co" --yes
check "its snapshots hide the earlier changes" prints '"complete": false' \
    remote beta 'systemctl stop quadhsmd && runuser -u quadhsm -- quadhsmd --changes-after 1:1 /var/lib/quadhsm'
run remote gamma 'quadhsm zeroize node --confirm gamma'
check "zeroizing the node destroys it" soon remote gamma "test ! -e $folder"
finish
