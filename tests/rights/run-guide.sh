#!/bin/bash
# Runs the text of doc/guides/rights.md, and compares the output that it shows. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check and guide call the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$top_srcdir/tests/lib/guide.sh"

partition=payments
password=(--new-password-file "$pins/cu")

po() { "$quadhsm" "$@" --pin-file "$pins/po"; }
co() { "$quadhsm" "$@" --pin-file "$pins/co"; }
named() { "$quadhsm" "$@" --pin-file "$pins/cu"; }

# Succeeds if the command is refused, and keeps its output.
refused() { # COMMAND...
    "$@" >>"$work/shown" 2>&1
    [ $? -eq 1 ]
}
po_refused() { refused po "$@"; }
named_refused() { refused named "$@"; }
po_shown() { po "$@" >>"$work/shown"; }

outputs_are_true() {
    local line

    cat "$work/shown"
    while IFS= read -r line; do
        grep -qF -- "$line" "$work/shown" || { echo "not printed: $line" && return 1; }
    done < <(awk '/^```/ { shows = /text/; next } shows' "$top_srcdir/doc/guides/rights.md")
}

run cluster_single
run partition_make payments
run officer client enroll gw1 --gateway --out "$work/gw1"
run po user add billing --role cu "${password[@]}"
run key generate --type aes:256 --label old-master
echo 'one order' >"$work/order.txt"
guide_open doc/guides/rights.md

run guide officer 'export QUADHSM_PARTITION'
check "the rule is set" guide officer 'partition rules'
check "a key gets a purpose" guide co '--name orders'

check "the shop is added" guide po 'user add shop' "${password[@]}"
check "it encrypts" guide named 'key encrypt'
check "it cannot decrypt" guide named_refused 'stolen.txt'
check "and gets no file" test ! -e "$work/stolen.txt"
check "a program behind the gateway is added" guide po 'gateway connect'
check "billing is limited" guide po 'rights grant' --yes
check "it decrypts" guide named 'copy.txt'
check "and gets the order" cmp "$work/order.txt" "$work/copy.txt"

check "one database gets a folder" guide po 'user add db1' "${password[@]}"
check "so does the other" guide po 'user add db2' "${password[@]}"
check "the first makes a key" guide named '--label master'
check "so does the second" guide named '--label tables'
check "the first sees its key" prints master guide named 'key list'
check "and no other" prints_no 'tables|orders|old-master' guide named 'key list'
check "an older key gets the folder" guide co 'key set'
check "which shows it to the database" prints old-master guide named 'key list'

check "who names the users" guide po_shown 'rights who'
check "an unlimited co is added" guide po 'user add keeper' "${password[@]}"
check "the shared PIN of co goes" guide po 'user remove --role co' --yes
check "so does that of cu" guide po 'user remove --role cu' --yes
check "who no longer names them" prints_no 'shared PIN' guide po 'rights who'
check "explain allows what billing has done" guide po 'explain billing'
check "and refuses the shop a mode that would decrypt" guide po_refused 'explain shop'

check "a use is revoked" guide po 'rights revoke'
check "the list shows the rest" prints "^  decrypt on 'orders'" guide po 'rights list'
guide_text '"rights"' >"$work/billing.json"
check "a file replaces all rights" prints "sign on 'invoices'" guide po '--from'
check "the limit is lifted" prints 'billing \(cu\): unlimited' guide po '--unlimited' --yes
check "the commands print what the guide shows" outputs_are_true
guide_close
finish
