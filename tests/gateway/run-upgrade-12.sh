#!/bin/bash
# The data of the release with format 12 lives through a rolling upgrade, and through two reseals of that release's backup. Its bearer
# token and access key open every ciphertext through every protocol. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/../reseal/lib.sh"
# shellcheck source=tests/gateway/doors.sh
. "$(dirname "$0")/doors.sh"
released_find ccef57a9 || skip "$released"
export top_builddir

data() { python3 "$top_srcdir/tests/gateway/upgrade.py" "$@"; } # make|open BUILDS FILE...
healthy() { prints '"health": *"healthy"' "$quadhsm" cluster status --json; }
listing() { "$released/quadhsm" key list --partition apps --pin-file "$pins/co" --json; }
lists_the_same() { listing | diff listed -; }

move() { # NODE BUILD
    node_daemon[$1]=$2/quadhsmd
    node_command[$1]=$2/quadhsm
    node_stop "$1" && node_restart "$1" && soon healthy
}

quadhsm=$released/quadhsm
node_daemon=([alpha]=$released/quadhsmd [beta]=$released/quadhsmd)
run cluster_single
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run partition_make apps
run officer partition rules apps --hand-out on
run officer backup secret --out "$recovery_secret"
run officer backup keep 7d
run doors_prepare
run key generate --type aes:256 --name data --hmac on
run key generate --type ec:P-256 --name data_signer
run data make "$released" data kmip
run key rotate data
run key rotate data_signer
run data make "$released" data
run partition_make old
partition=old run key generate --type aes:256 --label gone
partition=old run key encrypt gone --in "$pins/po" --out gone.cms
partition=old run key destroy gone --yes
run officer partition delete old --force --yes
listing >listed || give_up "the release lists no keys"
run "$quadhsm" backup create released.qhbackup
node_config beta west hsm
run node_join beta
run soon healthy
quadhsm=$bin/quadhsm

# ---- the upgrade

check "beta goes on with this build" move beta "$bin"
check "the cluster keeps its format" prints "format 12\\b" "$quadhsm" cluster status
check "so beta can go back" move beta "$released"
run move beta "$bin"
check "alpha goes on with this build" move alpha "$bin"
check "the format rises" soon prints "format $(format_current), which all nodes read" "$quadhsm" cluster status
check "old and new clients open everything" data open "$released:$bin" data kmip
check "each key has its id and its attributes" lists_the_same

# ---- the backup of the release

node_kill alpha beta
check "the release's backup is resealed twice" reseal_twice released.qhbackup "$recovery_secret" twice.qhbackup
check_refused "the release refuses the result" 1 "newer version" "$released/quadhsm" backup verify twice.qhbackup
check "this build restores it" node_restore alpha twice.qhbackup
run officer cluster freeze --off
check "old and new clients open everything" data open "$released:$bin" data kmip
check "each key has its id and its attributes" lists_the_same
check "the deleted partition comes back" officer partition undelete old
check "and so does its destroyed key" "$quadhsm" key undelete gone --partition old --pin-file "$pins/po"
partition=old check "which decrypts" prints po-pin key decrypt gone --in gone.cms --out -
finish
