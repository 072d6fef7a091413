#!/bin/bash
# doc/guides/rules.md and hand-out.md on the installed packages.
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
need openssl

generates() { # TYPE
    quadhsm key generate --type "$1" --label "key-$((++keys))"
}

keys=0
guides_cluster payments

guide_open doc/guides/rules.md
QUADHSM_CONFIG=$work/admin/client.yaml check "the rules are shown without a password" prints '^fips +off' \
    guide_sh 'quadhsm partition rules payments'
run settled as_admin guide_sh '--fips on'
check_refused "a short key is refused" 1 'rule' generates rsa:2048
run settled as_admin guide_sh '--mechanisms CKM'
check_refused "so is a mechanism that the list lacks" 1 'rule' generates aes:256
check "but not one of the list" generates ec:P-256
run settled as_admin guide_sh '--mechanisms any'
check "without the list it works again" generates aes:256
check_refused "the other rules have stayed" 1 'rule' generates rsa:2048

run settled guide_sh --purpose
run settled as_admin guide_sh --fixed-keys
check "older keys are fixed by the rule" prints 'key-3 .*general by rule' quadhsm key list
run openssl genrsa -out escrow.key 3072
run openssl pkey -in escrow.key -pubout -out escrow.pub
run settled guide_sh 'key trust escrow' --pin-file "$pins/po"
check "the trusted key is listed" prints '^escrow ' guide_sh 'key trusted' --pin-file "$pins/po"
check "a fixed key leaves under it" guide_sh 'key export'
run rm orders.wrapped
run settled guide_sh 'key distrust' --pin-file "$pins/po"
check_refused "until the trust is withdrawn" 1 'key trust FILE' guide_sh 'key export'

run settled officer backup secret --out recovery.txt
echo new-po-pin-1234 >po.pin
echo new-co-pin-1234 >co.pin
run settled guide_sh 'role passwd' --pin-file "$pins/po" --new-pin-file po.pin
run settled guide_sh '--so-reset deny' --pin-file po.pin
run settled guide_sh 'role init' --pin-file po.pin --new-pin-file co.pin
check "the partition officer has replaced the PIN of co" quadhsm key list --pin-file co.pin
check "and finds only the shared PINs" prints_no '^(po|co|cu) +payments +[^ (]' guide_sh 'user list' --pin-file po.pin
check "the recovery secret has its name" prints "recovery secret +[0-9A-Z]{4}-" as_admin guide_sh 'backup show'
reset=(role init --partition payments --role po --new-pin-file "$pins/po")
check_refused "the security officer can no longer set the PIN of po" 1 recovery officer "${reset[@]}"
check "except with the secret" officer "${reset[@]}" --recovery recovery.txt
guide_close

guide_open doc/guides/hand-out.md
run settled as_admin partition_make storage
run settled officer client grant www1 --partition storage
check_refused "without the rule there is no key to hand out" 1 hand-out guide_sh 'key generate'
run settled as_admin guide_sh 'partition rules'
check "with the rule there is" settled guide_sh 'key generate'
check "the list shows its use" prints 'bucket-1.*hand-out' quadhsm key list --partition storage
check "a program fetches it" prints '^[0-9a-f]{64}$' "$bin/tests/integration/qh-fetch" storage "$(cat "$pins/cu")" bucket-1
check "the usage log has the event" soon prints 'hand_out.*bucket-1' as_admin guide_sh 'audit list'
guide_close
finish
