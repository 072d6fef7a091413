#!/bin/bash
# Rights and fixed keys wait for the last node of the release ccef57a9. Then they hold for its data, and bind its command, module and
# gateway. released.py has the claims about these clients. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/rights/lib.sh
. "$(dirname "$0")/lib.sh"

released_find ccef57a9 || skip "$released"

old() { quadhsm=$released/quadhsm "$@"; } # FUNCTION...
healthy() { prints '"health": *"healthy"' "$quadhsm" cluster status --json; }

move() { # NODE BUILD
    node_daemon[$1]=$2/quadhsmd
    node_command[$1]=$2/quadhsm
    node_stop "$1" && node_restart "$1" && soon healthy
}

# An old node ignores the fields that it does not know, and so could make an unlimited user or an ordinary key.
all_waits() { # WHEN
    local why='[uU]pgrade|older|format|all nodes must run the new version'

    check_refused "$1, a grant is refused" 1 "$why" po rights grant clerk encrypt orders --yes
    check_refused "and a limited user" 1 "$why" user_add early --allow encrypt:orders
    check_refused "and a limited program" 1 "$why" \
        po gateway connect early --for transit --role co --gateway gateway --host "$host" --token --folder early
    check_refused "and the rule" 1 "$why" officer partition rules apps --fixed-keys on
    check_refused "and a fixed key" 1 "$why" key generate --type aes:256 --label early --purpose encrypt
    check_refused "and a fixed version" 1 "$why" key rotate orders --purpose encrypt
    check_refused "and a folder" 1 "$why" key set plain --folder early
    check "no user was added" prints_no early po user list
    check "and no key" prints_no 'early|orders:v2' key list
}

node_daemon=([alpha]=$released/quadhsmd [beta]=$released/quadhsmd)
run old cluster_pair
run old rights_prepare
run old doors_prepare
run old key generate --type aes:256 --name orders --extractable
run old key generate --type aes:256 --name bills
run old key generate --type aes:256 --label plain
run nodes_catch_up alpha beta
rights_count released.py before "$released"
all_waits "with old nodes"

run move beta "$bin"
all_waits "with one new node"
rights_count released.py during "$bin"
check "the new node can go back" move beta "$released"
run move beta "$bin"
run move alpha "$bin"
check "with the last node, the format rises" soon prints "format $(format_current), which all nodes read" "$quadhsm" cluster status
run nodes_catch_up alpha beta

check "the rule is set" officer partition rules apps --fixed-keys on
check "the release's command changes another rule" old officer partition rules apps --rsa-min 3072
check "also as po" "$released/quadhsm" partition rules apps --role po --pin-file "$pins/po" --ec-min 256
check "and leaves this one" prints '"fixed_keys": *true' officer partition rules apps --json
check "a user of the release is limited" po rights grant clerk encrypt orders --yes
check "and so is a program" po rights grant shop encrypt orders --yes
check "the release's command sets the program's gateways" old po user gateways shop --role co --gateway gateway
check "and gives it a credential" old gateway_credential add shop --role co --token
check "and the user a password" old po user reset clerk --role co --new-password-file "$pins/co"
run nodes_catch_up alpha beta
rights_count released.py after "$released"
finish
