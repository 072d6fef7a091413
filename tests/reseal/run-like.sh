#!/bin/bash
# Older backups give keys and partitions back after reseals, and can be resealed themselves. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
cd "$work" || exit 1

key_make() { key generate --type aes:256 --name "$1" && key encrypt "$1" --in "$pins/po" --out "$1.cms"; }
decrypts() { prints po-pin key decrypt "$1" --in "$1.cms" --out -; }
is_exposed() { prints '"exposed": true' key show "$1" --json; }
is_safe() { prints_no '"exposed": true' key show "$1" --json; }
status_warns() { prints 'a theft has exposed' "$quadhsm" cluster status; }

back_up() { # NAME
    rm -f "$1.qhbackup" && "$quadhsm" backup create "$1.qhbackup" && cp -f "$recovery_secret" "$1.txt"
}

# Gives a backup the present secrets, in the folder like.
convert() { # NAME
    rm -rf like && back_up present &&
        "$quadhsm" backup reseal "$1.qhbackup" --recovery "$1.txt" --like present.qhbackup --like-recovery present.txt --out like --yes
}

key_returns() { # NAME
    officer backup restore-key like/resealed.qhbackup "$1" --partition apps --recovery present.txt && decrypts "$1"
}

# The cluster goes back to this backup, after a theft.
reseal_earlier() { # FILE SECRET
    reseal=$(mktemp -d "$work/earlier.XXXXXX") && cp "$1" "$reseal/old.qhbackup" && cp "$2" "$reseal/old-recovery.txt" &&
        reseal_file --stolen --grace 1h && reseal_restore alpha && officer cluster freeze --off
}

run cluster_single
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run officer backup secret --out "$recovery_secret"
run partition_make apps
run partition_make web
run key_make early
run key_make taken
partition=web run key_make site
run "$quadhsm" user add shop --role co --partition web --pin-file "$pins/po" --new-password-file "$pins/cu"
run client_make robbed apps
run back_up first
run key destroy early --yes
run key destroy taken --yes
run officer partition delete web --force --yes

# ---- after a planned reseal

run reseal_by_hand alpha
check_refused "restore-key says what an old backup needs" 1 "backup reseal OLD --like" \
    officer backup restore-key first.qhbackup early --partition apps --recovery first.txt
check_refused "so does restore-partition" 1 "backup reseal OLD --like" \
    officer backup restore-partition first.qhbackup web --recovery first.txt --yes
check "the old backup gets the new secrets" convert first
check "and no copy of them" prints_no . find like -type f ! -name resealed.qhbackup
check "its key comes back" key_returns early
check "and is not exposed" is_safe early

# ---- after a theft too

run reseal_by_hand alpha --stolen --grace 0 --revoke robbed
check "the backup is converted across two reseals" prints "a theft came after" convert first
check "the plan names the other backup" grep "gets the secrets of cluster" printed
check_refused "swapped backups are refused" 1 "from before a theft" \
    "$quadhsm" backup reseal present.qhbackup --recovery present.txt --like first.qhbackup --like-recovery first.txt --out swapped --yes
run officer cluster exposure --acknowledge
check "its key comes back" key_returns taken
check "and is exposed" is_exposed taken
check "so the status warns again" status_warns
run officer cluster exposure --acknowledge
check "its partition comes back with its user" prints "user: shop" \
    officer backup restore-partition like/resealed.qhbackup web --recovery present.txt --yes
partition=web check "whose key decrypts" decrypts site
partition=web check "and is exposed" is_exposed site
check "which renews the warning too" status_warns

run key_make later
run back_up second
run key destroy later --yes
run reseal_by_hand alpha
run convert second
check "a key from after the theft comes back" key_returns later
check "and is not exposed" is_safe later

# ---- the thief has written, so the cluster goes back to the first backup

cp admin/ca.crt first.crt
run reseal_trust admin
run convert first
check "a client with the newest authority follows the reseal of a converted backup" reseal_earlier like/resealed.qhbackup present.txt
partition=web check "which has the keys of that time" decrypts site
check "but not the client that was revoked since" prints_no robbed "$quadhsm" client list

cp first.crt admin/ca.crt
check "a client with the first authority follows the reseal of the backup itself" reseal_earlier first.qhbackup first.txt
run convert second
check "a key of the abandoned history comes back" key_returns later
check "and is exposed, although its backup has seen more reseals" is_exposed later

run officer client enroll heir --admin --out heir
export QUADHSM_CONFIG=$work/heir/client.yaml
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run officer client revoke admin --yes
check "a backup keeps its last administrator, with a warning" prints "client admin was revoked since" convert first
finish
