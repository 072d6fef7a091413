#!/bin/bash
# Calls that do not block, together with receipts, approvals, a rate limit and nodes that fail. It runs the example on libuv.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
[ "${QH_SANITIZE:-no}" = no ] || skip "a sanitized build"
need pkg-config
cd "$work" || exit 1

queue() { # ARGUMENT...
    "$bin/tests/integration/qh-queue" "$partition" "$(cat "$pins/cu")" "$@"
}

signs() { # LABEL CALLS SIGNATURES
    queue sign "$1" "$2" >signed && cat signed && [ "$(grep -c '^signed' signed)" -eq "$3" ]
}

# A hedged request is done twice, so the events of one call count once.
recorded() { # KEY COUNT
    [ "$(officer audit list --key "$1" --operation sign --json | grep -o '"reference": "call-[0-9]*"' | sort -u | wc -l)" -eq "$2" ]
}

receipts_are_genuine() { # NUMBER...
    local number

    for number in "$@"; do
        prints 'genuine: sign' "$quadhsm" audit receipt "receipt-$number" --data "data-$number" --public-key "$public" || return
    done
}

build_example() {
    # shellcheck disable=SC2046 # words are wanted
    "${CC:-gcc}" -Wall -Wextra -Wpedantic -Werror -I"$top_srcdir/src/client" -o event_loop "$top_srcdir/doc/examples/event_loop.c" \
        -L"$bin/.libs" -lquadhsm -Wl,-rpath,"$bin/.libs" $(pkg-config --cflags --libs libuv)
}

example_signs() { # COUNT
    ./event_loop apps rsa "$1" >tickets && sort -n tickets | prints "^$1 valid" queue verify rsa
}

signs_at() { # NODE
    tail -n 3 tickets | grep -q " $1 "
}

node_config alpha east hsm
node_config beta west hsm
node_config omega north witness
run cluster_make alpha beta omega
run partition_make apps
for type in rsa=rsa:2048 ec=ec:P-256 mac=hmac:256 aes=aes:256; do
    run key generate --type "${type#*=}" --name "${type%=*}"
done
run key generate --type ec:P-256 --label marked --approval
run key generate --type ec:P-256 --label recorded
run nodes_catch_up alpha beta
public=$(officer audit key) || give_up "the audit trail has no key"

check "all kinds, sizes and errors are under way at once" queue mixed
check "a child opens its own queue, and leaves its parent's results alone" queue fork
check "a token that changes its PIN beside its calls stays logged in" queue pin
check "calls ask for receipts" signs recorded 100 100
check "each result has its own" receipts_are_genuine 0 1 50 99
check "and each call has an event with its own reference" soon recorded recorded 100

run approve_uses marked 66
run nodes_catch_up alpha beta
check "66 approved uses sign 66 of 70 calls" signs marked 70 66
check "the others say how to get an approval" prints '^4$' grep -c '^failed: .*approval ask' signed

# The limit keeps half of the calls under way until the pause begins.
run officer partition rules apps --operations 50
run nodes_catch_up alpha beta
check "calls wait for a rate limit, and a pause of their process does not count" queue pause
run officer partition rules apps --operations none
run nodes_catch_up alpha beta

QUADHSM_PIN=$(cat "$pins/cu")
export QUADHSM_PIN
check "the example builds" build_example
check "it signs more tickets than its queue holds" example_signs 600
check_refused "it explains a failed call" 1 'absent' ./event_loop apps absent 3

echo "region: east" >>"$QUADHSM_CONFIG"
rm tickets
process_start example sh -c 'exec ./event_loop apps rsa 1000000 >tickets'
run process_soon example signs_at alpha
node_freeze alpha
check "its calls go on at another node if theirs hangs" process_soon example signs_at beta
node_thaw alpha
run process_soon example signs_at alpha
node_kill alpha
before=$(wc -l <tickets)
check "or is killed" process_soon example awk "END { exit NR < $before + 1024 }" tickets
check "no call fails" process_result example
run sort -n -o tickets tickets
check "each ticket has one valid signature" prints "^$(wc -l <tickets) valid" eval 'queue verify rsa <tickets'
finish
