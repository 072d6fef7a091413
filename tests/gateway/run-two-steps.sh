#!/bin/bash
# Rotations in two steps through the command, the module, Transit and KMIP, on keys that 3531b0ce has made and rotated. Under a
# hold, neither a pending version nor the rule unique-labels is written. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/gateway/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/gateway/kmip.sh
. "$(dirname "$0")/kmip.sh"
need openssl curl pkcs11-tool
released_find 3531b0ce || skip "$released"
cd "$work" || exit 1

po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }
id_of() { key show "$1" --json | sed -n 's/.*"id": "\(.*\)".*/\1/p' | head -n 1; } # KEY

# pkcs11-tool searches by both the id and the label here.
reads() { # KEY LABEL pubkey|cert
    pkcs11-tool --module "$released/.libs/libquadhsm-pkcs11.so" --token-label apps --read-object --type "$3" --id "$(id_of "$1")" \
        --label "$2" --output-file read.der
}
certifies() { # KEY [OPTION...]
    rm -f "$1.crt"
    key request "$@" --subject /CN=site --self-signed --out "$1.crt" && key import "$1.crt" --label "$@"
}
fits() { # LABEL
    key list --versions --json | python3 -c 'import json, sys
rows = [row for row in json.load(sys.stdin) if row["label"] == sys.argv[1]]
sys.exit(len({row["id"] for row in rows}) != 1 or not any("certificate" in row["type"] for row in rows))' "$1"
}
locate() {
    PYTHONPATH=$top_srcdir/tests/gateway python3 -c 'import kmip_wire; print(kmip_wire.Client("lister-kmip.conf").ask("Locate"))'
}
by_release() { # COMMAND...
    local quadhsm=$released/quadhsm

    "$@"
}

node_daemon[alpha]=$released/quadhsmd
run by_release cluster_single
echo 'timeout_ms: 60000' >>"$QUADHSM_CONFIG"
run by_release partition_make apps
run by_release key generate --type ec:P-256 --label site
run by_release key rotate site
run by_release certifies site
run by_release key generate --type ec:P-256 --label plain
check_refused "an older node makes no pending version" 1 'upgrade all nodes' key rotate plain --prepare
check_refused "and takes no rule unique-labels" 1 'upgrade all nodes' officer partition rules apps --unique-labels on
check "the key has got no name" prints_no plain key versions

run node_stop alpha
node_daemon[alpha]=$bin/quadhsmd
run install -m 600 /dev/null alpha/hold-format
run node_restart alpha
run soon prints '^format 15, held; .* is ready' "$quadhsm" cluster status
check_refused "a hold allows no pending version" 1 'format --finalize' key rotate site --prepare
check_refused "and no rule" 1 'format --finalize' officer partition rules apps --unique-labels on
check "a version that the release has rotated is found by its id and former label" reads site:v1 site pubkey
check_refused "but not by another label" 1 'not found' reads site:v1 plain pubkey
run officer cluster format --finalize --yes
run soon prints "^format $(format_current), held; all nodes read it" "$quadhsm" cluster status

# ---- a pending version

run officer partition rules apps --unique-labels on
run gateway_make
run gateway_user shop co
check_refused "the two steps are two commands" 2 'give one' key rotate site --prepare --promote
check_refused "nothing is pending at first" 1 'no version is pending' key rotate site --promote
check "a version is prepared" prints '"pending_version": 3' key rotate site --prepare --json
check "the list of versions shows it" prints '^ *3 +site:v3 .*pending' key versions site
check "the released command does not take it for the newest" prints_no site:v3 by_release key versions site
check "it gets its certificate" certifies site:v3
check "the name still means version 2" prints 'site, version 2$' key show site
check_refused "no rotation overtakes it" 1 'key rotate site --promote.*key state site:v3 deactivated' key rotate site
check "nor does one of Transit" gateway_answers 400 pending shop POST transit/keys/site/rotate
check "Transit has version 2 as the latest" gateway_answers 200 '"latest_version": *2' shop GET transit/keys/site
check "and lists no other" not grep '"3"' printed
check "it signs with version 2" gateway_answers 200 vault:v2: shop POST transit/sign/site '{"input":"eA=="}'
check "and not with version 3" gateway_answers 400 pending shop POST transit/sign/site '{"input":"eA==","key_version":3}'

run po user add signer --role co --allow sign:site --new-password-file "$pins/co"
check "explain lets it sign" po rights explain signer sign site:v3
check_refused "a promotion needs the right create" 1 'lacks the right create' key rotate site --promote --user signer
check_refused "and a version that is pending" 1 'no pending version 1' key rotate site:v1 --promote
check "the version is promoted" prints 'site has version 3 now' key rotate site --promote
check "Transit signs with it" gateway_answers 200 vault:v3: shop POST transit/sign/site '{"input":"eA=="}'
check "its certificate has the label" reads site site cert
check "the old one has that of its key" reads site:v2 site:v2 cert
check "the trail has the first step" prints 'key_prepare.*version=3' officer audit list --key site
check "and the second" prints 'key_promote.*version=3' officer audit list --key site

# ---- a limited user, and a schedule

run officer backup secret --out recovery.txt
run officer backup keep 7d
run po user add rotator --role co --allow create:data --new-password-file "$pins/co"
run key generate --type aes:256 --name data
check "the right create prepares" key rotate data --prepare --user rotator
check_refused "a pending version encrypts nothing" 1 pending key encrypt data:v2 --in site.crt --out sealed
check "and promotes" key rotate data:v2 --promote --user rotator
run key rotate data --prepare
run key set data --rotate-every 5s
check "a schedule waits for a pending version" process_soon alpha grep -q 'scheduled rotation has failed: a version is pending' alpha.log
check_refused "explain knows that no rotation is made" 1 'version 3 is pending' po rights explain rotator create data
run key set data --rotate-every off
check "which can be given up" key destroy data:v3 --yes
check "its number stays used" prints 'data has version 4 now' key rotate data
run po key undelete data:v3
check "an overtaken version is not pending in the list of versions" prints_no pending key versions data
check "nor in its description" prints_no pending key show data:v3 --json

# ---- certificates follow their keys, whatever rights others have

run po user add owner --role co --allow all:web --new-password-file "$pins/co"
run po user add server --role co --allow sign:web --new-password-file "$pins/co"
run key generate --type ec:P-256 --name web --derive --user owner
run certifies web --user owner
run key rotate web --prepare --user owner
check "a right on a name covers the certificate of a version" certifies web:v2 --user owner
run key set web --no-derive
check_refused "a promotion gives back no use" 1 'other uses' key rotate web --promote
run key set web:v2 --no-derive
run key rotate web --promote --user owner
check "the label has the new key and its certificate" fits web
run key destroy web:v2 --yes --user owner
check "then the old ones, when the promotion is undone" fits web
run po key undelete web:v2
check "and the new ones, when the version comes back" fits web
run key rotate web --user owner
check "a rotation in one step leaves the label to the old certificate" reads web:v2 web cert
check "until the new one is imported" certifies web --user owner
check "which then has it alone" fits web
run key rotate web --prepare
check "a promotion without a certificate warns" prints 'still has the certificate of the old version' key rotate web --promote
run key generate --type ec:P-256 --name inner --label outer
run po rights grant rotator create inner
run certifies outer
run key rotate inner --prepare
run certifies inner:v2
run key tag inner --set owner=shop
check_refused "a promotion loses no tag" 1 'other uses, tags' key rotate inner --promote
run key tag inner --remove owner
check "a right on the name is enough to promote it under another label" key rotate inner --promote --user rotator
check "which its certificate also gets" fits outer
run key rotate inner --prepare
run certifies inner:v3
run po user add other --role co --allow sign:outer --new-password-file "$pins/co"
check_refused "a limited user puts no certificate where another user looks" 1 'a label that other rights match' \
    key rotate inner --promote --user rotator

run key generate --type ec:P-256 --name shop
run certifies shop
run "$quadhsm" backup create first
run key rotate shop --prepare
run certifies shop:v2
run key rotate shop --promote
for _ in key certificate; do
    run key destroy shop:v1 --yes
done
run po key purge shop:v1 --yes
check "an older version is restored" officer backup restore-key first shop:v1 --partition apps --recovery recovery.txt
check "its certificate leaves the label alone" fits shop
check "and has that of its key" fits shop:v1
check "destroying a name names the certificates of older versions" prints 'certificate shop:v1 stays' key destroy shop --yes

for version in 2 1; do
    run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=moved -keyout moved.key -out moved.crt
    cat moved.key moved.crt >moved.pem
    run key import moved.pem --name moved --version $version
done
check "an older version that is imported later leaves the label alone" fits moved
check "and has its own certificate" fits moved:v1
run key destroy moved --yes
run key generate moved
run po trash restore moved
run key import moved.crt --label moved.restored:v1
check "an import gives a certificate the label under which its key has come back" fits moved.restored:v1

# ---- a backup between the two steps

run kmip_gateway kmip 5696
run kmip_user lister co kmip
run key generate --type aes:256 --name orders
locate >located || give_up "Locate has failed"
run key rotate orders --prepare
check "KMIP lists no pending version" test "$(locate)" = "$(cat located)"
run "$quadhsm" backup create backup
run key rotate orders --promote
run key encrypt orders --in site.crt --out order.cms
run key destroy orders --yes
run po key purge orders --yes
check "a restore warns of a pending version" prints 'orders:v2 .*may have been promoted' \
    officer backup restore-key backup orders --partition apps --recovery recovery.txt
check "which opens what it has encrypted meanwhile" prints 'BEGIN CERTIFICATE' key decrypt orders --in order.cms
finish
