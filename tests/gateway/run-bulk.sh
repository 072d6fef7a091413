#!/bin/bash
# Transit's batches, and its requests that wait together: few requests at the node, and one result, one audit event, one
# share of the rate limit and one approved use for each item.
# shellcheck source=tests/lib/production.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/production.sh"
# shellcheck source=tests/gateway/lib.sh
. "$top_srcdir/tests/gateway/lib.sh"
need curl openssl

step() { # FUNCTION [ARGUMENT...]
    NODE_PID=${node_pid[alpha]} NODE_METRICS=http://$host:7603/metrics python3 "$top_srcdir/tests/gateway/bulk.py" "$@"
}

trail_agrees() {
    officer audit list --by-user shop --json >"$work/trail.json" && step trail
}

user_make() { # NAME ROLE
    approved "$quadhsm" user add "$1" --role "$2" --partition apps --gateway gateway --pin-file "$pins/po" &&
        approved gateway_credential add "$1" --role "$2" --token --json >"$work/$1.json" &&
        sed -nE 's/.*"token": *"([^"]+)".*/\1/p' "$work/$1.json" >"$work/$1.token"
}

allow_uses() { # COUNT
    approval_give "$("$quadhsm" approval ask marked --partition apps --pin-file "$pins/co" --uses "$1" --json |
        sed -n 's/.*"id": "\([0-9a-f]*\)".*/\1/p')"
}

node_config alpha east hsm metrics: "  local: $host:7603"
run cluster_make alpha
run partition_make apps
run officer partition rules apps --audit all
run gateway_make 'deadline_ms: 60000'
run user_make shop co
run key generate --type ec:P-256 --name marked --approval
run step make_keys

check "each operation takes few requests for a batch, and keeps its order" step batches
check "bad items get their own errors among good ones" step mixed
check "a missing key and a wrong hint cost one refusal" step refusals
check "requests that wait together share requests, and get their own answers" step together
run allow_uses 12
check "each item spends one approved use" step approvals
run officer partition rules apps --operations 50
check "a batch outlasts a rate limit" step limited
run approved officer partition rules apps --operations 100000
check "the trail has one event for each item, with its reference" wait_for 10 trail_agrees
check "an event has the caller's address" grep -Eq '"caller": "127\.[0-9.]+"' "$work/trail.json"
check "the credential" grep -q "\"credential\": \"$(sed -nE 's/.*"id": *"([^"]+)".*/\1/p' "$work/shop.json")\"" "$work/trail.json"
check "and the key's version" grep -q '"version": 1' "$work/trail.json"
run gateway_answers 200 '' shop POST transit/keys/cards '{}'
run gateway_answers 200 '' shop POST transit/hmac/cards '{"input": "NDExMQ=="}'
run gateway_answers 200 '"valid":false' shop POST transit/verify/cards "{\"input\": \"NDExMQ==\", \"hmac\": \"vault:v1:$(printf 'A%.0s' {1..43})=\"}"
check "an HMAC has events" prints '"verify"' officer audit list --key cards --json
check "that of the new key has its type, size and flags" prints '"traits": "aes:256 private sensitive encrypt decrypt"' officer audit list --key cards --json
check "none has the hash of the input" not grep -q "$(printf 4111 | sha256sum | cut -c1-64)" "$work/printed"
run user_make till cu
run gateway_answers 403 '' till POST transit/keys/cards/rotate '{}'
check "a refused change is an event" prints 'till at gateway.*key_rotate.*cards' officer audit list --refused --operation key_rotate
check "which the key's events include" prints key_rotate officer audit list --refused --key cards
run gateway_answers 400 '' till POST transit/encrypt/cards '{"batch_input": [{"plaintext": "?"}]}'
check "the gateway logs a refused item of a batch" grep -Eq 'info request refused: .* operation=encrypt user=till' "$work/gateway.log"
check "the gateway logs the refusal with its cause" grep -Eq 'info request refused: .*address=127.* operation=rotate user=till' "$work/gateway.log"
check "no log has the name of a key" not grep -Eq 'cards|"marked"' "$work"/{alpha,gateway}.log
run approved gateway_credential remove --yes "$(sed -nE 's/.*"id": *"([^"]+)".*/\1/p' "$work/shop.json")"
check "a new login decides for each request of a group whose ticket is refused" step ended
finish
