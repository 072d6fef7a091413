#!/bin/bash
# `quadhsm rights`, and --allow and --folder of `user add` and `gateway connect`. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"
need openssl python3

# A login with a key saves the time of a password's hash.
po() { "$quadhsm" "$@" --user pat --user-key "$work/ann.pem"; }
co() { "$quadhsm" "$@" --user cora --user-key "$work/ann.pem"; }
auditor() { "$quadhsm" "$@" --user aud --user-key "$work/ann.pem"; }
connect() { po gateway connect "$@" --role cu --gateway gw --host kms.test; }

field() { # PYTHON-EXPRESSION COMMAND..., where j is the command's JSON
    "${@:2}" --json | python3 -c "import json, sys; j = json.load(sys.stdin); print($1)"
}

has_rights() { # USER 'USES:PATTERN...'
    local found

    found=$(field '*sorted(r["uses"] + ":" + r["pattern"] for r in j["rights"]) if j["limited"] else ["unlimited"]' po rights list "$1")
    echo "$found"
    [ "$found" = "$2" ]
}

grant_at_once() { # USER PATTERN...
    local pattern pid pids=() status=0

    for pattern in "${@:2}"; do
        po rights grant "$1" sign "$pattern" &
        pids+=($!)
    done
    for pid in "${pids[@]}"; do
        wait "$pid" || status=1
    done
    return "$status"
}

# Writes 32 rights with the longest patterns, of which officers read each byte as an escape.
longest() { # LETTER
    python3 -c 'import json, sys; print(json.dumps({"folder": sys.argv[1] * 64, "rights": [
        {"pattern": sys.argv[1] * 62 + f"{i:02}/" + "\\" * 128 + "*", "uses": "sign,verify,encrypt,decrypt,export,create,manage"}
        for i in range(32)]}))' "$1" >"$work/$1.json"
}

run cluster_single
run partition_make apps
for name in ann ben cem; do
    run openssl genpkey -algorithm ed25519 -out "$work/$name.pem"
    run openssl pkey -in "$work/$name.pem" -pubout -out "$work/$name.pub"
    run officer user add "$name" --role so --key "$work/$name.pub"
done
with_key=(--key "$work/ann.pub")
run officer user add pat --role po "${with_key[@]}"
run officer user add aud --role auditor "${with_key[@]}"
run po user add cora --role co "${with_key[@]}"
run officer client enroll gw --gateway --out "$work/gw"
run co key generate --type aes:256 --name orders
run co key rotate orders
run co key generate --type ec:P-256 --label site --id 0a0b
run co key generate --type aes:256 --label a/b --extractable

# ---- adding

check "a user is limited from the start" po user add shop --role cu "${with_key[@]}" --allow encrypt:orders --allow sign:/orders
check "two spellings of a pattern make one right" has_rights shop sign,encrypt:orders
check "user list shows the limit" prints 'shop .* limited' po user list --partition apps
check_refused "an existing user is not taken for a limited one" 1 'may be unlimited' po user add cora --role co --program --allow sign:x
check_refused "an officer has no rights" 2 'only co and cu' officer user add x --role po "${with_key[@]}" --allow sign:x
for wrong in '' orders sign: read:orders 'sign:a*b' 'sign:a b/c'; do
    check_refused "--allow '$wrong' is refused" 2 'allow' po user add x --role cu --program --allow "$wrong"
done
check_refused "so is an empty folder" 2 'folder' po user add x --role cu --program --folder ''
run po user add db1 --role co "${with_key[@]}" --folder db1 --allow verify:site
check "a folder gives all rights in it" has_rights db1 'all:db1/* verify:site'
run po user add db2 --role co "${with_key[@]}" --folder db2 --allow 'create,use:db2/*'
check "unless a right names it" has_rights db2 'use,create:db2/*'

check "AWS is connected to one key" connect aws --for xks --access-key --allow data
check "and also gets the key of its health check" has_rights aws 'encrypt,decrypt:data encrypt,decrypt:xks-health'
check "the command can be repeated" connect aws --for xks --access-key --allow data
check_refused "but not with other rights" 1 'exists with other rights' connect aws --for xks --access-key --allow other
run connect free --for transit --token
check_refused "nor for an unlimited user" 1 'exists with other rights' connect free --for transit --token --allow sign:x
check "which gets no further credential" prints '^1$' field 'len(j)' po credential list free

run po user reset shop --role cu --new-password-file "$pins/cu"
run "$quadhsm" user passwd shop --role cu --password-file "$pins/cu" --new-password-file "$pins/co"
run po user gateways shop --role cu --gateway gw
run connect shop --for transit --token
run po credential remove "$(field 'j[0]["id"]' po credential list shop)" --yes
check "other changes of a user keep its rights" has_rights shop sign,encrypt:orders

# ---- grant, revoke and set

check_refused "an unlimited user has nothing to revoke" 1 'is unlimited' po rights revoke free sign x
check_refused "the first grant asks" 2 '\-\-yes' po rights grant free use 'orders*'
run po rights grant free use 'orders*' --yes
run po rights grant free decrypt orders
check "revoke names a wider right" prints "WARNING: the right on 'orders\*' still allows decrypt" po rights revoke free decrypt orders
check_refused "and fails if it can take nothing" 1 'still allows decrypt' po rights revoke free decrypt orders
run po rights grant free decrypt orders-eu
check "a part of use takes the other operations along" prints 'are also revoked' po rights revoke free decrypt 'orders*'
check "and narrower rights lose it" has_rights free 'sign,verify,encrypt:orders*'
check "the last right leaves a limited user" prints 'limited, with no rights' po rights revoke free all '*'
check "revoking can be repeated" prints 'nothing was revoked' po rights revoke free all '*'
check "simultaneous grants succeed" grant_at_once free a b c d
check "and none is lost" has_rights free 'sign:a sign:b sign:c sign:d'

po rights list free --json | sed 's/"a"/"e"/' >"$work/listed.json"
check "set takes an edited list" prints "sign on 'e'" po rights set free --from "$work/listed.json"
check "also twice" po rights set free --from "$work/listed.json"
run po rights revoke free sign b
check_refused "but does not undo a later change" 1 'have changed since' po rights set free --from "$work/listed.json"
for wrong in '' '{}' '[]' '{"rights": {}}' '{"rights": [], "deny": []}' '{"rights": [], "limited": false}' '{"rights": [], "folder": 1}'; do
    echo "$wrong" >"$work/wrong.json"
    check_refused "the file '$wrong' is refused" 1 'reading .*wrong.json' po rights set free --from "$work/wrong.json"
done
run po user add aws --role co --program
check_refused "a name in both roles needs --role" 2 'give --role' po rights grant aws sign x
check "which chooses the user" prints 'aws \(co\): unlimited' po rights list aws --role co
check_refused "an unknown user is refused" 1 'no such user' po rights grant nobody sign x
run officer cluster freeze
check_refused "a freeze stops a revocation" 1 'frozen' po rights revoke free sign c
run officer cluster freeze --off

# ---- who and explain

for name in db1 db2; do
    run co key generate --type aes:256 --label master --folder "$name"
done
check "who finds all versions of a name" prints '^2 cora shop$' \
    field 'j["key_count"], *[u["name"] for u in j["users"] if u["name"] not in (None, "aws")]' po rights who orders
check "an auditor finds a key by its CKA_ID" prints "^db1 \(co\): verify" auditor rights who 0a0b
check "and by its object's id" prints "on 'site'" auditor rights who "$(field 'j["keys"][0]["object"]' po rights who site)"
check "a label may have a slash" prints "on '/a/b'" po rights who a/b
check_refused "a label in two folders is refused" 1 "'db1/master' or 'db2/master'" po rights who master
check "a folder chooses one" prints_no db1 po rights who db2/master
check_refused "an unknown key is refused" 1 'no key has' po rights who orders:v3
check_refused "the security officer learns no names of keys" 1 'does not see the keys' officer rights who orders

check "explain allows a granted use" prints "^allowed: encrypt on 'orders', version 2, by CKM_AES_GCM" auditor rights explain shop encrypt orders
check_refused "names the narrowest missing right" 1 'right: .* lacks the right decrypt' po rights explain shop decrypt orders
check_refused "knows a caller's IV" 1 'lacks the right use' po rights explain shop encrypt orders --caller-iv
check_refused "an old version" 1 'state: ' po rights explain shop encrypt orders:v1
check_refused "the role" 1 'role: ' po rights explain shop manage orders
check_refused "and the key's type" 1 'key: ' po rights explain cora decrypt site
check "it takes the public half for verifying" po rights explain shop verify site
check "looks into the user's folder first" prints "on 'db2/master'" po rights explain db2 decrypt master
check "and judges a key that does not exist yet" prints "^allowed: create on 'db2/new'" po rights explain db2 create new
check_refused "whose import needs more" 1 'lacks the right export' po rights explain db2 import new
check_refused "it lists its uses" 1 'give one of sign, ' po rights explain shop all orders
check "an unlimited user exports under any key" po rights explain cora export a/b
run po rights grant shop export /a/b
check_refused "a limited one needs a trusted key" 1 'purpose: .*key trust' po rights explain shop export a/b
run openssl genpkey -algorithm rsa -out "$work/escrow.pem"
run openssl pkey -in "$work/escrow.pem" -pubout -out "$work/escrow.pub"
run po key trust "$work/escrow.pub"
check "which explain finds" po rights explain shop export a/b
run officer partition rules apps --fips on
check_refused "it names a rule" 1 'rule: ' po rights explain cora encrypt orders --caller-iv

# ---- the longest rights

longest a
longest b
check "a user takes the most rights" po rights set free --from "$work/a.json"
check_refused "and no more" 1 'at most 32 rights' po rights grant free sign x
run officer approval policy --needed 2
check_refused "other rights need an approval" 1 'approval' po rights set free --from "$work/b.json"
id=$(field 'j[0]["id"]' "$quadhsm" approval list)
check "whose text has each byte of the old and the new ones" prints "^$((2 * 32 * 128))\$" \
    field 'j["text"].count("\\x5c")' "$quadhsm" approval show "$id"
for name in ann ben; do
    run "$quadhsm" approval sign "$id" --yes --key "$work/$name.pem"
done
check "the approval allows the change" po rights set free --from "$work/b.json"
check "its event also has all of them" prints 'b{62}31/.*before=.*a{62}31/' auditor audit list --operation rights_set --json
run auditor audit export "$work/trail"
check "and the trail verifies" "$quadhsm" audit verify "$work/trail" --public-key "$(auditor audit key)"
finish
