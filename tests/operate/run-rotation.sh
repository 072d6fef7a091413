#!/bin/bash
# Keys with names, versions, states and tags, through the library, the command and PKCS#11, and together with approvals,
# rules, the trash, backups and a leader that dies. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"

need pkcs11-tool openssl

library() { # CASE
    "$bin/tests/integration/qh-names" "$partition" "$(cat "$pins/co")" "$(cat "$pins/cu")" "$1"
}

p11() {
    pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label apps --login --pin "$(cat "$pins/co")" "$@"
}

# Signs with the private key that has this label, as an application does. pkcs11-tool needs the id for that.
p11_sign() { # LABEL
    local id

    id=$(key show "$1" --json | sed -n 's/.*"id": "\(.*\)".*/\1/p' | head -n 1)
    p11 --sign --mechanism ECDSA-SHA256 --id "$id" --input-file "$work/data" --output-file "$work/p11.sig"
}

p11_verify() { # LABEL
    local id

    id=$(key show "$1" --json | sed -n 's/.*"id": "\(.*\)".*/\1/p' | head -n 1)
    pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label apps --verify --mechanism ECDSA-SHA256 --id "$id" \
        --input-file "$work/data" --signature-file "$work/p11.sig"
}

as_po() { # ACTION ARGUMENT...
    "$quadhsm" key "$1" --partition apps --pin-file "$pins/po" "${@:2}"
}

opens() { # NAME FILE
    key decrypt "$1" --in "$work/$2" --out - | cmp - "$work/data"
}

# Damages the wrapped key of a message, or puts damaged copies of its recipient before it. A stranger has another id.
alter() { # FILE damage|stranger|twin [COPIES]
    python3 - "$work/$1" "$2" "${3:-1}" <<'END'
import sys
data = open(sys.argv[1], "rb").read()
at = data.index(b"\x02\x01\x00\x31") + 5
end = at + data[at - 1]
other = bytearray(data[at:end])
other[-1] ^= 1
if sys.argv[2] == "stranger":
    other[9] ^= 1
if sys.argv[2] != "damage":
    data = data[:at - 1] + b"\x80" + other * int(sys.argv[3]) + data[at:end] + b"\0\0" + data[end:]
else:
    data = data[:at] + other + data[end:]
open(sys.argv[1], "wb").write(data)
END
}

opens_behind() { # COPIES stranger|twin NAME FILE
    cp "$work/$4" "$work/crowded.cms" && alter crowded.cms "$2" "$1" &&
        key decrypt "$3" --in "$work/crowded.cms" --out "$work/crowded" && cmp "$work/crowded" "$work/data"
}

# Prints a message with the recipient of another one before its own.
with_recipient() { # FILE OTHER-FILE
    python3 - "$work/$1" "$work/$2" <<'END'
import sys
def split(path):
    data = open(path, "rb").read()
    at = data.index(b"\x02\x01\x00\x31") + 5
    return data[:at - 1], data[at:at + data[at - 1]], data[at + data[at - 1]:]
(head, own, tail), (_, other, _) = split(sys.argv[1]), split(sys.argv[2])
sys.stdout.buffer.write(head + b"\x80" + other + own + b"\0\0" + tail)
END
}

newest() { # NAME
    key versions "$1" --json | sed -n 's/.*"version": \([0-9]*\).*/\1/p' | tail -n 1
}

has_reached() { # NAME VERSION
    [ "$(newest "$1")" -ge "$2" ]
}

offered() { # WHAT: the first id for such a key in the last refusal
    sed -n "s/^ *\([0-9a-f]*\)  $1.*/\1/p" "$work/check.out" | head -n 1
}

restore() { # KEY
    officer backup restore-key "$work/backup" "$1" --partition apps --recovery "$recovery_secret"
}

zeroize() { # KEY [OPTION...]
    "$quadhsm" zeroize key "$@" --partition apps --pin-file "$pins/co" --yes
}

leader() {
    if node_leads alpha >/dev/null; then echo alpha; else echo beta; fi
}

run cluster_pair --witness
run partition_make apps
echo "some data" >"$work/data"

# ---- the library

check "only the newest version encrypts, also in a copy, and older ones decrypt" library versions
check "names, versions, periods and data have their limits" library limits
check "states and dates bind a key, and ending one needs officers" library states
check "tags are found, and a change on an old revision fails" library tags
check "of racing clients one makes the name, and no version is lost" library race
run officer partition rules apps --audit all
run library reference
check "a change has the caller's reference" prints '"reference": "order \\"17\\"\?"' officer audit list --json
check "so has a use" soon prints '"reference": "order' officer audit list --operation encrypt --json

# ---- an existing key

run key generate --type ec:P-256 --label site
run key sign site --in "$work/data" --out "$work/first.sig"
check "a key without a name is rotated" prints "site has version 2" key rotate site
check "PKCS#11 signs with the key that has the label now" p11_sign site
check_refused "but not with the old one" 1 CKR_KEY_FUNCTION_NOT_PERMITTED p11_sign site:v1
check "which still verifies" key verify site:v1 --in "$work/data" --signature "$work/first.sig"
check_refused "the new one says where to look" 1 "NAME:vN" key verify site --in "$work/data" --signature "$work/first.sig"
run key disable site
run nodes_catch_up alpha beta
check_refused "a disabled name stops PKCS#11" 1 CKR_KEY_FUNCTION_NOT_PERMITTED p11_sign site
check_refused "also where the module uses the public key itself" 1 CKR_KEY_FUNCTION_NOT_PERMITTED p11_verify site
check_refused "and its old versions" 1 "key enable site" key verify site:v1 --in "$work/data" --signature "$work/first.sig"
check_refused "and its rotation" 1 "key enable" key rotate site
run key enable site
run nodes_catch_up alpha beta
check "it works again" p11_sign site
check "and verifies" prints "is valid" p11_verify site
run key tag site --set owner=web --set note=a=b
run key rotate site
check "a new version has the tags" prints "note=a=b" key show site:v3
check "officers let a version be marked as compromised" approved key state site compromised --yes
check_refused "it signs no more" 1 "compromised" key sign site --in "$work/data" --out "$work/no.sig"
run key rotate site
check "its successor does" key sign site --in "$work/data" --out "$work/fourth.sig"
run key generate --type aes:256 --label taken
check_refused "a new name does not take another key's label" 1 "key name" key generate --type aes:256 --name taken
run key generate --type ec:P-256 --label root-ca --id 4341
run p11 --read-object --type pubkey --id 4341 --output-file "$work/ca.der"
run p11 --delete-object --type pubkey --id 4341
run p11 --write-object "$work/ca.der" --type pubkey --id 4341 --label ca-public
run key rotate root-ca
check "a public half with another label joins the name, and passes its label on" prints '"version": *2' key show ca-public --json

# ---- importing versions

for version in 2 5; do
    openssl rand 32 >"$work/v$version.key"
done
check "a name begins with any version" key import "$work/v5.key" --secret aes --name moved --version 5
check "an older one follows" key import "$work/v2.key" --secret aes --name moved --version 2
check "the same import again changes nothing" prints "was there" key import "$work/v2.key" --secret aes --name moved --version 2
check_refused "another key does not replace it" 1 "version 2 already" key import "$work/v5.key" --secret aes --name moved --version 2
check "the rotation goes on from the highest" prints "version 6" key rotate moved
run key import "$work/v2.key" --secret aes --label elsewhere --id 77
run key encrypt elsewhere --in "$work/data" --out "$work/elsewhere.cms"
check "an older version opens a message that names another id" opens moved elsewhere.cms
run key disable moved:v5
check "also behind a disabled version" opens moved elsewhere.cms
run key disable moved:v6
check "or if the newest is disabled" opens moved elsewhere.cms
run key enable moved:v6
run key disable moved:v2
check_refused "but not if it is disabled itself" 1 "restricted version" key decrypt moved --in "$work/elsewhere.cms"
run key enable moved:v2
run key enable moved:v5
check_refused "a given version stands for no other" 1 "another key" key decrypt moved:v5 --in "$work/elsewhere.cms"
run key encrypt moved --in "$work/data" --out "$work/moved.cms"
check_refused "even if the message names that one" 1 "another key" key decrypt moved:v5 --in "$work/moved.cms"
run key generate --type aes:256 --label pins
check "a version that takes another key's label gets a warning" prints "another key has the label pins" \
    key import "$work/v2.key" --secret aes --name moved --version 7 --label pins
run alter moved.cms stranger
check "an older version is found behind another recipient" opens moved moved.cms
run key generate --type aes:256 --name both
for version in 1 2 3; do
    run key encrypt both --in "$work/data" --out "$work/both$version.cms"
    [ "$version" = 3 ] || run key rotate both
done
with_recipient both2.cms both1.cms >"$work/retired.cms" && with_recipient both2.cms both3.cms >"$work/disabled.cms"
run key set both --min-decrypt-version 2
check "or behind a retired one" opens both retired.cms
run key disable both:v3
check "or a disabled one" opens both disabled.cms
run key enable both:v3
run env -C "$work" PYTHONPATH="$top_srcdir/tests/gateway" python3 -B -c 'import native, sys
token = native.Library(sys.argv[1])
token.change(token.find(LABEL="both", CLASS="CKO_SECRET_KEY")[0], APPROVAL=True)' "$bin"
check "or one that needs an approval" opens both disabled.cms
run key generate --type aes:256 --name sealing
run key encrypt sealing --in "$work/data" --out "$work/sealing1.cms"
run key rotate sealing
run key encrypt sealing --in "$work/data" --out "$work/sealing2.cms"
run env -C "$work" PYTHONPATH="$top_srcdir/tests/gateway" python3 -B -c 'import native, sys
token = native.Library(sys.argv[1])
token.change(token.find(LABEL="sealing", CLASS="CKO_SECRET_KEY")[0], DECRYPT=False)' "$bin"
check "an older version decrypts although the newest lacks CKA_DECRYPT" opens sealing sealing1.cms
check_refused "which stays refused itself" 1 "CKA_DECRYPT" key decrypt sealing --in "$work/sealing2.cms"
check "the last recipient that a message may have is found" opens_behind 1023 stranger both both2.cms
check_refused "one more is refused" 1 "at most 1024 recipients" opens_behind 1024 stranger both both2.cms
check "the last candidate is tried" opens_behind 255 twin both both2.cms
check_refused "and no more" 1 "after 256 candidates" opens_behind 256 twin both both2.cms
check "the last guess is tried" opens_behind 127 twin moved:v2 elsewhere.cms
check_refused "and no further one" 1 "after 128 candidates" opens_behind 128 twin moved:v2 elsewhere.cms
check "the trail of that label has the earlier versions of its name" prints "moved:v2" officer audit list --key pins --partition apps
run openssl genpkey -algorithm RSA -out "$work/pair.pem"
run key generate --type aes:256 --name leaves --extractable
run openssl pkey -in "$work/pair.pem" -pubout -out "$work/pair.pub"
run key disable leaves
check_refused "a disabled key is not exported" 1 "key is disabled" \
    approved key export leaves --wrapped --wrapping-key "$work/pair.pub" --out "$work/no.wrapped"
check "a pair is imported with both halves" key import "$work/pair.pem" --name pair
check "and rotated" prints "version 2" key rotate pair
run key import "$work/pair.pem" --name halves --label before
run openssl genpkey -algorithm RSA -out "$work/next.pem"
run key import "$work/next.pem" --name halves --version 2 --label after
run key destroy halves:v2 --yes
check "both halves keep one label when an import is undone" not prints '"label": *"before"' key list --json

# ---- the trash and backups

run key generate --type aes:256 --name data --hmac on
run key encrypt data --in "$work/data" --out "$work/first.cms"
run key rotate data
run key encrypt data --in "$work/data" --out "$work/second.cms"
check "the name decrypts what its first version has encrypted" opens data first.cms
run nodes_catch_up alpha beta
run "$quadhsm" cluster backup "$work/backup"
run key generate --type aes:128 --label data --id 5157
run key destroy 5157 --yes
check "a name is destroyed with all its versions" key destroy data --yes
check_refused "none is left" 1 "not found" key show data:v1
check_refused "an undelete does not choose between a name and a label" 1 "^ *5157  a key with only a label" as_po undelete data
name=$(offered "a name with 2 versions")
check "it is undeleted as a whole" prints "usable: data:v1 .*only to decrypt" approved as_po undelete "$name"
check "and opens the old data" opens data first.cms
run key destroy data --yes
check_refused "nor does a purge" 1 "$name  a name" as_po purge data --yes
run approved as_po purge "$name" --yes
check "another key with its label has stayed in the trash" prints '"id": "5157"' as_po deleted --json
run approved as_po purge 5157 --yes
check "the backup lists its versions" prints " data .* active +data:v2$" \
    "$quadhsm" backup contents "$work/backup" --recovery "$recovery_secret"
check "one version is restored with its HMAC key and its name" prints "3 objects" restore data:v1
check "which lacks its newest version" grep -q "data lacks its newest version 2" "$work/printed"
check "and opens the old data" opens data:v1 first.cms
check "also by the name" opens data first.cms
check_refused "a name without its newest version says so" 1 "newest version" key encrypt data --in "$work/data" --out "$work/no.cms"
check "the name brings the rest" prints "^usable: data \(version 2 of data\)$" restore data
check "and opens the newer data" opens data second.cms
check "a version is destroyed with its HMAC key" prints "data:hmac:v2 is destroyed" key destroy data:v2 --yes
cp "$work/printed" "$work/destroyed"
check "and the one before is the newest again" grep -q "version 1 is the newest of data again" "$work/printed"
check "its key has gone last" prints "key data is destroyed" grep -A 1 "hmac:v2 is destroyed" "$work/destroyed"
check "a rotation after a restore skips numbers" prints "numbers 3 to 102 are skipped" key rotate data
check "a name brings back the versions that the trash has" prints "data:hmac:v2 is restored" approved as_po undelete data
check "the list folds them" prints " active +data:v103 and 2 more$" key list
run key encrypt data --in "$work/data" --out "$work/third.cms"
run key destroy data:v1 --yes
run restore data:v1
run key destroy data:v2 --yes
check "a version that is back already does not keep others in the trash" prints "key data:v2 is restored" approved as_po undelete data
run key destroy data:v103 --yes
check "the newest version is undeleted by its number" approved as_po undelete data:v103
run key generate --type aes:128 --label data --id 5158
check "a name wins over another key's label" opens data third.cms
check_refused "but not for a destruction" 1 "5158  a key" key destroy data --yes
check_refused "or a state" 1 "5158  a key" key state data compromised --yes
run approved zeroize 5158
check "the trail has the first version under its later label" prints " generate " officer audit list --key data:v1
check_refused "a zeroize does not leave versions behind" 1 "add --whole" zeroize data
check_refused "or an HMAC key" 1 "add --whole" zeroize data:v1
run key destroy data:v2 --yes
check "it takes live and destroyed versions, and then the name" approved approved zeroize data --whole
check "none is live" prints_no " data:" key list --versions
check "or in the trash" prints_no "^data" as_po deleted

run key generate --type rsa:2048 --name mail --label inbox
run key encrypt mail --in "$work/data" --out "$work/mail.rsa"
run key generate --type aes:256 --label mail --id 5159
for command in public show disable rotate; do
    check_refused "key $command does not guess between a name and another key's label" 1 "5159  a key" key "$command" mail
done
run key generate --type ec:P-256 --label mail:v1 --id 5160
check_refused "or between a version and a label" 1 "5160  a key" key public mail:v1
key public mail 2>&1 | sed -n 's/^ *\([0-9a-f]*\)  a version of a name$/\1/p' >"$work/offered"
check "the id that it offers names the version" opens "$(cat "$work/offered")" mail.rsa
run key destroy 5159 --yes
run key destroy 5160 --yes
run approved as_po purge 5159 --yes
run approved as_po purge 5160 --yes
run key rotate inbox
check_refused "RSA says where to look for an older version" 1 "NAME:vN" opens mail mail.rsa
run key disable inbox
check_refused "the label of a name disables all its versions" 1 "key enable mail" opens mail:v1 mail.rsa
run key enable inbox
check_refused "but it does not choose one for a destruction" 1 "name mail, or .* mail:v2" key destroy inbox --yes
check_refused "or a state" 1 "mail:v2" key state inbox compromised --yes
check_refused "or a zeroize" 1 "mail:v2" zeroize inbox
run key rotate mail
check "a zeroize says which version takes over" prints "version 2 is the newest of mail again" approved zeroize mail:v3
check_refused "with --whole a label means the name" 1 "zeroizing key mail:" zeroize inbox --whole
run key set mail --min-encrypt-version 2
check "a destruction says that no version takes over" prints "mail has no newest version" key destroy mail:v2 --yes

run key generate --type aes:256 --name twice
check "the only version leaves its name taken" prints "stays taken" key destroy twice:v1 --yes
run key destroy twice --yes
run key generate --type aes:256 --name twice
run approved as_po undelete twice
run key destroy twice.restored --yes
run approved as_po purge twice.restored --yes
check "a purge takes the records of a key under both names" prints_no "secret key.* twice" as_po deleted

run key generate --type aes:256 --label again --id 5159
run "$quadhsm" cluster backup "$work/backup-again"
run key destroy again --yes
run officer backup restore-key "$work/backup-again" again --partition apps --recovery "$recovery_secret"
check "a key from a backup leaves the trash" prints_no "^again" as_po deleted
check "and skips numbers at its first rotation" prints "numbers 2 to 101 are skipped" key rotate again
run key disable again:v1
check "enabling a name tells of a version that stays disabled" prints "key enable again:v1" key enable again
run key generate --type aes:128 --label 5159
check_refused "an id that is also a label is not offered" 1 "[0-9a-f]{32}  a version" key destroy 5159 --yes

run key generate --type ec:P-256 --name aside --id 5160
run key destroy aside --yes
run key generate --type ec:P-256 --name aside
run approved as_po undelete aside
check_refused "the old record of a key that is in use again is called so" 1 "an old record" zeroize 5160
check_refused "and its id zeroizes nothing" 1 "in use again as aside.restored" zeroize "$(offered 'an old record')"
run key destroy aside --yes
run p11 --delete-object --type pubkey --id 5160
run approved as_po undelete aside.restored
check "a half that comes back does not move its key" prints "EC pair.*aside.restored:v1" key list --versions
run key generate --type aes:256 --label hidden
run key destroy hidden --yes
run key generate --type aes:256 --name hidden
check "a shared label is reported, also in JSON" prints shared_names approved as_po undelete hidden --json

# ---- approvals and rules

run key generate --type aes:256 --name guarded --approval
run approve_uses guarded 2
run key encrypt guarded --in "$work/data" --out "$work/guarded.cms"
run cp "$work/guarded.cms" "$work/whole.cms"
run alter guarded.cms damage
run approved key rotate guarded
run approve_uses guarded:v2 1
check_refused "a damaged message of a marked version is refused" 1 "damaged" key decrypt guarded --in "$work/guarded.cms"
check "and spends no use of the newest" key encrypt guarded --in "$work/data" --out "$work/guarded.cms"
check_refused "a refusal names the version that needs the approval" 1 "key guarded:v1: officers" \
    key decrypt guarded --in "$work/whole.cms"

run key generate --type ec:P-256 --name root --approval
check_refused "one person does not rotate a marked key" 1 "approval [0-9a-f]* needs" key rotate root
check "officers allow it" approved key rotate root
check "the new version is marked" prints "officers approve" key show root
check_refused "one person does not change the settings" 1 "approval [0-9a-f]* needs" key set root --rotate-every 1d
run openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$work/own.pem"
check_refused "or slip a key in" 1 "takes no other keys" key import "$work/own.pem" --name root --version 3
check_refused "or destroy it" 1 "approval [0-9a-f]* needs" key destroy root --yes
check "and its unmarked parts stay meanwhile" prints "EC pair.*root:v1" key list --versions
check "one round of officers destroys all its versions" approved key destroy root --yes
run partition_make strict
run officer partition rules strict --fips on
partition=strict
check "a partition with the rule fips encrypts with the node's IV" library versions
partition=apps

# ---- the schedule

run key set pair --rotate-every 5s
run officer partition rules apps --rsa-min 3072
check "the leader says that a rule refuses a rotation" wait_for 60 grep -q "rotation has failed.*rsa-min" "$work"/{alpha,beta}.log
run key generate --type aes:256 --name timed --rotate-every 5s
check "it rotates another key all the same" wait_for 40 has_reached timed 2
dead=$(leader)
node_kill "$dead"
run wait_for 60 key generate --type aes:128 --label after-the-kill
version=$(newest timed)
check "the next leader goes on" wait_for 60 has_reached timed $((version + 1))
check "the trail says so" prints 'name="timed", version=2, scheduled=yes' officer audit list
finish
