#!/bin/bash
# A security officer leaves, and keeps the password, the folder of the client, a backup and a token for a new node.
# The owner does what doc/threat-model.md says, and then none of it is good for anything. Ends with "N passed, N
# failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/security/lib.sh
. "$(dirname "$0")/lib.sh"
need pkcs11-tool

as_former() { QUADHSM_CONFIG=$work/kept/client.yaml "$@"; }
with_password() { "$quadhsm" "${@:2}" --password-file "$1"; } # FILE COMMAND...

run cluster_pair
run treasure_make
run officer partition create bookkeeping
run officer backup key --out "$work/recovery.txt"

# --- what the officer has in the end
run officer client enroll former --admin --out "$work/kept"
cp "$so_password" "$work/kept/password"
run as_former "$quadhsm" cluster backup "$work/kept/backup"
run as_former officer cluster token --lifetime 86400 --out "$work/kept/token"
check "while in office, the officer administers" as_former with_password "$work/kept/password" partition create more
check "and knows the PIN of a partition" as_former "$quadhsm" key list --partition apps --pin-file "$pins/co"

# --- what the owner does
printf 'the officer after that one\n' >"$work/so.new"
check "the password is changed" "$quadhsm" role passwd --role so --pin-file "$so_password" --new-pin-file "$work/so.new"
so_password=$work/so.new
check "the client is revoked" officer client revoke former --yes
check "the PIN is changed" "$quadhsm" role passwd --partition apps --role co --pin-file "$pins/co" --new-pin-file "$work/so.new"
check "the trail lists what the officer made" prints 'former .*partition_create.*more' officer audit list --client former

# --- what is left
check_refused "the client is refused" 1 "not enrolled" as_former "$quadhsm" cluster status
check_refused "also with the new password" 1 "not enrolled" as_former officer partition create other
check_refused "the old password is wrong from any other client" 4 "wrong" with_password "$work/kept/password" partition create again
check_refused "and at a node's control socket" 4 "wrong" "$quadhsm" client renew former --dir "$work/kept" \
    --control "$(socket alpha)" --password-file "$work/kept/password"
node_config gamma west hsm
run node_start gamma
check_refused "the token lets no node in" 1 "login has ended" node_control join gamma --token-file "$work/kept/token"
check_refused "the old PIN is wrong" 4 "wrong" "$quadhsm" key list --partition apps --pin-file "$pins/co"
run officer backup key --replace --out "$work/other.txt"
check_refused "the backup does not open without the recovery secret" 1 'another recovery secret' \
    "$quadhsm" backup verify "$work/kept/backup" --recovery "$work/other.txt"
rm "$work/kept/password"
check_hidden "in what the officer kept" "$work/kept" bookkeeping
finish
