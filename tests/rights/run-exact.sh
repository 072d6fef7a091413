#!/bin/bash
# An approval for a restore or a purge shows the folders, names and objects that it covers, and covers no others.
set -u
# shellcheck source=tests/rights/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/rights/lib.sh"

aes() { key generate --type aes:256 "$@"; }
zeroize() { "$quadhsm" zeroize key "$@" --yes --partition apps --pin-file "$pins/co"; }
restore() { officer backup restore-key "$work/$1" "$2" --partition apps --recovery "$work/recovery"; } # BACKUP KEY

# The command is refused, and $approval is the approval that it waits for.
waits() { # COMMAND...
    ! "$@" >"$work/refusal" 2>&1 && approval=$(grep -om 1 -E 'approval (show|sign) [0-9a-f]+' "$work/refusal" | awk 'NR == 1 { print $3 }') &&
        [ -n "$approval" ]
}
sentence() { "$quadhsm" approval show "$approval" | tr '\n' ' ' | tr -s ' '; }
approve() { "$quadhsm" approval sign "$approval" --key "$work/anna.pem" --yes; }
shows_objects() { [ "$(sentence | grep -o 'kept until' | wc -l)" = "$1" ]; } # COUNT

run cluster_single
run rights_prepare
run officer backup secret --out "$work/recovery"
for folder in db1 db2; do
    run aes --name ledger --id 01 --folder "$folder"
    run "$quadhsm" backup create "$work/$folder"
    run zeroize "$folder/ledger" --whole
done
run aes --label bystander
run key destroy bystander --yes
run aes --name turned --hmac on --folder db1
for ((version = 2; version <= 11; version++)); do
    run key rotate db1/turned
done
run key destroy db1/turned --yes
for name in anna ben; do
    run openssl genpkey -algorithm ed25519 -out "$work/$name.pem"
    run officer user add "$name" --role so --key "$work/$name.pem"
done
run officer approval policy --need 1 --for delete

check "a restore waits" waits restore db1 db1/ledger
check "its approval shows the folder" prints 'name "ledger", only in the folder "db1",' sentence
run approve
check "and does not cover the name in another folder" waits restore db2 db2/ledger
check "but in its own" restore db1 db1/ledger
check "a restore by CKA_ID waits" waits restore db2 db2/01
check "and is also for one folder" prints 'the id 01.*only in the folder "db2",' sentence

check "a zeroize waits" waits zeroize db1/ledger:v1
check "and shows the folder and the name" prints 'in the folder "db1" \([^)]*version 1 of the name "ledger"' sentence

check "the undelete of 23 objects waits" waits po key undelete db1/turned
check "its approval shows each of them" shows_objects 23
run approve
check "and does not cover the whole trash" waits po key undelete --all
check "which has an approval of its own" prints 'all objects that were destroyed' sentence
check "one approval brings the 23 back" po key undelete db1/turned
check "and nothing else" prints '^bystander ' po key deleted
run key destroy db1/turned --yes
check "their purge waits" waits po key purge db1/turned --yes
run approve
check "and also needs only one" po key purge db1/turned --yes
check "after which they are gone" prints_no turned po key deleted
finish
