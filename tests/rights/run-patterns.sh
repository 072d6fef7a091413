#!/bin/bash
# The commands that grant rights refuse a pattern that can match nothing, and take one whose key comes later.
set -u
# shellcheck source=tests/rights/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/rights/lib.sh"

aes() { key generate --type aes:256 "$@"; }
grant() { po rights grant shop encrypt "$@"; } # PATTERN [OPTION...]
refuses() { check_refused "'$1' is refused" 1 "$2" grant "$1"; } # PATTERN ADVICE
takes() { check "'$1' is taken" prints_no 'warning|matches nothing' grant "$1"; } # PATTERN

run cluster_single
run rights_prepare
run officer partition rules apps --hand-out on
run user_add shop --allow encrypt:first
run aes --name orders --folder red
run aes --label disk --folder red --hand-out
run aes --label tde --folder red
run aes --name data --label web --id 0102030405060708
run aes --label 'a,b'
run aes --label jwt:v1

for pattern in data:v1 red/orders:v1 later:v12 data:hmac:v1 data:versions 'data:v*' 'data:*'; do
    refuses "$pattern" 'give only the name'
done
refuses orders "in a folder: for that key, write 'red/orders'"
refuses disk "KMIP Name: for that key, write 'red/disk'"
refuses web "rights match the name: for that key, write 'data'"
refuses 0102030405060708 "id of a key.* write 'data'"
refuses "$(key show red/tde | awk '$1 == "object" { print $2 }')" "id of a key.* write 'red/tde'"
refuses data,red 'no list'
refuses 'key?' 'only wildcard'
refuses transit/encrypt/orders 'no path of Transit'
refuses 'data ' 'remove the blank'
check "no refusal has left a right" test "$(po rights list shop --json | grep -c pattern)" = 1

for pattern in data red/orders red/disk later red/later 'later*' 'app:*' 'CN=web,O=shop' /a/b 'transit/*' 'my key' a,b jwt:v1; do
    takes "$pattern"
done
check "a label that a key outside may get later draws a warning" prints "warning.* write 'red/tde'" grant tde
check "so does a name in another folder" prints "warning.* write 'red/orders'" grant blue/orders

check "an odd label can be granted before its key exists" grant 'key?' --force
check "that right does not stop the next grant" po rights grant shop decrypt 'key?'
run aes --label 'key?'
check "and matches its key" key encrypt 'key?' --user shop --in "$pins/cu" --out "$work/odd.cms"
check "a useless right can be revoked" po rights revoke shop encrypt data:v1

check_refused "a new user gets no such pattern" 1 "write 'red/orders'" user_add billing --allow decrypt:orders
check "unless it is forced" user_add billing --allow decrypt:orders --force
echo '{"rights": [{"pattern": "data:v2", "uses": "sign"}]}' >"$work/rights.json"
check "a file draws a warning" prints 'warning.*give only the name' po rights set billing --from "$work/rights.json"
finish
