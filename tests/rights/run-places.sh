#!/bin/bash
# Commands and events tell the folder of a key, also where 3531b0ce has written the events. Keys get the use derive.
set -u
# shellcheck source=tests/rights/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/rights/lib.sh"
released_find 3531b0ce || skip "$released"

by_release() { # COMMAND...: functions of the scenario with the released command
    local quadhsm=$released/quadhsm

    "$@"
}
ec() { key generate --type ec:P-256 "$@"; }
events() { officer audit list --key "$@"; }
export_verifies() { "$1" audit verify "$work/$2.qhaudit" --public-key "$audit_key" "${@:3}"; } # COMMAND FILE [OPTION...]
has_format() { prints "^format $(format_current)" "$quadhsm" cluster status; }

# ---- events of the release, and then of this build

node_daemon[alpha]=$released/quadhsmd node_command[alpha]=$released/quadhsm
run by_release cluster_single
run by_release rights_prepare
run by_release officer partition rules apps --audit all
for team in red blue; do
    run by_release user_add "$team" --folder "$team"
    run by_release ec --label signing --user "$team"
done
run by_release signs blue signing
run by_release officer audit export "$work/old.qhaudit"
audit_key=$(by_release officer audit key)
run node_stop alpha
unset 'node_daemon[alpha]' 'node_command[alpha]'
run node_restart alpha
run soon has_format

check "the release's export verifies" export_verifies "$quadhsm" old
check "its events keep their folders" prints_no 'blue at' events red/signing
check "and their uses" prints ' sign ' events blue/signing
run signs blue signing
check "a use names its folder" soon prints '"blue/signing"' events blue/signing --operation sign
check "also for programs" prints '"folder": "blue"' events blue/signing --operation sign --json
run openssl req -x509 -newkey ed25519 -nodes -subj /CN=web -keyout "$work/web.key" -out "$work/web.crt"
run key import "$work/web.crt" --label signing --user blue
check "a certificate counts in its folder" prints ' create ' events blue/signing
check "and in no other" prints_no 'blue at' events red/signing

run ec --name site --label www --user red
run signs red site
check "an event has the name beside another label" soon prints '"red/www" \(site:v1\)' events red/site --operation sign
check "also for programs" prints '"name": "site"' events red/site --operation sign --json
check "a rotation prints the folder" prints '^red/site has version 2' key rotate red/site
check "so does a tag" prints '^red/www has 1 tag' key tag red/site --set team=red
check "and the list of names" prints '^red/site ' key versions
check "and that of the versions" prints '^red/site ' key versions red/site
run key set red/site --rotate-every 90d
run key destroy red/site --yes
run po key undelete red/site
check "an undelete names the folder" prints '"red/' events red/site --operation kept_restore
run key destroy red/site --yes
run ec --name site --user blue
check "the next name of that spelling has only its own events" prints_no 'set_attributes|destroy|kept_restore' events blue/site
run officer audit export "$work/new.qhaudit"
check "the release verifies a new export" export_verifies "$released/quadhsm" new
check "and lists the new events" prints key_rotate by_release events red/site
check "an export is filtered by folders" prints_no 'blue at' export_verifies "$quadhsm" new --key red/signing

# ---- other commands

check "a wrapping key goes into the folder of its label" prints 'red/wk is made' \
    key wrapping-key --label red/wk --bits 2048 --out "$work/wk.pem"
check "where the folder's user finds it" prints 'was there already' key wrapping-key --label wk --user red --out "$work/own.pem"
check "and the owner again" prints 'was there already' key wrapping-key --label red/wk --out "$work/again.pem"
check "another new label keeps its slash, with a warning" prints 'give --folder red --label logs' \
    key generate --type aes:256 --label red/logs
check "so the folder's user lacks that key" prints_no logs key list --user red
check "there is no warning without such a folder" prints_no warning key generate --type aes:256 --label var/logs
run by_release key wrapping-key --label site/2026 --bits 2048 --out "$work/literal.pem"
check "an existing label with a slash stays what it is" prints 'was there already' \
    key wrapping-key --label site/2026 --out "$work/literal-again.pem"
check_refused "a user learns that a command is for po" 4 'for the partition officer' \
    "$quadhsm" key deleted --partition apps --user red --pin-file "$pins/co"

cat "$work/web.key" "$work/web.crt" >"$work/web.pem"
head -c 32 /dev/urandom >"$work/secret"
import_both() { key import "$work/web.pem" --label web "$@" && key import "$work/secret" --secret aes --format raw --label tde "$@"; }
run import_both
run key set web --folder red
run key set tde --folder red
check "a repeated import finds the objects in their new folder" prints_no 'imported$' import_both
check "and says so" prints 'was put into the folder red' import_both
check "another folder still gets its own" prints_no 'there already' import_both --folder green

# ---- key agreement

run openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out "$work/ec.pem"
check "a new key can agree" prints derive ec --name ecdh --derive
run key rotate ecdh
check "and so can its next version" prints derive key show ecdh:v2
check "so can an imported key" prints 'private.*derive' key import "$work/ec.pem" --label mail --derive
run key set mail --no-derive
check "the use can be taken away" prints_no derive key show mail
check "which a repeated import points out" prints 'key set .* --derive' key import "$work/ec.pem" --label mail --derive
run key set mail --derive
check "and be given later" prints derive key show mail
check_refused "RSA has no such use" 2 'leave --derive out' key generate --type rsa:2048 --label rsa --derive
check_refused "nor has an existing AES key" 1 'agree on keys' key set red/tde --derive
check_refused "nor the purpose sign" 2 'purpose general' ec --label fixed --purpose sign --derive
run ec --label fixed --purpose sign
check_refused "also later" 1 'never changes' key set fixed --derive
finish
