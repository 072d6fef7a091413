#!/bin/bash
# Folders and purposes last through the trash and a restore, commands tell folders apart, and the trail has each missing right.
set -u
# shellcheck source=tests/rights/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/rights/lib.sh"

aes() { key generate --type aes:256 "$@"; }
encrypts() { key encrypt "$2" --user "$1" --in "$pins/cu" --out "$work/$1-$2.cms"; }
zeroize() { "$quadhsm" zeroize key "$@" --yes --partition apps --pin-file "$pins/co"; }
has_purpose() { prints "\"purpose\": *\"$2\"" key show "$1" --json; }

run cluster_single
run rights_prepare
run user_add db1 --folder db1
run user_add db2 --folder db2
run user_add outside --allow 'all:*'

run aes --name orders
run key rotate orders --purpose encrypt
run key destroy orders:v2 --yes
run key rotate orders
check "a destroyed version passes its purpose on" has_purpose orders encrypt
run key destroy orders:v3 --yes
check "a limited user cannot take it back" fails_with 1 "limited user" key rotate orders --purpose general --user outside
run key rotate orders --purpose general
check "the owner can" has_purpose orders general

check "a search is refused" fails_with 1 "has no right on 'orders'" encrypts db1 orders
check "and is in the trail" soon prints "the user db1 has no right on 'orders'" officer audit list --key orders --refused --json

run officer backup secret --out "$work/recovery"
run aes --label older
run "$quadhsm" backup create "$work/backup"
run key set older --folder db2
check "a key is put into its folder only once" prints 'was already' key set older --folder db2
run key destroy db2/older --yes
run officer backup restore-partition "$work/backup" apps --recovery "$work/recovery" --yes
check "a restored key keeps the folder that the trash knows" encrypts db2 older
check "and no other pattern gains it" fails_with 1 "has no right on 'db2/older'" encrypts outside older

run aes --label tde --user db1
run aes --label own --user db2
run key name own tde --user db2
check "a name in another folder does not hide a user's label" encrypts db1 tde
check "a user makes no key for another folder" fails_with 1 "folder of its user" aes --label stray --folder db2 --user db1

run aes --label vault
run aes --label vault --user db1
run key rotate vault --user db1
run key encrypt vault --in "$pins/cu" --out "$work/own"
check "a name in a folder diverts no use of a key outside" fails_with 1 . key decrypt db1/vault:v2 --in "$work/own"
check "which the owner decrypts" key decrypt vault --in "$work/own"
check "no setting goes there" fails_with 1 "write db1/vault" key set vault --min-decrypt-version 2
head -c 32 /dev/urandom >"$work/value"
import_version() { key import "$work/value" --secret aes --format raw --name vault --version 3 "$@"; } # [OPTION...]
check "no version goes there" fails_with 1 "is in the folder db1" import_version
check "unless the folder is named" import_version --folder db1
check "a question is about the key outside" prints "no other user has a right on 'vault'" po rights who vault
check "the full name finds the other one" key encrypt db1/vault --in "$pins/cu" --out "$work/meant"
check "and so does its user" encrypts db1 vault

run user_add db3 --folder db3 --allow 'verify,encrypt:*'
run aes --label stock --user db3
run aes --name stock
run encrypts db3 stock
check "a name outside diverts no use of a folder's key" key decrypt db3/stock --in "$work/db3-stock.cms"
check "which has its full name" key encrypt db3/stock --user db3 --in "$pins/cu" --out "$work/stock.cms"

run aes --label invoices --user db2
check "a label in another folder blocks no name" aes --name invoices --user db1

run key wrapping-key --bits 2048 --out "$work/db1.pem" --user db1
check "the owner gets no wrapping key of a folder" prints 'is made' key wrapping-key --bits 2048 --out "$work/co.pem"
for user in db2 db3; do
    check "$user gets one of its own, whatever its rights outside" prints 'is made' \
        key wrapping-key --bits 2048 --out "$work/$user.pem" --user "$user"
done
check "and each keeps its own" prints 'was there already' key wrapping-key --out "$work/db1-again.pem" --user db1
check "which is the same" cmp "$work/db1.pem" "$work/db1-again.pem"
run openssl req -x509 -newkey ed25519 -nodes -subj /CN=web -keyout "$work/web.key" -out "$work/web.crt"
run key import "$work/web.key" --label web --user db1
check "a certificate outside the folder of its key gets a warning" prints 'again with --folder db1' \
    key import "$work/web.crt" --label web
check "an import takes no key of a folder for its own" prints 'private.* imported' key import "$work/web.key" --label web
check "but is done only once" prints 'private.* was there already' key import "$work/web.key" --label web
check "a folder takes a certificate with a label from outside" key import "$work/web.crt" --label web --user db2
run openssl req -x509 -key "$work/web.key" -subj /CN=renewed -out "$work/renewed.crt"
check "a renewal names only the old certificate of its own folder" \
    test "$(key import "$work/renewed.crt" --label web 2>&1 | grep -c 'another certificate')" = 1

run aes --label master --user db1
run aes --label master --user db2
run aes --label master
run key destroy master --yes
check "a repeated command takes no key of a folder" fails_with 1 'write db[12]/master' key destroy master --yes
run zeroize master
check "nor does a repeated zeroize" fails_with 1 'write db[12]/master' zeroize master
check "a use does not choose between folders" fails_with 1 'db2/[0-9a-f]+  AES' key encrypt master --in "$pins/cu" --out "$work/diverted"
check "a key of another folder is refused by its full name" fails_with 1 "has no right" key show db2/master --user db1
check "the result names the folder" prints 'db1/master is destroyed' key destroy db1/master --yes
run key destroy db2/master --yes
check "the trash shows folders" prints db1/master po key deleted
check "and needs them" fails_with 1 'write db[12]/master' po key purge master --yes
run po key undelete db1/master
check "and the named key comes back" encrypts db1 master
check "alone" prints db2/master po key deleted
check "the trail knows it by that name" prints generate officer audit list --key db1/master

run aes --name ledger --user db1
run encrypts db1 ledger
run "$quadhsm" backup create "$work/first"
run key rotate db1/ledger --purpose encrypt
run "$quadhsm" backup create "$work/second"
run key destroy db1/ledger --yes
run po key undelete db1/ledger
check "FOLDER/NAME means all versions" key decrypt db1/ledger:v1 --in "$work/db1-ledger.cms"
run key destroy db1/ledger --yes
run po key purge db1/ledger --yes
restore() { officer backup restore-key "$work/$1" "$2" --partition apps --recovery "$work/recovery"; } # BACKUP KEY
check "a restore needs the folder" fails_with 1 'write db1/ledger' restore first ledger
for backup in first second; do
    run restore "$backup" db1/ledger
done
check "advice has the folder" prints 'key rotate db1/ledger' key destroy db1/ledger:v2 --yes
run key rotate db1/ledger
check "a restored version passes its purpose on" has_purpose db1/ledger encrypt
check "the owner changes the settings of a folder's name" key set db1/ledger --min-decrypt-version 1
check "and so does its user" key set ledger --min-decrypt-version 1 --user db1

for ((copy = 0; copy <= 64; copy++)); do
    run aes --label crowded --folder "tenant$copy"
done
run aes --label crowded
check "any number of folders may have the label of a key outside" key encrypt crowded --in "$pins/cu" --out "$work/crowded"

run openssl req -x509 -newkey ed25519 -nodes -subj /CN=db1 -keyout "$work/db1.key" -out "$work/db1.crt"
run key import "$work/db1.crt" --label tls --id 07 --user db1
run key generate --type ec:P-256 --label tls --id 07 --user db2
run key destroy db1/tls --yes
run key destroy db2/tls --yes
run po key undelete db1/tls
check "an equal CKA_ID brings back no key of another folder" prints 'db2/tls +private' po key deleted

# ---- one folder neither diverts nor blocks the others

ec() { key generate --type ec:P-256 "$@"; }
run user_add both --folder db1 --allow 'all:*'
run aes --label twin
run aes --label twin --user both
run key destroy db1/twin --yes
check "zeroize counts the own key in the trash" fails_with 1 'several keys' zeroize twin --user both
check "and finds it by its bare label" zeroize twin --user db1
check "while the key outside stays" encrypts outside twin

run ec --label ca
run key request ca --self-signed --ca --out "$work/ca.crt"
run key import "$work/ca.crt" --label root --user db1
run "$quadhsm" backup create "$work/third"
run key destroy ca --yes
check "no advice leads from a certificate to a key outside" prints_no 'its private key' key destroy db1/root --yes
run po key undelete db1/root
check "a folder's certificate undeletes no key outside" fails_with 1 . signs outside ca
run zeroize ca
run key destroy db1/root --yes
run restore third db1/root
check "and restores none" fails_with 1 . signs outside ca

run aes --label cafe
run aes --label planted --id cafe --user db2
check "a folder's CKA_ID blocks no label" key destroy cafe --yes
check "and takes no label's place" fails_with 1 'write db2/cafe' key destroy cafe --yes
check "it counts with its folder" prints planted key show db2/cafe
check "a label in a folder is no twin" prints_no 'has this label already' aes --label planted
check "one in the same place is" prints 'has this label already' aes --label planted --user db2
run aes --label orders --user db2
check "nor is it a name's rival" prints_no 'another key' key rotate orders

run openssl pkey -in "$work/db1.key" -pubout -out "$work/partner.pem"
run key import "$work/partner.pem" --label partner --user db1
run aes --name partner --user db2
for text in partner db1/partner; do
    check "another folder's name does not block the public key $text" key show "$text" --user db1
done
run key disable db2/partner
check "a node's advice has the folder" fails_with 1 'key enable db2/partner' encrypts db2 partner

run aes --label root
check "a certificate in the own folder counts against a key outside" fails_with 1 'several keys' zeroize root --user both
run aes --label data --id 01 --user db1
run key name data mine --user db1
run aes --name data --id 01
check "a forbidden name does not block settings" key set data --rotate-every 9d --user db1
check "with rights on both, the own key gets them" prints mine key set data --rotate-every 8d --user both
check "and the question about a use is about it" prints db1/mine po rights explain both encrypt data
check "equal CKA_IDs are told apart by object ids" fails_with 1 '^ *[0-9a-f]{32}  a ' key destroy 01 --yes --user both
check "a question takes the folder before a CKA_ID" prints db1/mine po rights who db1/01
check "a forbidden name is judged as in Transit" fails_with 1 "right encrypt on 'db1/mine'" po rights explain db2 encrypt mine
check "the id of a name object does not call the name destroyed" fails_with 1 'no key that the command can use' \
    encrypts db1 "$(key show db1/mine:versions | awk '$1 == "object" { print $2 }')"
run key rotate mine --user db1
check "the trail leaves out the rotations of another folder" prints_no key_rotate officer audit list --key db2/mine
run key destroy mine --yes --user db1
run aes --name mine --user db2
check "a name can be zeroized after another folder has taken it" zeroize mine --whole --user db1
check "and that folder's key stays" encrypts db2 mine
check "an import warns of no label in another folder" prints_no 'another key has' \
    key import "$work/db1.key" --label web --folder db3

check "the trail tells equal labels apart" prints_no db2 officer audit list --key db1/master
check "and keeps the events from before a key had its folder" prints generate officer audit list --key db2/older

for name in anna ben; do
    run openssl genpkey -algorithm ed25519 -out "$work/$name.pem"
    run officer user add "$name" --role so --key "$work/$name.pem"
done
run officer approval policy --need 1 --for delete
check "a zeroize waits for officers" fails_with 1 approv zeroize db2/cafe
check "who see the folder" prints '"planted" in the folder "db2"' "$quadhsm" approval list
finish
