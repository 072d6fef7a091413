#!/bin/bash
# Folders and purposes last through the trash and a restore, commands tell folders apart, and the trail has each missing right.
set -u
# shellcheck source=tests/rights/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/rights/lib.sh"

aes() { key generate --type aes:256 "$@"; }
encrypts() { key encrypt "$2" --user "$1" --in "$pins/cu" --out "$work/$1-$2.cms"; }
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
run aes --name wrapping --usage wrap
check "no purpose takes all uses from a key" fails_with 1 "no use left" key rotate wrapping --purpose encrypt

check "a search is refused" fails_with 1 "has no right on 'orders'" encrypts db1 orders
check "and is in the trail" soon prints "the user db1 has no right on 'orders'" officer audit list --refused --json

run officer backup secret --out "$work/recovery"
run aes --label older
run "$quadhsm" backup create "$work/backup"
run key set older --folder db2
run key destroy older --yes
run officer backup restore-partition "$work/backup" apps --recovery "$work/recovery" --yes
check "a restored key keeps the folder that the trash knows" encrypts db2 older
check "and no other pattern gains it" fails_with 1 "has no right on 'db2/older'" encrypts outside older

run aes --label tde --user db1
run aes --label own --user db2
run key name own tde --user db2
check "a name in another folder does not hide a user's label" encrypts db1 tde
check "a user makes no key for another folder" fails_with 1 "folder of its user" aes --label stray --folder db2 --user db1

run aes --label master --user db1
run aes --label master --user db2
check "equal labels are listed with their folders" fails_with 1 "in the folder db2" key destroy master --yes
check "a key of another folder is refused by its full name" fails_with 1 "has no right" key show db2/master --user db1
run key destroy db1/master --yes
run key destroy db2/master --yes
check "the trash shows folders" prints db1/master po key deleted
run po key undelete db1/master
check "and the named key comes back" encrypts db1 master
check "alone" prints db2/master po key deleted
finish
