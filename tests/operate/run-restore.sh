#!/bin/bash
# A cluster that is set up as the guides advise loses a key, a partition whose roles have only named users, and then all
# its nodes. Each restore brings back what belonged to it, or names what it left out. Backups go through pipes. Ends
# with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
recovery=(--recovery "$recovery_secret")
file=$work/first.qhbackup

as_user() { # NAME ARGUMENT...: in partition web
    "$quadhsm" "${@:2}" --partition web --user "$1" --user-key "$officers/$1.pem"
}

# paula is its po and cora its co. It has no PIN.
web_make() {
    officer_key_make paula && officer_key_make cora && officer partition create web &&
        officer partition policy web --export never && officer partition rules web --audit-required on &&
        officer user add paula --role po --partition web --key "$officers/paula.pub" &&
        as_user paula user add cora --role co --key "$officers/cora.pub"
}

# The certificate has the key's id, and a label of its own.
site_make() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=site -keyout "$work/site.key" \
        -out "$work/site.crt" &&
        as_user cora key import "$work/site.key" --label site --id 51 &&
        as_user cora key import "$work/site.crt" --label site-certificate --id 51
}

# All that belongs to the partition, without what a restore changes.
web_state() {
    {
        "$quadhsm" partition show web --json && officer user list --partition web --json &&
            QUADHSM_CONFIG=$work/www/client.yaml as_user cora key list --json
    } | grep -vE '"(revision|created)"' | tr -d , | sort
}

web_is_whole() {
    web_state >"$work/state" && diff "$work/state-first" "$work/state"
}

site_destroy() {
    as_user cora key destroy site --yes && as_user cora key destroy site-certificate --yes
}

restore() { # NODE FILE OPTION...
    "$quadhsm" cluster restore "$2" --config "$work/$1.yaml" --daemon "$bin/quadhsmd" --yes "${@:3}"
}

from_pipe() { # COMMAND...: standard input is the backup
    "$@" < <(cat "$file")
}

field() { # NAME FILE
    sed -nE "s/.*\"$1\": *([0-9]+).*/\1/p" "$2"
}

grows() { # NAME
    [ "$(field "$1" "$work/later.json")" -gt "$(field "$1" "$work/earlier.json")" ]
}

events_name() { # OPERATION TEXT...
    local text

    officer audit list --operation "$1" --json >"$work/events" || return
    for text in "${@:2}"; do grep -E "\"(label|partition[a-z_]*)\": *$text" "$work/events" || return; done
}

run cluster_single
run web_make
run site_make
run as_user cora key generate --type ec:P-256 --label guarded --approval
run officer partition create other
run officer client enroll www --partition web --out "$work/www"
run officer client enroll laptop --partition web --out "$work/laptop"
run officer cluster token
check_refused "an approval is left open" 1 "approval" as_officer anna partition delete other --yes
audit_key=$(officer audit key)
web_state >"$work/state-first" 2>&1
run grep cora "$work/state-first"
run grep site-certificate "$work/state-first"
check "a backup is made" "$quadhsm" cluster backup "$file"
check "it can be restored" prints "It can be restored" "$quadhsm" backup verify "$file" "${recovery[@]}"
check "but not its approval" grep -q "leaves out: 1 approval" "$work/printed"
check "the recovery secret proves its origin" grep -q "is signed, and the recovery secret proves" "$work/printed"
check "so does the audit key, without the secret" prints '"origin_proved": true' \
    "$quadhsm" backup verify "$file" --public-key "$audit_key" --json
check "the signature alone proves nothing" prints "is signed, and its origin is NOT proved" "$quadhsm" backup verify "$file"
other_key=$(printf '%064d' 1)
check_refused "another audit key refuses it" 1 "did not make the backup" \
    "$quadhsm" backup verify "$file" --public-key "$other_key"

# ---- a key

run site_destroy
check "a key is restored from a pipe" prints "3 objects" \
    approved from_pipe as_officer anna backup restore-key - site --partition web "${recovery[@]}"
check "with both halves and its certificate" web_is_whole
run approved as_user paula key purge --all --yes
run officer backup keep 1d
run site_destroy
check "it is undeleted" approved as_user paula key undelete site
check "also with all three" web_is_whole

# ---- a partition

run officer partition delete web --force --yes
run officer client grant www --partition other --yes
check "a partition is undeleted" officer partition undelete web
check "a client whose access changed meanwhile still uses it" web_is_whole
run as_user cora key generate --type aes:256 --label later
run as_user cora key destroy later --yes
run prints later as_user paula key deleted
run as_user paula user remove cora --role co --yes
run officer partition delete web --force --yes
run officer partition purge web --yes
run officer client deny www --partition other --yes
run officer client revoke laptop --yes
check "it is restored from the backup" prints "^user: paula \(po\)" \
    approved from_pipe as_officer anna backup restore-partition /dev/stdin web "${recovery[@]}" --yes
check "which names the revoked client" grep -q "left out: the access of client laptop" "$work/printed"
check "and no other" not grep -q "client www" "$work/printed"
check "its users, rules, policy, clients and keys are back" web_is_whole
check "but not the destroyed keys that were purged with it" prints '^\[\]' as_user paula key deleted --json
check "the audit trail names the key and the user that came back" events_name record_restore '"site"' '"paula"' '"web"'
check "also after an undelete" events_name kept_restore '"site-certificate"' '"web"'
run as_user paula user remove cora --role co --yes
check "a user who was removed is left out, and named" prints "left out: user cora" \
    officer backup restore-partition "$file" web "${recovery[@]}" --yes
check_refused "and cannot log in" 4 "no user of this name" as_user cora key list
check "unless the officers want her back" officer backup restore-partition "$file" web "${recovery[@]}" --yes --users
check "then all is there" web_is_whole

run officer partition delete web --force --yes
run officer partition undelete web --name site
check_refused "a restore tells a partition's present name" 1 "web of the backup is now called site" \
    officer backup restore-partition "$file" web "${recovery[@]}" --yes
check "and takes it" prints "^partition site: " officer backup restore-partition "$file" site "${recovery[@]}" --yes
run officer partition delete site --force --yes
run officer partition undelete site --name web

# ---- a name that was taken

named=$work/named.qhbackup
run as_user cora key generate --type ec:P-256 --name token
run as_user cora key rotate token
run as_user cora key public token --out "$work/token.pem"
run "$quadhsm" cluster backup "$named"
check "a name that stands for the same key is no news" prints_no "renamed" \
    officer backup restore-partition "$named" web "${recovery[@]}" --yes
run as_user cora key destroy token --yes
run as_user cora key generate --type ec:P-256 --name token
run as_user cora key public token --out "$work/token-new.pem"
check "a name that stands for another key comes back under another one" prints "token:v1 is back as token.restored:v1" \
    officer backup restore-partition "$named" web "${recovery[@]}" --yes
check "the command warns of the states that come back" grep -q "states of the backup" "$work/printed"
for version in token token:v1; do
    run as_user cora key public $version --out "$work/$version-now.pem"
    check "$version means the new key, and none of the backup" cmp "$work/token-new.pem" "$work/$version-now.pem"
done
check "the name object is still found by its label" as_user cora key show token:versions
run as_user cora key public token.restored --out "$work/token-aside.pem"
check "the other name has the backup's key" cmp "$work/token.pem" "$work/token-aside.pem"
check "the list keeps the two names apart" prints "token.restored:v2 and 1 more  " as_user cora key list
run as_user cora key destroy token --yes
check_refused "two destroyed names of one spelling are not purged" 1 "a name with 2 versions" as_user paula key purge token --yes
check_refused "a zeroize of the destroyed name spares the keys that are back" 1 "in use again as token.restored" \
    as_user cora zeroize key "$(sed -n 's/^ *\([0-9a-f]*\)  a name with 2.*/\1/p' "$work/check.out")" --whole --yes
run officer backup restore-key "$named" token --partition web "${recovery[@]}"
run as_user cora key public token --out "$work/token-again.pem"
check "the advice brings the name back" cmp "$work/token.pem" "$work/token-again.pem"

# ---- a pair whose halves have different labels

run openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out "$work/pair.key"
run openssl pkey -in "$work/pair.key" -pubout -out "$work/pair.pub"
run as_user cora key import "$work/pair.pub" --label pair-public --id 52
run as_user cora key import "$work/pair.key" --label pair-private --id 52
check_refused "the label of the public half does not promise the end of the key" 2 "private key stays.* 52 " \
    as_user cora zeroize key pair-public

# ---- a restore that stops halfway

run officer partition rules web --objects 2
run "$quadhsm" cluster backup "$work/full.qhbackup"
full=(officer backup restore-partition "$work/full.qhbackup" web "${recovery[@]}" --yes)
run officer partition delete web --force --yes
run officer partition purge web --yes
check_refused "a restore that fails says that the partition is closed" 1 "cannot be used until" "${full[@]}"
check "the partition is marked" prints "being restored.*repeat" "$quadhsm" partition show web
check_refused "no application takes its keys for all" 1 "restore-partition.* repeat" hastily as_user cora key list
check_refused "the cluster's check names it" 2 "partition web is closed" "$quadhsm" cluster check
check_refused "and a client's check" 1 "web: no key can be used" "$quadhsm" client check --config "$work/www/client.yaml"
run "$quadhsm" cluster backup "$work/half.qhbackup"
check "and so does the check of a backup" prints "web was still being restored" \
    "$quadhsm" backup verify "$work/half.qhbackup" "${recovery[@]}"
mkdir "$work/kept"
cp "$work/full.qhbackup" "$work/kept/test-20010101T000000Z.qhbackup"
check "making a backup warns" prints "keep the earlier backups" "$quadhsm" backup create "$work/kept" --keep 1
run "$quadhsm" backup create "$work/kept" --keep 1 --control "$(socket alpha)"
check "and removes none, also on the control socket" test "$(find "$work/kept" -name '*.qhbackup' | wc -l)" = 3
run officer partition rules web --objects 1000
check "the restore is repeated" "${full[@]}"
check "then the partition is open" prints site-certificate as_user cora key list

# ---- the cluster, twice

run node_kill alpha
mv "$work/alpha" "$work/alpha.lost"
node_config beta east hsm
check_refused "another audit key restores nothing" 1 "did not make the backup" \
    restore beta "$file" "${recovery[@]}" --public-key "$other_key"
restore beta <(cat "$file") "${recovery[@]}" --json >"$work/earlier.json" 2>"$work/restore.log"
check "a cluster without a shared password is restored from a pipe" grep -q '"1 join token' "$work/earlier.json"
from_pipe restore alpha - "${recovery[@]}" --public-key "$audit_key" --json >"$work/later.json" 2>>"$work/restore.log"
check "a second restore has a higher generation" grows generation
check "and higher revisions" grows revision
run node_start alpha
check "the old shares unlock it" node_unlock alpha
check "the partition is whole" web_is_whole
check "the backup is its last one" prints "backup_age=" "$quadhsm" cluster check
check_refused "its officers still need approvals" 1 "approval" as_officer anna partition delete other --yes
check "and can give them" officer partition delete other --yes
check "the audit trail goes on from the old one" prints partition_create officer audit list --json
run officer audit export "$work/trail"
check "and is unbroken" prints "event [0-9]{16,}: the cluster was restored .* numbers jump: .* origin=proved .* revision=[1-9]" \
    "$quadhsm" audit verify "$work/trail" --public-key "$audit_key"
finish
