#!/bin/bash
# Rights and fixed keys in the trail, in restores, in a reseal, and under approvals. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/../reseal/lib.sh"
# shellcheck source=tests/rights/lib.sh
. "$(dirname "$0")/lib.sh"

in_trail() { prints "$1" officer audit list "${@:2}"; } # PATTERN OPTION...
restore() { officer backup restore-partition old.qhbackup apps --recovery "$recovery_secret" --users --yes; }
exports() { rm -f exported && key export "$1" --wrapped --wrapping-key "$2" --out exported; } # KEY FILE
rights() { po rights list --json; }
rights_are() { rights | diff "$1" -; }                      # FILE
waits() { fails_with 1 'approval [0-9a-f]{8} needs' "$@"; } # COMMAND...

# Signs the approval that the last command has printed.
approve() {
    "$quadhsm" approval sign "$(sed -nE 's/.*approval sign ([0-9a-f]{8}).*/\1/p' printed | head -n 1)" --key anna.pem --yes
}

run cluster_single
run rights_prepare
run officer backup secret --out "$recovery_secret"
run key generate --type ec:P-256 --name orders --extractable
run key generate --type ec:P-256 --name bills --purpose sign
run user_add shop --allow sign:orders
run user_add free
run user_add db1 --folder db1
run key generate --type ec:P-256 --label table --user db1
for name in trusted unknown; do
    run openssl genpkey -algorithm rsa -out $name.pem -quiet
    run openssl pkey -in $name.pem -pubout -out $name.pub
done
run "$quadhsm" backup create old.qhbackup

# ---- the trail

run po rights grant shop sign,verify bills
run po rights revoke shop sign orders
check "a new user's event has its rights" in_trail 'shop.*sign on "orders"' --operation limited_user_add
check "a grant's event has the old and the new rights" in_trail \
    'rights=.*verify on "bills".*before=.sign on "orders"]' --operation rights_set
check "and so has a revocation's" in_trail 'rights=.sign,verify on "bills"], before=.*"orders"' --operation rights_set
run po rights grant clerk verify orders --yes
check "the first grant's event says that the user was unlimited" in_trail 'clerk.*before=unlimited' --operation rights_set
run may_not_sign clerk orders
check "a refused use is recorded with its user and key" soon in_trail sign --refused --by-user clerk --key orders
run officer partition rules apps --audit all
run fails_with 1 "lacks the right manage" key disable orders --user clerk
check "with the level all, so is a refused change" soon in_trail set_attributes --refused --by-user clerk
run officer partition rules apps --audit counts

# ---- restores

run po rights grant free verify orders --yes
run po user remove free --role co --yes
run po user remove db1 --role co --yes
run key destroy db1/table --yes
run po key purge --all --yes
run key destroy orders --yes
run officer partition rules apps --fixed-keys on
check "a restore says that a returning user has no limit" prints 'unlimited, as in the backup: free .co.$' restore
check "which is true" signs free bills
check "another user returns with its rights, and its key with its folder" signs db1 table
check "and with no more" may_not_sign db1 bills
check "an existing user keeps a later grant" signs shop bills
check "a later revocation" may_not_sign shop orders
check "and a later limit" may_not_sign clerk orders
check_refused "a key from before the rule returns as a fixed one" 1 "key trust" exports orders unknown.pub
run po key trust trusted.pub

rights >before.json || give_up "the rights are not listed"
run officer partition delete apps --force --yes
run officer partition undelete apps
check "an undeleted partition has the same rights" rights_are before.json

# ---- a reseal

run "$quadhsm" backup create new.qhbackup
node_kill alpha
check "the backup is resealed by plan, and as after a theft" reseal_twice new.qhbackup "$recovery_secret" twice.qhbackup
run node_restore alpha twice.qhbackup
check_refused "a frozen cluster grants nothing" 1 frozen po rights grant shop sign orders
run officer cluster freeze --off
check "each user has its rights" rights_are before.json
check "which allow" signs shop bills
check "and refuse" may_not_sign shop orders
check "a key has its folder" signs db1 table
check "and its purpose" prints '"purpose": *"sign"' key show bills --json
check_refused "the rule holds" 1 "key trust" exports orders unknown.pub
check "the trusted key still wraps" exports orders trusted.pub

# ---- approvals

for name in anna ben; do
    run openssl genpkey -algorithm ed25519 -out $name.pem
    run officer user add $name --role so --key $name.pem
done
run po rights grant shop sign root
run po rights grant clerk verify root
run officer approval policy --need 1 --for loosen
run key generate --type ec:P-256 --label root --approval
check "a further use needs an approval" waits po rights grant shop manage bills
check "so does a wider pattern" waits po rights grant shop sign 'bills*'
check "and the end of a limit" waits po rights set shop --unlimited --yes
check "and the end of the rule" waits officer partition rules apps --fixed-keys off
check "and a further key" waits po rights grant shop sign orders
run approve
check "an approved grant is for no other user" waits po rights grant db1 sign orders
check "and for no other use" waits po rights grant shop use orders
check "it has no effect before it is made" may_not_sign shop orders
check "it is made" po rights grant shop sign orders
check "and then holds" signs shop orders
check "a revocation needs no approval" po rights revoke shop sign orders
check "nor does a first limit" po rights grant free sign bills --yes
check "the grant needs a new approval" waits po rights grant shop sign orders

ask() { "$quadhsm" approval ask root --uses 1 --user "$1" --partition apps --pin-file "$pins/co"; } # USER
check_refused "a user without a right on a key cannot ask for its use" 1 "has no right on 'root'" ask db1
check "a user with the right can" prints "approval sign" ask shop
run approve
check "the approval replaces no right" may_not_sign clerk root
check "and the refusal has not spent it" signs shop root
check_refused "the right replaces no approval" 1 approv signs shop root
finish
