#!/bin/bash
# Deleted partitions and destroyed keys come back for as long as the owner chose, and then are gone for good.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

many() { # COUNT: makes keys many-0 and so on in partition web
    "$bin/tests/integration/qh-keys" --partition web --pin-file "$pins/co" --count "$1"
}

as_po() { # COMMAND...
    approved "$quadhsm" "$@" --partition "$partition" --pin-file "$pins/po"
}

none_deleted() {
    [ "$("$quadhsm" trash list-partitions --json)" = "[]" ]
}

run cluster_pair
run partition_make web
run partition_make tmp
run many 130
run client_make www web
export partition=web

QUADHSM_PARTITION=tmp check "the variable chooses the partition to show" prints '^tmp  serial' "$quadhsm" partition show
QUADHSM_PARTITION=tmp check "and that of the rules" prints '"partition": "tmp"' "$quadhsm" partition rules --json
QUADHSM_PARTITION=tmp check "but an argument comes first" prints '^web  serial' "$quadhsm" partition show web

check "while officers approve deletions, they can be undone" prints "restored for 7 days" "$quadhsm" backup show
check "a policy says what it implies" prints "^restore is implied, because an older record" \
    officer approval policy --needed 2 --for export
check "without that kind nothing is kept at first" prints "cannot be restored" "$quadhsm" backup show
check "so a deletion says that it is final" prints "cannot be undone, because the trash is off" officer partition delete tmp --yes
check "and none can be restored" none_deleted
check_refused "a period needs a unit" 2 "no period" officer trash keep 7
check_refused "and there are no months" 2 "m is minutes" officer trash keep 6M
check "the owner chooses a period" officer trash keep 7d
check "it is shown" prints "7 days" "$quadhsm" backup show
check "also without an argument or a login" prints "restored for 7 days" "$quadhsm" trash keep
check "and under the old name" prints '"keep_s": 604800' "$quadhsm" backup keep --json
run officer approval policy --for all

check "a partition with keys is deleted" prints "trash restore-partition web" officer partition delete web --force --yes
check_refused "applications no longer see it" 1 "web" key show many-0
check "it is among the deleted ones" prints "^web +130" "$quadhsm" trash list-partitions
node_kill alpha
run node_restart alpha
check "it comes back with its keys" prints "130 keys" officer trash restore-partition web
check_refused "a second try says that it is back" 1 "restored already" officer trash restore-partition web
check "its PINs are the same" key show many-129
check "and its clients" env QUADHSM_CONFIG="$work/www/client.yaml" "$quadhsm" key show many-0 --partition web --pin-file "$pins/co"
check "on the other node, too" prints "130" "$quadhsm" partition list
check "nothing is left among the deleted ones" none_deleted

run officer partition delete web --force --yes
run partition_make web
check_refused "it does not come back in place of another one" 1 "--name" officer trash restore-partition web
check "but under another name" officer trash restore-partition web --name old
partition=old
check "with its keys" key show many-1

check "a schedule is spelled out" prints "every 6 minutes" key generate named --rotate-every 6m
check_refused "a name is given only once" 1 "name" key generate named
check "the key with the name is a P-256 pair" prints '^name +named, version 1' key show named
run key destroy named --yes
check_refused "a use of a destroyed key points to the trash" 1 'quadhsm trash list' key public named
check "a type in the place of the name gets a notice" prints 'taken as the name' key generate aes
run key destroy aes --yes
run as_po trash purge aes --yes
check_refused "a missing folder is named" 1 'folder must exist' key wrapping-key --out "$work/missing/key.pem"
run as_po trash purge named --yes
run key generate --type ec:P-256 --label pair
check "a key pair is destroyed" prints 'trash restore pair --partition old` brings' key destroy pair --yes
check_refused "it is gone" 1 "not found" key show pair
check "it is among the destroyed ones" prints "^pair +private key" as_po trash list
check "it comes back" as_po trash restore pair
check "both halves of it" prints "private" key show pair
run key destroy pair --yes
check "one can be removed for good" as_po trash purge pair --yes
check_refused "and does not come back" 1 "not found" as_po trash restore pair

check "C_InitToken destroys all keys" approved "$quadhsm" partition reset old --pin-file "$pins/po" --yes
run approved "$quadhsm" role init --partition old --role co --pin-file "$pins/po" --new-pin-file "$pins/co"
check_refused "they are gone" 1 "not found" key show many-5
check_refused "officers must approve their return" 1 "must approve" \
    "$quadhsm" trash restore --all --partition old --pin-file "$pins/po"
check "they read that it is about all of them" prints "all objects that were destroyed before" \
    "$quadhsm" approval show "$(grep -om 1 -E '\b[0-9a-f]{8}\b' "$work/check.out" | head -n 1)"
check "they come back with this one approval" prints "130 keys and other objects are restored" as_po trash restore --all
check "and can be used" key show many-5

run key destroy many-6 --yes
check_refused "the approval was for that command only" 1 "must approve" \
    "$quadhsm" trash restore many-6 --partition old --pin-file "$pins/po"

check_refused "one officer does not shorten the period" 1 "must approve" officer_alone trash keep none
check "and two not below the least one" prints "for 7 days, the least period" officer trash keep none
run key destroy many-8 --yes
check "so a destroyed key is still kept" prints "^many-8 " as_po trash list
check_refused "and one person does not purge it" 1 "must approve" \
    "$quadhsm" trash purge many-8 --partition old --pin-file "$pins/po" --yes
run key generate --type aes:256 --name turned --hmac on
for _ in $(seq 9); do
    run key rotate turned
done
run key destroy turned --yes
check_refused "the purge of a name with 21 objects waits for officers" 1 "must approve" \
    "$quadhsm" trash purge turned --partition old --pin-file "$pins/po" --yes

run officer approval policy --for restore
check "without the kind delete the period can be short" officer trash keep 1s
run key destroy many-5 --yes
run officer partition delete web --yes
check "then they are gone for good" soon none_deleted
check "the audit trail says so" soon prints 'partition_expired .*name="(tmp|web|old)"' officer audit list
run soon prints_no '^many-5 ' as_po trash list
check_refused "keys, too" 1 "not found" as_po trash restore many-5
check "without a period the command says so" prints "cannot be restored" officer trash keep none

run partition_make twins
partition=twins
for count in $(seq 65); do
    run key generate --type aes:256 --label twin
    case $count in
    2) check_refused "twins are said to share a label" 1 "this label matches several" key encrypt twin --in "$pins/co" --out "$work/twin" ;;
    9) check_refused "a list of keys that is cut says so" 1 "and more" key encrypt twin --in "$pins/co" --out "$work/twin" ;;
    65) check_refused "too many keys name the limit" 1 "limit is 64" key encrypt twin --in "$pins/co" --out "$work/twin" ;;
    esac
done
run key generate last
check "a destruction without a trash ends by saying so" prints "^this cannot be undone, except from a backup" key destroy last --yes
finish
