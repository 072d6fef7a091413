#!/bin/bash
# What a partition allows: its rules are shown and set by the officers, hold for every application at every node,
# and only the security officer can loosen them. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

rules() { # [OPTION...]: as the security officer
    officer partition rules apps "$@"
}

rules_po() { # [OPTION...]: as the partition's officer, from the client of an application
    QUADHSM_CONFIG=$work/www/client.yaml "$quadhsm" partition rules apps --role po --pin-file "$pins/po" "$@"
}

shows() { # RULE VALUE: in the table for people
    rules | grep -Eq "^$1 +$2\$"
}

# An application with the PKCS#11 module, logged in as the crypto officer.
token() { # [OPTION...]
    QUADHSM_CONFIG=$work/www/client.yaml timeout 60 pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" \
        --login --pin "$(cat "$pins/co")" "$@"
}

# pkcs11-tool finds keys by their ids only.
declare -A key_id=([short]=01 [exotic]=02 [good]=03 [another]=04)

generate() { # TYPE NAME
    token --keypairgen --key-type "$1" --label "$2" --id "${key_id[$2]}"
}

sign() { # MECHANISM NAME
    token --sign --mechanism "$1" --id "${key_id[$2]}" --input-file "$work/data" --output-file "$work/signature"
}

has_made() { app_ask && [ "$app_made" -ge "$1" ]; } # COUNT

# Two nodes allow 20 in each second, so 130 signatures touch at least four. A busy machine only makes it take longer.
is_limited() {
    local began=${EPOCHREALTIME/./} took_ms

    app_ask && soon has_made $((app_made + 130)) || return 1
    took_ms=$(((${EPOCHREALTIME/./} - began) / 1000))
    echo "130 signatures took $took_ms ms"
    [ "$took_ms" -ge 2000 ]
}

need pkcs11-tool
run cluster_pair
run app_prepare
run client_make www apps
head -c 3000 /dev/urandom >"$work/data"

check "a new partition has no rule about keys" shows fips off
check "a short RSA key is made" generate rsa:2048 short
check "an exotic curve is used" generate EC:secp256k1 exotic
check "SHA-1 is signed" sign ECDSA-SHA1 exotic

check "the security officer sets rules" rules --fips on --rsa-min 3072
check "one rule changes, the others stay" rules --ec-min 256
check "they are shown" shows rsa-min "3072 bits"
check "the list of partitions counts them, with the required audit" prints "apps .* 4 +wrapped" "$quadhsm" partition list
check "po sees them with a client of its own" rules_po
check "po makes a rule stricter" rules_po --rsa-min 4096
check_refused "po cannot loosen one" 1 "only the security officer" rules_po --rsa-min 3072

check_refused "a short RSA key is refused" 1 CKR_ATTRIBUTE_VALUE_INVALID generate rsa:2048 another
# CKR_CURVE_NOT_SUPPORTED
check_refused "a curve that is not approved, too" 1 "0x140" generate EC:secp256k1 another
check "an approved one is not" generate EC:prime256v1 good
check_refused "the short key signs no more" 1 CKR_KEY_SIZE_RANGE sign SHA256-RSA-PKCS short
check_refused "SHA-1 is not signed" 1 CKR_MECHANISM_INVALID sign ECDSA-SHA1 good
check "SHA-256 is" sign ECDSA-SHA256 good
check_refused "the command says which rule it is" 1 '"rsa-min".*security officer' key generate --type rsa:2048 --label x

check "only some mechanisms are allowed" rules --fips off --rsa-min none --mechanisms ECDSA_SHA256,0x1040
check_refused "others are refused" 1 CKR_MECHANISM_INVALID sign SHA256-RSA-PKCS short
check_refused "another hash as well" 1 CKR_MECHANISM_INVALID sign ECDSA-SHA384 good
check "the allowed one works" sign ECDSA-SHA256 good
run nodes_catch_up alpha beta
node_kill alpha
check "and at the other node" sign ECDSA-SHA256 good
check_refused "which refuses the same" 1 CKR_MECHANISM_INVALID sign SHA256-RSA-PKCS short
run node_restart alpha

check "the module lists only what is allowed" prints "ECDSA-SHA256" token --list-mechanisms
check "and nothing else" prints_no "ECDSA-SHA384|RSA-PKCS" token --list-mechanisms
check "any mechanism is allowed again" rules --mechanisms any
check "the short key signs" sign SHA256-RSA-PKCS short
check "a limit for objects" rules --objects 1
check_refused "a full partition takes no key" 1 '"objects"' key generate --type ec:P-256 --label more
check "it is lifted" rules --objects none

po_init() { officer role init --partition apps --role po --new-pin-file "$pins/po" "$@"; }

check "po keeps the security officer out" rules_po --so-reset deny
check_refused "who then sets no PIN" 1 'so-reset.*--recovery FILE' po_init
check_refused "lifts no rule" 1 'alone cannot lift' rules --so-reset allow
check_refused "and makes no other recovery secret" 1 'the present secret' officer backup key --replace --out "$work/other"
check_refused "the recovery secret needs an approval" 1 approval \
    officer_alone role init --partition apps --role po --new-pin-file "$pins/po" --recovery "$recovery_secret"
check "with both the PIN is reset" po_init --recovery "$recovery_secret"
check "the trail says how" soon prints 'role_init .*recovery_secret=yes' officer audit list
check "the rule stays" soon shows so-reset deny
check "the secret also lifts it" rules --so-reset allow --recovery "$recovery_secret"

app_start
check "an application is limited to some operations in a second" rules --operations 20
run nodes_catch_up alpha beta
check "it makes no more than these" is_limited
app_kill
check "and as many as it can afterwards" rules --operations none
check "the auditor sees who changed the rules" prints "partition_rules" officer audit list
finish
