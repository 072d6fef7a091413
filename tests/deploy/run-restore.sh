#!/bin/bash
# A quad with approvals and shares loses its gateway, and then all hosts. One command mends each loss, and the programs go on
# with what they had. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"

run hosts_make alpha beta gamma delta gate1
describe alpha:east beta:east gamma:west delta:west gate1:gateway
run cluster_deploy
guide_open doc/guides/disasters.md 'Restore everything'
guide_value=([quad.yaml]=$file [BACKUP]=$work/backups [SECRET]=$work/recovery.txt)
run mkdir "$work/backups"
run "$quadhsm" backup create "$work/backups"
run shop_prepare

run host_wipe beta gate1
run node_await_missed beta
check "a node and a gateway are replaced together" with_officers_once deploy replace beta gate1 --yes "${consent[@]}"
check "the gateway has its user back" programs_work
check "the cluster is whole" soon is_whole

run "$quadhsm" backup create "$work/backups"
backups=("$work"/backups/*)
restore=(deploy restore "$work/backups" "${consent[@]}")
run key_make newer
stops=$(node_stops "${nodes[@]}")
check_refused "a living cluster is not overwritten" 1 "nothing is restored" "${restore[@]}" "${recovery[@]}" --yes
check "it keeps its newer key" key show newer
check "and no node has stopped" test "$(node_stops "${nodes[@]}")" = "$stops"

run host_wipe "${nodes[@]}" gate1
run mv "$work/shares" "$work/handed-out"
check_refused "a restore asks first" 2 yes "${restore[@]}" "${recovery[@]}"
check_refused "and needs the recovery secret" 1 'share from' "${restore[@]}" --recovery "$work/handed-out/share-1.txt" --yes
check "the hosts are still empty" remote alpha 'test ! -e /etc/quadhsm'
check "one command restores the newest backup" prints "${backups[-1]##*/}" with_officers_once \
    guide "$quadhsm" 'deploy restore' --yes "${consent[@]}" "${login[@]}"
check "the cluster is as the file says" soon is_whole
check "earlier clients, tokens and ciphertexts work" programs_work
check "no disk has a key that unlocks its node" prints_no . find "$work/hosts" -name unlock.key
run key_make restored
check "a second run does nothing" prints_no '^done:' "${restore[@]}" "${recovery[@]}" --yes

host_off "${nodes[@]}"
run host_on "${nodes[@]}"
check "the earlier shares unlock it after a power cut" node_control unlock alpha --share="$work"/handed-out/share-{1,2}.txt
check "and it has the key that was made since" soon key show restored
guide_close
finish
