#!/bin/bash
# The audit trail and the copies of backups across a reseal after a theft, and a planned one. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
copies=$work/copies

said() { grep -E -- "$1" "$work/printed"; }
verify() { "$quadhsm" audit verify "$1" --public-key "${@:2}"; }
choose() { "$quadhsm" backup verify "$copies" "$@"; }
copy() { officer backup copy "$copies" --daily 1 --monthly 0; }
sign() { key sign web --in "$work/text" --out "$(mktemp -u "$work/signature.XXXXXX")"; }

mkdir "$copies"
echo text >"$work/text"
run cluster_single
run partition_make apps
run officer partition rules apps --audit all
run officer partition create 'o"ld'
run client_make gone apps
run client_make taken apps
run officer client revoke gone --yes
run key generate --type ec:P-256 --name web
run sign

# ---- sentences, while approvals are off

run officer backup secret --out "$recovery_secret"
check "the trail names a new recovery secret" prints 'recovery secret.* from none to [0-9A-Z]{4}-' officer audit list
check "an event has its sentence" prints '"sentence": "revoke the client ..gone' officer audit list --json
check "with old and new values" said '"sentence": "change the rules .* audit from counts to all"'
check "and its details as before" said '"details": "name=..gone.."'
run openssl genrsa -out "$work/rsa.key" 2048
run openssl pkey -in "$work/rsa.key" -pubout -out "$work/rsa.pub"
run key generate --type aes:256 --label moving --extractable
run key export --wrapped --label moving --wrapping-key "$work/rsa.pub" --out "$work/moved"
check "so has an export" prints '"sentence": "export the secret key ..moving' officer audit list --json

# ---- a theft

run partition_make counted
partition=counted run key generate --type ec:P-256 --label web
run officer audit export "$work/early.audit"
run copy
run reseal_freeze
run officer audit list # waits until the events are in blocks
run reseal_backup
old_key=$(cat "$reseal/old-audit.pub")
old_secret=$reseal/old-recovery.txt
partition=counted run sign
check "a node exports without a login" "$quadhsm" audit export "$work/local.audit" --control "$(socket alpha)"
check "with its uses" prints ' sign ' verify "$work/local.audit" "$old_key" --key web
check "also those that it has only counted" prints ' sign ' verify "$work/local.audit" "$old_key" --partition counted
check "a frozen backup causes no warning" prints_no 'not frozen' reseal_file --stolen --grace 1h --revoke taken
run reseal_restore alpha
run reseal_thaw
new_key=$(cat "$reseal/new/audit.pub")

check "the first event is the reseal" prints '"operation": "cluster_reseal"' \
    grep -m 1 '"operation"' <(officer audit list --json)
check "it has the facts" prints "stolen=yes grace_s=3600 old_audit_key=$old_key .* revoked=taken" officer audit list --json
check "no old event is signed again" not said '"operation": "node_init"'
check "a search says where the trail begins" prints 'began anew .*[0-9] UTC:' officer audit list --key web
run sign
check "and finds a version that was made before" prints ' sign ' officer audit list --key web:v1
run officer audit export "$work/new.audit"
check "a new export verifies" prints 'replaced after a theft' verify "$work/new.audit" "$new_key"
hash=$(said "--public-key $old_key --last-hash" | grep -oE '[0-9a-f]{64}$')
check "without an alarm" not said 'lacks|missing'
check_refused "the old key does not prove it" 1 'claims that a reseal' verify "$work/new.audit" "$old_key"
check_refused "nor the new key an old export" 1 'each reseal changes it' verify "$reseal/old.audit" "$new_key"
check "the hash ties the old export to the new one" prints 'the hash proves' \
    verify "$reseal/old.audit" "$old_key" --last-hash "$hash"
check_refused "but no other export" 1 'check a later export' verify "$work/early.audit" "$old_key" --last-hash "$hash"

# ---- copies

check "the job goes on, and deletes no older copy" prints_no removed copy
check "the new secret chooses its copy" prints_no warning choose --recovery "$recovery_secret"
check_refused "the old secret chooses none" 1 'two master keys' choose --recovery "$old_secret"
check_refused "nor does the old audit key" 1 'two master keys' choose --public-key "$old_key"
check_refused "a file names the secret that it needs" 1 'after a reseal' \
    "$quadhsm" backup verify "$reseal/old.qhbackup" --recovery "$recovery_secret"
check_refused "an old backup needs a conversion" 1 'reseal OLD --like' \
    officer backup restore-key "$reseal/old.qhbackup" web --partition apps --recovery "$old_secret"

# The old master key gets the highest generation.
node_config stale east hsm
run "$quadhsm" backup restore "$reseal/old.qhbackup" --recovery "$old_secret" --config "$work/stale.yaml" \
    --daemon "$bin/quadhsmd" --yes
run node_start stale
run soon "$quadhsm" backup create "$copies/stale.qhbackup" --control "$(socket stale)"
run node_stop stale
check "a drill passes its backup over" prints '^passed over .*stale.qhbackup' \
    "$quadhsm" backup drill "$copies" --recovery "$recovery_secret" --daemon "$bin/quadhsmd"
check_refused "the old secret does not choose it" 1 'two master keys' choose --recovery "$old_secret"
check_refused "nor does a command without a secret" 1 'two master keys' choose

# ---- a planned reseal, after the first events have left the newest ones

run officer cluster limits --audit-events 100
for ((i = 0; i < 105; i++)); do
    key generate --type aes:128 --label "filler-$i" >/dev/null || give_up "a key is not made"
done
export_again() { rm -f "$work/new.audit" && officer audit export "$work/new.audit"; }
check "the limit drops events" soon prints 'has dropped' export_again
check "but not the reseal" prints '"stolen": true' verify "$work/new.audit" "$new_key" --json
run reseal_by_hand alpha
check "the next trail names the key before it" prints "stolen=no .*old_audit_key=$new_key" officer audit list
for trace in 'client_revoke, name="gone"' 'client_revoke, name="taken"' 'node_remove, name="alpha"' \
    'partition_create, name="o\\"ld"'; do
    check "and still has $trace" said "carried_over .*$trace"
done
finish
