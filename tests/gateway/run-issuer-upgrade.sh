#!/bin/bash
# A credential for JWTs that the release with format 12 has written lives through a rolling upgrade, and moves to an issuer. The
# issuer then lives through the deletion of its partition, a freeze and a reseal. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/../reseal/lib.sh"
# shellcheck source=tests/gateway/issuer.sh
. "$(dirname "$0")/issuer.sh"
released_find ccef57a9 || skip "$released"

healthy() { prints '"health": *"healthy"' "$quadhsm" cluster status --json; }
issuer_add() { as_po issuer add ci --url "$issuer_url" --refresher keys1; }

refresher_return() {
    nodes_catch_up alpha beta && as_po issuer change ci --refresher keys1 && nodes_catch_up alpha beta && refresh
}

restore() { officer backup restore-partition backup apps --recovery "$recovery_secret" --yes "$@"; }
freeze_revision() { "$quadhsm" cluster status --json | grep -E '"freeze_revision": *[1-9]'; }

upgrade() { # NODE
    node_daemon[$1]=$bin/quadhsmd
    node_command[$1]=$bin/quadhsm
    node_stop "$1" && node_restart "$1" && soon healthy
}

quadhsm=$released/quadhsm
node_daemon=([alpha]=$released/quadhsmd [beta]=$released/quadhsmd)
run cluster_single
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run partition_make apps
run officer backup secret --out "$recovery_secret"
run officer backup keep 7d
run officer client enroll keys1 --monitor --out keys1
echo "timeout_ms: 60000" >>keys1/client.yaml
bin=$released run gateway_make
run issuer_publish first
run issuer_start
run as_po user add shop --role cu --gateway gateway
run credential_add shop --issuer "$issuer_url" --keys published.json
run session_begin first
id=$(as_po credential list | awk '$4 == "jwt" { print $1 }')
quadhsm=$bin/quadhsm
check_refused "the release takes no issuer" 1 "new version" issuer_add
check_refused "and no credential that names one" 1 "new version" credential_add shop --issuer ci
node_config beta west hsm
run node_join beta
run soon healthy

# ---- the upgrade

run upgrade alpha
check "the credential works between the builds" soon logs_in first
check_refused "issuers wait for the last node" 1 "new version" issuer_add
run upgrade beta
check "the format rises" soon prints "format $(format_current), which all nodes read" "$quadhsm" cluster status
run nodes_catch_up alpha beta
check "the credential still takes a JWT of a year" soon logs_in first 31536000
check "and has a leeway now" logs_in first 600 50
run issuer_add
run issuer_publish second
run refresh
check "it moves to an issuer" credential_add shop --issuer ci --replace "$id" --overlap 1d
check "whose key works at the released gateway" logs_in second
check "the first session has lasted" session_gets 200
quadhsm=$released/quadhsm check "the released command lists both" prints "shop:web from $issuer_url" as_po credential list

# ---- the partition

run nodes_catch_up alpha beta
run "$quadhsm" backup create backup
run officer partition delete apps --force --yes
check_refused "a deleted partition is not refreshed" 1 "refreshes no such issuer" refresh
run officer partition undelete apps
check "its issuer comes back with it" soon logs_in second
run officer partition delete apps --force --yes
run officer partition purge apps --yes
check "after a purge, it comes from a backup" soon prints "issuer.* ci$" restore
run refresher_return
check "and works" soon logs_in second

run officer partition rules apps --so-reset deny
run as_po issuer remove ci --yes
run officer backup secret --out newer.txt --recovery "$recovery_secret" --replace
check_refused "the rule so-reset keeps a removed issuer out" 1 "present-recovery" restore --users
run restore --users --present-recovery newer.txt
run refresher_return
recovery_secret=$work/newer.txt

# ---- a freeze and a reseal

run reseal_freeze
run nodes_catch_up alpha beta
run reseal_backup
frozen_at=$(freeze_revision)
run issuer_publish third
check_refused "a freeze stops the officer" 1 "frozen" as_po issuer change ci --leeway 2m
check "but no refresh" refresh
check "so a new key works" logs_in third
run nodes_catch_up alpha beta
check "and the backup still counts as complete" test "$(freeze_revision)" = "${frozen_at:-none}"
check "the plan after a theft shows the issuer" prints "issuer +ci .*refreshed by keys1" reseal_file --stolen --grace 1h
node_kill beta
run reseal_restore alpha
check "the resealed cluster has the keys of the backup" soon logs_in second
check "until the next refresh" soon refresh
check "which brings the new key" soon logs_in third
run reseal_backup
check "a reseal that revokes the refresher warns" prints "issuer ci of apps loses its keys" reseal_file --stolen --grace 1h --revoke keys1
run reseal_restore alpha
check "and its keys are gone" soon is_unknown third
finish
