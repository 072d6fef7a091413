#!/bin/bash
# Many uses in one call, together with rules, rate limits, approvals, the audit trail and nodes that fail.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
need curl

bulk() { # ARGUMENT...
    "$bin/tests/integration/qh-bulk" "$partition" "$(cat "$pins/cu")" "$@"
}

in_region() { # REGION COMMAND...
    local config=${QUADHSM_CONFIG%/*}/$1.yaml

    { cat "$QUADHSM_CONFIG" && echo "region: $1"; } >"$config" && QUADHSM_CONFIG=$config "${@:2}"
}

counted() { # OPERATION OUTCOME: by both nodes
    local node

    for node in alpha beta; do
        curl -fsS --max-time 20 "http://$net.${node_number[$node]}:7603/metrics"
    done | awk "/^quadhsm_operations_total.operation=\"$1\",.*outcome=\"$2\"/ { sum += \$2 } END { print sum + 0 }"
}

has_counted() { # OPERATION OUTCOME LEAST
    [ "$(counted "$1" "$2")" -ge "$3" ]
}

# A hedged request is done twice, so the events of one item count once.
recorded() { # KEY COUNT [OPTION...]
    [ "$(officer audit list --key "$1" --operation sign --json "${@:3}" | grep -o '"reference": "item-[0-9]*"' |
        sort -u | wc -l)" -eq "$2" ]
}

memory_kib() {
    awk '/^RssAnon/ { sum += $2 } END { print sum }' "/proc/${node_pid[alpha]}/status" "/proc/${node_pid[beta]}/status"
}

# The first run lets each thread of the nodes take its memory.
keeps_no_memory() {
    local before

    bulk churn && before=$(memory_kib) && bulk churn && echo "$before KiB, then $(memory_kib) KiB" &&
        [ "$(memory_kib)" -lt $((before + 5000)) ]
}

crowds_sign() { # KEY COUNT
    local east

    in_region east bulk crowd "$1" 100 >"$work/east" &
    east=$!
    in_region west bulk crowd "$1" 100 >"$work/west" && wait "$east" && cat "$work/east" "$work/west" &&
        [ $(($(cat "$work/east") + $(cat "$work/west"))) -eq "$2" ]
}

approval_field() { # NAME: of the only approval
    "$quadhsm" approval list --json | sed -nE "s/.*\"$1\": \"?([0-9a-f]+).*/\1/p"
}

is_in_use() { # COUNT: of the uses that were left
    local left

    left=$(approval_field uses_left) && [ "$left" -lt "$1" ]
}

stops_crowd() { # COMMAND...: gets the id of the approval
    local crowd left

    left=$(approval_field uses_left)
    in_region "$busy" exec_bulk crowd marked 32 &
    crowd=$!
    soon is_in_use "$left" && in_region "$idle" "$@" "$(approval_field id)" && wait "$crowd" && return
    kill "$crowd"
    return 1
}

exec_bulk() { exec "$bin/tests/integration/qh-bulk" "$partition" "$(cat "$pins/cu")" "$@"; } # ARGUMENT...
refuse() { "$quadhsm" approval refuse "$2" --yes --key "$officers/$1.pem"; } # OFFICER ID

signs_at() { # NODE
    tail -n 1 "$work/load.log" | grep -q "signed at $1"
}

example_compiles() {
    awk '/^```/ { inside = $0 == "```c"; next } inside' "$top_srcdir/doc/guides/bulk.md" |
        gcc -Wall -Wextra -Wpedantic -Werror -fsyntax-only -I"$top_srcdir/src/client" -xc -
}

check "the guide's example compiles" example_compiles

node_config alpha east hsm "metrics:" "  local: $net.1:7603"
node_config beta west hsm "metrics:" "  local: $net.2:7603"
node_config omega north witness
run cluster_make alpha beta omega
run partition_make apps
for type in rsa=rsa:2048 ec=ec:P-256 ed=ed25519 mac=hmac:256 aes=aes:256; do
    run key generate --type "${type#*=}" --name "${type%=*}"
done
run key rotate aes
run key set aes --min-encrypt-version 1
run key generate --type ec:P-256 --label marked --approval
run key generate --type ec:P-256 --label recorded
run nodes_catch_up alpha beta

check "all kinds, keys and errors work in one call" bulk mixed
check "the metrics count each item" soon has_counted encrypt ok 1000
check "and far fewer requests" eval 'has_counted use_many ok 1 && not has_counted use_many ok 200'
check "uses by name leave no memory behind in the nodes" keeps_no_memory

run officer partition rules apps --audit all
run nodes_catch_up alpha beta
check "a partition records each use" prints "^0 to 99: signed" bulk sign recorded 100
check "each item has an event with its own reference" soon recorded recorded 100

for region in east west; do # so that a follower also gets the items
    check "without an approval no item is signed in the $region" prints "^0 to 69: failed: .*approval ask" \
        in_region "$region" bulk sign marked 70
done
run approve_uses marked 66
run nodes_catch_up alpha beta
bulk sign marked 70 >"$work/marked"
check "these items spend no later approval, so 66 approved uses sign the first 66 items" prints "^0 to 65: signed" cat "$work/marked"
check "and no more" prints "^66 to 69: failed: .*approval ask" cat "$work/marked"
check "the trail has each refusal" soon recorded marked 70 --refused
run approve_uses marked 400
run nodes_catch_up alpha beta
check "200 threads at two nodes get a signature for each approved use" crowds_sign marked 400
run approve_uses marked 1000000
run nodes_catch_up alpha beta
busy=east idle=west
node_leads alpha || busy=west idle=east # A follower's change loses each race against the leader's.
check "a signature is withdrawn while threads use the approval" stops_crowd refuse ben
run approval_sign anna "$(approval_field id)"
run nodes_catch_up alpha beta
check "another one lets them go on, until a second refusal ends the approval" stops_crowd refuse carl
run approve_uses marked 1000000
run nodes_catch_up alpha beta
check "an approval is cancelled while threads use it" stops_crowd officer approval cancel

run officer partition rules apps --audit counts --mechanisms CKM_SHA256_RSA_PKCS
run nodes_catch_up alpha beta
check "a rule refuses each item" prints "^0 to 69: failed: .*mechanism" bulk sign ec 70
# A third of the items exceed the limit even if a new second begins among them.
run officer partition rules apps --mechanisms any --operations 20
run nodes_catch_up alpha beta
check "items above the rate limit wait" prints "^0 to 59: signed" bulk sign ec 60
check "because each of them counts" has_counted sign unavailable 20
run officer partition rules apps --operations none
run nodes_catch_up alpha beta

echo "region: east" >>"$QUADHSM_CONFIG"
process_start load nice "$bin/tests/integration/qh-bulk" "$partition" "$(cat "$pins/cu")" load rsa
run process_soon load signs_at alpha
node_freeze alpha
check "items go on at another node if theirs hangs" process_soon load signs_at beta
node_thaw alpha
node_kill beta
check "or dies" process_soon load signs_at alpha
check "and each has its own valid signature" process_result load
finish
