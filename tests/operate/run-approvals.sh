#!/bin/bash
# Two of three officers allow what one person must not do alone, while an application signs and nodes die between the
# signatures. An approval is good for exactly one thing, once, at whichever node; uses of a key are counted for the whole
# cluster. Then the others replace an officer who is gone. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

softhsm=/usr/lib/softhsm/libsofthsm2.so

# ---- officers: anna has a file, ben a file with a passphrase, carl a token

officer_key() { # NAME [OPENSSL OPTION...]
    openssl genpkey -algorithm ed25519 "${@:2}" -out "$officers/$1.pem" 2>>"$work/openssl.log"
}

officer_add() { # NAME KEY
    officer_alone user add "$1" --role so --key "$2"
}

officer_remove() { # NAME
    officer_alone user remove "$1" --role so --yes
}

officer_token() {
    printf 'directories.tokendir = %s/tokens\nlog.level = ERROR\n' "$work" >"$work/softhsm.conf"
    mkdir -p "$work/tokens"
    export SOFTHSM2_CONF=$work/softhsm.conf
    softhsm2-util --init-token --free --label officers --pin 123456 --so-pin 123456 &&
        pkcs11-tool --module "$softhsm" --token-label officers --login --pin 123456 --keypairgen \
            --key-type EC:prime256v1 --label carl --id 01
}

sign() { # NAME ID
    case $1 in
    ben) "$quadhsm" approval sign "$2" --yes --key "$officers/ben.pem" --key-pin-file "$work/passphrase" ;;
    carl) "$quadhsm" approval sign "$2" --yes --key "$carl" --key-pin-file "$work/passphrase" ;;
    *) "$quadhsm" approval sign "$2" --yes --key "$officers/$1.pem" ;;
    esac
}

# The command has to wait for an approval, whose id is then in $id.
waits() { # COMMAND...
    id=
    ! "$@" >"$work/waits" 2>&1 || return 1
    id=$(sed -n 's/.*approval \([0-9a-f]\{8\}\) needs.*/\1/p' "$work/waits")
    [ -n "$id" ] || { cat "$work/waits" && return 1; }
}

allowed() { # COMMAND...: anna and ben sign it, then it works
    waits "$@" && sign anna "$id" && sign ben "$id" && "$@"
}

# ---- a key that needs approvals

use_root() {
    "$bin/tests/integration/qh-client" --config "$work/admin/app.yaml" --partition apps --pin-file "$pins/cu" \
        --label root --once
}

ask_uses() { # COUNT
    "$quadhsm" approval ask --partition apps --pin-file "$pins/co" --label root --uses "$1" --within 10m --json |
        sed -n 's/.*"id": "\([0-9a-f]*\)".*/\1/p'
}

# Signs until there is no use left, while each node dies once.
use_up() {
    used=0
    while use_root 2>"$work/use.log"; do
        used=$((used + 1))
        case $used in
        3) node_kill alpha ;;
        6) node_restart alpha && node_kill beta ;;
        9) node_restart beta ;;
        esac
        [ "$used" -lt 30 ] || return 1
    done
    grep -q approv "$work/use.log"
}

# ---- the scenario

production_without officers # the scenario makes them
node_config alpha east hsm
node_config beta east hsm
node_config omega north witness
run cluster_make alpha beta omega
run app_prepare
run nodes_catch_up alpha beta
app_start

mkdir "$officers"
printf 123456 >"$work/passphrase"
run officer_key anna
run officer_key ben -aes-256-cbc -pass "file:$work/passphrase"
if [ -r "$softhsm" ]; then
    run officer_token
    carl="pkcs11:token=officers;object=carl?module-path=$softhsm"
else
    skip_part "an officer's key in a token" "SoftHSM is not installed"
    run officer_key carl
    carl=$officers/carl.pem
fi
openssl pkey -in "$officers/ben.pem" -passin "file:$work/passphrase" -pubout -out "$officers/ben.pub"
check_refused "no policy without officers" 1 'nobody could fulfil it' officer_alone approval policy --needed 1
run officer_add anna "$officers/anna.pem"
run officer_add ben "$officers/ben.pub"
check_refused "no policy that ends with a lost key" 1 'nobody could replace one' officer_alone approval policy --needed 2
run officer_add carl "$carl"
check "two of three officers approve" prints '2 of 3 officers approve' officer_alone approval policy --needed 2

run officer_alone partition create old
check "one person cannot delete a partition" waits officer_alone partition delete old --yes
check "an officer signs" prints '1 of 2 signatures' sign anna "$id"
node_kill beta
check "a second one does, with a token, while a node is down" prints '2 of 2 signatures' sign carl "$id"
run node_restart beta
node_kill alpha
check "it is deleted at another node" officer_alone partition delete old --yes
run node_restart alpha
check_refused "and the approval is gone" 1 'there is no such|approval list' sign ben "$id"
run officer_alone partition create old
check "it was for one partition, once" waits officer_alone partition delete old --yes
check "the security officer takes it back" officer_alone approval cancel "$id"
app_tell "officers approve, and nodes die"

acting_officer=anna
check "the officers agree to remove the shared password" allowed officer_alone user remove --role so --yes

# ---- an approval belongs to its asker, and a token to its node

token_by() { as_officer "$1" cluster token --node gamma --out "$work/gamma.token" "${@:2}"; } # NAME [OPTION...]
check "anna asks for a token" waits token_by anna
check "for one node" prints 'a node named "gamma" can join' "$quadhsm" approval show "$id"
run sign anna "$id"
run sign ben "$id"
annas=$id
check "ben does not get it" waits token_by ben --password-file "$work/passphrase"
check "he has an approval of his own" test "$id" != "$annas"
check "anna gets it" token_by anna
node_config delta west hsm
run node_start delta
check_refused "another node cannot join with it" 1 'the token is for another node' \
    node_control join delta --token-file "$work/gamma.token"
run node_stop delta
check "the trail says who signed what" prints 'signed by ben: allows once: make a token' \
    officer_alone audit list --operation approval_sign --json

check "a key is made that needs approvals" key generate --type ec:P-256 --label root --approval
check_refused "it does not work without" 1 'approv' use_root
id=$(ask_uses 12)
check "uses are asked for" prints 'allows: 12 uses of the guarded private key' "$quadhsm" approval show "$id"
check "the id may be pasted" prints 'allows: 12 uses of the guarded private key' "$quadhsm" approval show $'\xc2\xa0'"${id^^}"$'\r\n'
run sign anna "$id"
check_refused "one signature is not enough" 1 'approv' use_root
run sign ben "$id"
for event in approval_ask approval_sign; do
    check "the key's trail has $event" soon prints "$event" officer_alone audit list --key root
done
check "the key works until the uses are taken" use_up
check "exactly 12 times, though nodes died" test "$used" = 12
app_tell "a key is used 12 times"

check "one person does not destroy the marked key" waits key destroy root --yes
check "and its public half stays with it" prints 'public' key show root
check "nor does one person set a new PIN for the partition's keys" \
    waits officer_alone role init --partition apps --role po --new-pin-file "$pins/co" --yes
check "two enroll an administrator" allowed officer_alone client enroll laptop --admin --out "$work/laptop"
check "one does not revoke it" waits officer_alone client revoke laptop --yes
check "or remove a node" waits officer_alone node remove omega --yes

# A quote, a right-to-left override and 700 letters of two bytes make a sentence of several lines.
long=$'"\xe2\x80\xae'$(printf '\xc3\xa4%.0s' {1..700})
is_whole() { # COMMAND...
    "$@" >"$work/whole" && [ "$(grep -o xa4 "$work/whole" | wc -l)" -ge 700 ] &&
        tr -d '\n' <"$work/whole" | grep -q 'by the administrator'
}
run key generate --type aes:256 --label "$long" --id 77 --approval
id=$("$quadhsm" approval ask --partition apps --pin-file "$pins/co" --label 77 --client admin --json |
    sed -n 's/.*"id": "\([0-9a-f]*\)".*/\1/p')
check "the list has the whole sentence" is_whole "$quadhsm" approval list
check "so has the text" is_whole "$quadhsm" approval show "$id"
check "and JSON" is_whole "$quadhsm" approval show "$id" --json
check "and the officer reads all of it" is_whole sign anna "$id"

run key generate --type aes:256 --label moving --extractable
openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 2>/dev/null | openssl pkey -pubout -out "$work/rsa.pub"
export_key() { key export --wrapped --label moving --wrapping-key "$work/rsa.pub" --out "$work/moved"; }
check "a key leaves when officers allow it" allowed export_key
rm -f "$work/moved"
check "and once" waits export_key
check "the key's trail has the votes on that" soon prints 'approval_sign' officer_alone audit list --key moving
check "and no votes on other keys" prints_no 'root' officer_alone audit list --key moving

check "carl is gone, and dora takes the place" officer_key dora
check "which one person cannot do" allowed officer_add dora "$officers/dora.pem"
check "carl is removed" allowed officer_remove carl
run waits officer_alone partition delete old --yes
check_refused "and signs nothing any more" 1 'not made with the key of an officer' sign carl "$id"
check "dora does" sign dora "$id"
run officer_alone audit export "$work/trail"
check "the trail names the officers" grep -qa 'anna, ben' "$work/trail"
check "the others switch approvals off" allowed officer_alone approval policy --needed 0
check "and the security officer deletes alone again" officer_alone partition delete old --yes
app_finish
finish
