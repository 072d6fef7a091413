#!/bin/bash
# The commands on fixed keys, under the rule fixed-keys, and for users who have just the fitting right. A refusal must name the
# right. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need openssl
cd "$work" || exit 1

po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }
user_add() { po user add "$@" --role co --new-password-file "$pins/co"; }
as() { key "${@:2}" --user "$1"; } # USER ACTION [ARGUMENT...]
doctor() { "$quadhsm" doctor || true; }
exports() { rm -f exported && key export "$@" --wrapped --wrapping-key escrow.pub --out exported; }
migrates() { # SOURCE TARGET [OPTION...]
    "$quadhsm" migrate pkcs11 --module "$bin/.libs/libquadhsm-pkcs11.so" --token "$1" --source-pin-file "$pins/co" \
        --partition "$2" --pin-file "$pins/co" "${@:3}"
}

# The user "verify" is refused, and the user with the name of the right is not.
takes() { # RIGHT ACTION [ARGUMENT...]
    check_refused "key $2 $3 names the right $1" 1 "lacks the right $1" as verify "${@:2}"
    check "and needs no other" as "${1/,/-}" "${@:2}"
}

run openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=escrow -keyout escrow.key -out escrow.crt
run openssl pkey -in escrow.key -pubout -out escrow.pub
head -c 3000000 /dev/zero >large
openssl rand -hex 32 >secret
secret=(secret --secret aes --format hex)

# ---- an older node

released_find ccef57a9 && node_daemon[alpha]=$released/quadhsmd
run cluster_single
echo 'timeout_ms: 60000' >>"$QUADHSM_CONFIG"
run partition_make apps
run key generate --type aes:256 --label old --extractable
if [ -n "${node_daemon[alpha]:-}" ]; then
    for words in 'rotate old --purpose encrypt' 'generate --type aes:256 --label new --purpose encrypt' 'set old --folder db1'; do
        # shellcheck disable=SC2086 # words are wanted
        check_refused "key $words waits for the upgrade" 1 'upgrade all nodes' key $words
    done
    check_refused "so does the rule" 1 'upgrade all nodes' officer partition rules apps --fixed-keys on
    check "nothing was changed" prints_no 'new|old:v' key list
    node_daemon[alpha]=$bin/quadhsmd
    run node_stop alpha
    run node_restart alpha
    run soon prints "format $(format_current), which all nodes read" "$quadhsm" cluster status
else
    skip_part "an older node" "$released"
fi

# ---- purposes

check "a list without purposes has no column for them" prints_no purpose key list
check_refused "an unknown purpose is a misuse" 2 'sign, encrypt or general' key rotate old --purpose none
check_refused "so is a transport key that only encrypts" 2 'no use' key import "${secret[@]}" --label x --transport --purpose encrypt
check_refused "an EC key cannot encrypt" 1 'purpose encrypt' key generate --type ec:P-256 --label x --purpose encrypt
check_refused "an AES key cannot only sign" 1 'purpose sign' key generate --type aes:256 --label x --purpose sign
run key import escrow.key --label k-rsa --purpose sign --id 01
check "both halves of an import lose their other uses" prints 'k-rsa +RSA pair +2048 +sign,verify +sign$' key list
check "a second import cannot change the purpose" prints 'lacks the purpose general' \
    key import escrow.key --label k-rsa --purpose general --id 01
run key generate --type aes:256 --label k-data --extractable
run key rotate k-data --purpose encrypt
run key rotate k-data
check "a rotation gives a purpose, and later ones keep it" prints '^ *purpose +encrypt$' key show k-data:v3
check "the older version has none" prints_no purpose key show k-data:v1
check_refused "no rotation widens it" 1 'has the purpose encrypt' key rotate k-data --purpose general

# ---- the rule, and trusted keys

check "the doctor advises the rule" prints 'partition rules apps --fixed-keys on' doctor
check "an ordinary key leaves under any key" exports old
run officer partition rules apps --fixed-keys on
check "the doctor is content" prints_no 'fixed-keys|shared PIN' doctor
check "the list shows what the rule fixes" prints 'old .* general by rule' key list
check "so does the key" prints '"purpose_by_rule": true' key show old --json
run officer user add eve --role auditor --new-password-file "$so_password"
check "and an auditor's list" prints 'general by rule' officer key list --partition apps --user eve
check_refused "it now needs a trusted key" 1 'key trust FILE' exports old
check_refused "a private key's file is not trusted" 1 'RSA public key' po key trust escrow.key
sha256=$(openssl pkey -pubin -in escrow.pub -outform DER | sha256sum | cut -c 1-64)
check "po trusts a public key" prints "is now trusted.* $sha256" po key trust escrow.pub --label escrow
check "only once" prints 'escrow was already trusted' po key trust escrow.pub
check "it is listed" prints "^escrow .* $sha256" po key trusted
check "the file now stands for the stored key" exports old
run po key distrust escrow.pub
check_refused "until the trust is withdrawn" 1 'key trust FILE' exports old
check_refused "a key that is not trusted is an error" 1 'is not trusted' po key distrust escrow
run po key trust escrow.pub --label escrow
check "a key that is trusted again is still one object" po key distrust escrow
run po key trust escrow.pub --label escrow

# ---- one right for each command

for uses in sign verify encrypt decrypt export create manage export,create; do
    run user_add "${uses/,/-}" --allow "$uses:k-*"
done
check "the doctor names a shared PIN beside them" prints 'user remove --role cu --partition apps' doctor
run po user remove --role cu --yes
check "until it is removed" prints_no 'shared PIN of cu' doctor
takes create generate --type hmac:256 --label k-mac --purpose sign
takes create generate --type ed25519 --name k-ed --hmac on
takes create rotate k-data
for name in k-rsa k-mac k-ed; do
    takes sign sign $name --in large --out $name.sig
    check "the right verify verifies" as verify verify $name --in large --signature $name.sig
done
takes sign request k-rsa --subject /CN=x --self-signed
takes encrypt encrypt k-data --in large --out large.cms
takes decrypt decrypt k-data --in large.cms --out large.back
check "the large file is back" cmp large large.back
run openssl cms -encrypt -binary -aes-256-gcm -secretkey "$(cat secret)" -secretkeyid 99 -outform DER -in secret -out other.cms
check_refused "a search among versions does not hide the right" 1 'lacks the right decrypt' as encrypt decrypt k-data --in other.cms
takes export,create import "${secret[@]}" --label k-import --purpose encrypt
takes create wrapping-key --label k-wrap --bits 2048 --out wrap.pub
run po key trust wrap.pub
takes export export k-data --wrapped --wrapping-key wrap.pub --out data.wrapped
wrapped=(import --wrapped data.wrapped --wrapping-key k-wrap --type aes:256 --label k-back --purpose encrypt)
check_refused "unwrapping is a use of the wrapping key" 1 "lacks the right use on 'k-wrap'" as export-create "${wrapped[@]}"
run po rights grant export-create use k-wrap
run as export-create "${wrapped[@]}"
check "the exported key comes back with a purpose" prints '^ *purpose +encrypt$' key show k-back
for words in 'disable k-data' 'enable k-data' 'tag k-data --set a=b' 'set k-data --min-decrypt-version 2' 'name k-import' \
    'restrict k-data --yes' 'state k-ed deactivated --yes' 'destroy k-ed --yes'; do
    # shellcheck disable=SC2086 # words are wanted
    takes manage $words
done

# ---- folders, and keys without any right

run user_add db1 --folder db1
for words in 'show k-data' 'show k-data:v2' 'show 01' 'versions k-data' 'public k-rsa' 'sign k-rsa --in secret' 'rotate k-mac' \
    'set k-data --hmac on' 'destroy k-rsa --yes'; do
    # shellcheck disable=SC2086 # words are wanted
    check_refused "key $words does not deny the key" 1 'db1 has no right' as db1 $words
done
run user_add stranger --allow 'all:other-*'
check_refused "key wrapping-key does not deny the key" 1 'stranger has no right' as stranger wrapping-key --label k-wrap --out none
check "a foreign key does not keep its label from a folder" prints 'k-mac .* db1' as db1 generate --type aes:256 --label k-mac
check_refused "a user makes no key for another folder" 1 'folder of its user' \
    as db1 generate --type aes:256 --label mine --folder db2
run key generate --type ec:P-256 --name given --folder db1
check "a key is made for a folder" as db1 sign given --in secret --out given.sig
run key import escrow.crt --label alias --id 01
check_refused "a limited user moves nothing" 1 'limited user cannot' as manage set k-rsa --folder db1
check "moving a pair points to its certificate" prints 'certificate "alias" has the same id' key set k-rsa --folder db1
check "which the id moves too" prints 'is now in the folder' key set 01 --folder db1
check "the folder's user has the key" prints '^ *folder +db1$' as db1 show k-rsa
check_refused "a folder never changes" 1 'another folder' key set db1/k-rsa --folder db2
check_refused "a name gets none afterwards" 1 'grant a right on its name' key set k-data --folder db1
check_refused "a folder has no slash" 2 'name of a folder' key set old --folder a/b

# ---- other commands

check "the benchmark needs no right" "$quadhsm" bench --operation aes-gcm --seconds 1 --threads 1 --partition apps --user verify \
    --pin-file "$pins/co"
{ cat "$QUADHSM_CONFIG" && echo 'user: verify'; } >admin/limited.yaml
check "nor does the check of a client" "$quadhsm" client check --config admin/limited.yaml
run partition_make source
partition=source run key generate --type aes:256 --label k-moved --extractable
check_refused "a migration names the rights" 1 'lacks the right export,create' migrates source apps --user verify
check "and needs no others" migrates source apps --user export-create
check "also when it is repeated" migrates source apps --user export-create
partition=source run key generate --type aes:256 --label k-fixed --extractable --purpose general
check_refused "a fixed key stays at its source" 6 'only a trusted key' migrates source apps
finish
