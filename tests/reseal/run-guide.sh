#!/bin/bash
# The commands of doc/guides/reseal.md that need no deploy file. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"

zeroize() { # NODE
    guide "$quadhsm" 'zeroize node' --config "$1.yaml" --confirm "$1" && process_wait "$1"
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma east hsm
run cluster_make alpha beta gamma
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run partition_make apps
run key generate --type ec:P-256 --label kept
run key generate --type ec:P-256 --label lost
run officer backup secret --out "$work/SECRET"
run "$quadhsm" backup create "$work/OLD_BACKUP"
run key destroy lost --yes
run soon client_knows beta
node_kill gamma

guide_open doc/guides/reseal.md 'By hand' 'Stolen hosts' 'Replace what the thief had' 'Older backups'
guide_value=([NEW_SECRET]=new/recovery.txt [NEW_BACKUP]=new/resealed.qhbackup [resealed.qhbackup]=new/resealed.qhbackup
    ['QUADHSM_AVOID=gamma,10.77.0.3']="QUADHSM_AVOID=gamma,$net.3")
run guide "$quadhsm" QUADHSM_AVOID
run guide officer 'node remove' --yes
run guide officer 'quadhsm cluster freeze'
run guide "$quadhsm" 'backup create'
run guide officer 'audit export'
run guide "$quadhsm" 'reseal last' --yes

run zeroize beta
run guide "$quadhsm" 'restore resealed' --config beta.yaml --daemon "$bin/quadhsmd" --yes
run node_restart beta
run guide "$quadhsm" 'cp new'
so_password=$work/new/so-password
run guide officer 'cluster token'
run zeroize alpha
run node_start alpha
run guide "$quadhsm" 'node join' --config alpha.yaml
run node_await_ready alpha
run guide officer 'freeze --off'
check "the new cluster makes keys" key generate --type ec:P-256 --label safe

check "the report has the old key" prints kept guide officer 'quadhsm cluster exposure'
check "the grace ends early" guide officer --end-grace
check "the report is acknowledged" guide officer --acknowledge

run guide "$quadhsm" --like --yes
run guide officer restore-key LABEL=lost P=apps
check "a key of an older backup arrives exposed" soon prints lost officer cluster exposure
check "the host gets its further addresses" prints "gamma is stolen, .*$net.3, 10.77.0.3, hsm3" guide officer 'cluster stolen'
guide_close
finish
