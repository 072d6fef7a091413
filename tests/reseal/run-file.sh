#!/bin/bash
# What `backup reseal` refuses, shows and writes. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
cd "$work" || exit 1
shares=(--recovery shares/share-1.txt --recovery shares/share-3.txt)
new_shares=(--recovery new/recovery/share-2.txt --recovery new/recovery/share-3.txt)

reseals() { "$quadhsm" backup reseal old.qhbackup "${shares[@]}" --yes "$@"; }
has_files() { [ "$(cd "$1" && find . -type f | sort | cut -c3- | xargs)" = "${*:2}" ]; } # FOLDER FILE...
left_nothing() { not compgen -G 'new*'; }
on_full_disk() (trap '' XFSZ && ulimit -f 2 && "$@" >/dev/null)
from_pipe() { "$quadhsm" backup reseal - "$@" < <(cat old.qhbackup); }
is_listed_before() { grep -A 99 -E "^ +[0-9]+ +$1" plan | grep -qE "^ +[0-9]+ +$2"; }

run cluster_single
run partition_make apps
run key generate --type aes:256 --label first
run officer backup secret --out shares --need 2 --of 3
run officer cluster unlock-shares --out "$unlock_shares" --need 2 --of 2
run officer client enroll second --admin --out second
run officer client enroll gateway --gateway --partition apps --out gateway
run "$quadhsm" user add shop --role co --partition apps --gateway gateway --pin-file "$pins/po"
run "$quadhsm" credential add shop --role co --access-key --partition apps --pin-file "$pins/po"
run client_make taken apps
run client_make idle apps
run officer client deny idle --partition apps --yes
run officer cluster unlock-policy --members allow
run client_make web apps
run "$quadhsm" backup create old.qhbackup
old_key=$(officer audit key) || give_up "the trail has no key"
run node_stop alpha

# ---- refusals

check_refused "a theft needs a grace" 2 "choose with --grace" reseals --out new --stolen
for grace in 7d1s 5 soon ''; do
    check_refused "\"$grace\" is no grace" 2 "grace" reseals --out new --grace "$grace"
done
check_refused "an unknown client is not revoked" 1 "no client nobody" reseals --out new --revoke nobody
check_refused "nor are all administrators" 1 "last administrator" reseals --out new --revoke admin --revoke second
check_refused "an authority needs its key" 2 "both --ca-cert" reseals --out new --ca-cert admin/ca.crt
check_refused "nothing is overwritten" 1 "exists already" reseals --out admin
check_refused "--like decides about a theft" 2 "leave --stolen out" reseals --out new --like old.qhbackup --stolen
check_refused "a backup of another audit key is refused" 1 "did not make" reseals --out new --public-key "$(printf %064d 1)"
check_refused "the command asks first" 2 "yes" "$quadhsm" backup reseal old.qhbackup "${shares[@]}" --out new
grep -hv '^#' shares/share-[12].txt >typed
check_refused "typed shares do not tell their number" 2 "need 2 --of N" "$quadhsm" backup reseal old.qhbackup --recovery typed --out new --yes
cp old.qhbackup damaged.qhbackup
run byte_invert damaged.qhbackup 2000
check_refused "no option accepts a changed file" 1 "damaged" \
    "$quadhsm" backup reseal damaged.qhbackup "${shares[@]}" --out new --yes --drop-damaged
check_refused "a failed write is reported" 1 "too large" on_full_disk reseals --out new
check "no failure has left a folder" left_nothing

mkdir new.reseal-part && touch new.reseal-part/recovery.txt
check_refused "two commands do not write one folder" 1 "another reseal" \
    flock new.reseal-part "$quadhsm" backup reseal old.qhbackup "${shares[@]}" --out new --yes

# ---- the folder

check "a backup is resealed while no node runs" prints "was read back" \
    reseals --out new/ --stolen --grace 1h --revoke taken --revoke gateway --revoke taken --members deny --public-key "$old_key"
cp printed plan
check "the remains of a killed command are gone" not test -e new.reseal-part
check "the plan lists the last change first" is_listed_before "client +web" "credential .*access key of shop"
check "it warns of the access key" grep -q "access key QUADHSM.* ends 1 hour after the reseal, and the thief" plan
check "and of the old password" grep "never set the old one" plan
check "and that the cluster was not frozen" grep "was not frozen" plan
check "it has the end of the grace" grep "the grace ends at about 2" plan
check "a client has its date and its rights" grep -E "idle +2[0-9]{3}-.* for no partition" plan
check "the settings are those of the result" grep "trash keep: not set.*members unlock: no" plan
check "the secrets are split as before" has_files new audit.pub ca.crt recovery/share-{1,2,3}.txt resealed.qhbackup so-password \
    unlock-shares/share-{1,2}.txt
check "only the public files are readable" prints_no . find new -perm /077 ! -name ca.crt ! -name audit.pub
check "the new secret proves the origin" prints "recovery secret proves" "$quadhsm" backup verify new/resealed.qhbackup "${new_shares[@]}"
check "its keys are listed as exposed" prints 'first .*exposed' "$quadhsm" backup contents new/resealed.qhbackup "${new_shares[@]}"
check "and so does the new audit key" "$quadhsm" backup verify new/resealed.qhbackup --public-key "$(cat new/audit.pub)"
check_refused "the old secret does not open it" 1 "another recovery secret" "$quadhsm" backup verify new/resealed.qhbackup "${shares[@]}"
check "a backup comes from a pipe" prints '"reseals": 1' from_pipe --recovery typed --whole --out other/whole --yes --json
check "and gets a whole secret on request" test -s other/whole/recovery.txt

# ---- the cluster

run reseals --out brief --whole --stolen --grace 1s
asks_to_restore() { "$quadhsm" backup restore brief/resealed.qhbackup --recovery brief/recovery.txt --config alpha.yaml; }
check "a restore warns of a grace that is over" soon fails_with 2 "grace period of the reseal ended" asks_to_restore
cat new/recovery/share-[12].txt >"$recovery_secret"
check "the backup is restored" prints "grace period of the reseal ends" node_restore alpha new/resealed.qhbackup
check "the cluster is frozen" node_is_frozen alpha
check_refused "the old password has ended" 4 "wrong" officer cluster freeze --off
so_password=$work/new/so-password
check "the new one lifts the freeze" officer cluster freeze --off
QUADHSM_CONFIG=$work/web/client.yaml check "a client has its key" key show first
check "the revoked client is gone" prints_no taken "$quadhsm" client list
check "the revoked gateway's user waits for a successor" prints '^shop .*waits for' "$quadhsm" user list --partition apps --pin-file "$pins/po"
finish
