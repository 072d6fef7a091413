#!/bin/bash
# KMIP at two gateways of a cluster that is set up as the guides advise: each operation, races, bad input and limits, the
# cluster's refusals, and PyKMIP and libmongocrypt while the node in use is killed.
# shellcheck source=tests/interop/network.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/interop/network.sh"
# shellcheck source=tests/lib/production.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/production.sh"
# shellcheck source=tests/gateway/kmip.sh
. "$top_srcdir/tests/gateway/kmip.sh"
need ss pkcs11-tool
python3 -c 'import ctypes; ctypes.CDLL("libmongocrypt.so.0")' 2>/dev/null || skip "libmongocrypt0 is not installed"

step() { # NAME [ARGUMENT...]
    python3 "$top_srcdir/tests/gateway/kmip_steps.py" "$work" "$@"
}

# Writes a test case in the form of OASIS's, which asks for the versions and expects 1.MINOR.
case_write() { # NAME MINOR TYPE
    local version='<ProtocolVersion><ProtocolVersionMajor type="Integer" value="1"/><ProtocolVersionMinor type="%s" value="%s"/></ProtocolVersion>'
    local count='<BatchCount type="Integer" value="1"/>' item='<BatchItem><Operation type="Enumeration" value="DiscoverVersions"/>'

    mkdir -p "$work/cases"
    # shellcheck disable=SC2059 # the parts of the format are above
    printf "<KMIP><RequestMessage><RequestHeader>$version$count</RequestHeader>$item<RequestPayload>$version</RequestPayload>
        </BatchItem></RequestMessage><ResponseMessage><ResponseHeader>$version<TimeStamp type=\"DateTime\" value=\"\$NOW\"/>$count
        </ResponseHeader>$item<ResultStatus type=\"Enumeration\" value=\"Success\"/><ResponsePayload>$version</ResponsePayload>
        </BatchItem></ResponseMessage></KMIP>" Integer 4 Integer 2 Integer 4 "$3" "$2" >"$work/cases/$1.xml"
}

uses_have_reference() {
    officer audit list --json >"$work/uses" && grep -q '"order-17"' "$work/uses"
}

serves_certificate() { # GATEWAY
    openssl s_client -connect "$host:${kmip_port[$1]}" </dev/null 2>/dev/null | openssl x509 | cmp - "$work/$1.crt"
}

takes_cbc() { # GATEWAY
    prints 'Cipher is ECDHE' openssl s_client -tls1_2 -cipher ECDHE-ECDSA-AES128-SHA256 -cert "$work/shop.crt" \
        -key "$work/shop.key" -connect "$host:${kmip_port[$1]}" </dev/null
}

run cluster_pair --witness
run partition_make apps
run officer partition rules apps --hand-out on
run officer partition create closed
run officer partition rules closed --fips on
run officer role init --partition closed --role po --new-pin-file "$pins/po"
run kmip_gateway east 5696 'drain_ms: 0'
run kmip_gateway west 5697 '  connections: 16' '  legacy_ciphers: true'
run kmip_user shop co east west
run kmip_user reader cu east west
partition=closed run kmip_user closed co east
run key generate --type aes:256 --label native
run pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label apps --login --pin "$(cat "$pins/co")" \
    --keygen --key-type aes:32 --label wrapper --usage-decrypt --usage-wrap
run key generate --type aes:128 --label prepared --hand-out
run nodes_catch_up alpha beta

# These come first, because refusals fall into shares of the log at random, and those of the steps can use one up.
run kmip_certificate unknown
kmip_conf unknown east
grep -v file "$work/shop-east.conf" >"$work/nobody-east.conf"
check_refused "a certificate without a user is refused" 1 'authenticationnotsuccessful.*credential add' step fetch unknown-east pg
check_refused "a client without a certificate fails in TLS" 1 'SSL|Connection' step fetch nobody-east pg
check "the log has the cause, the address and the subject" \
    grep -Eq 'request refused.*: no user has this certificate.* address=127.* subject=/CN=unknown' "$work/east.log"
check "and the failed handshake" soon grep -Eq 'request refused.*certificate.* address=127.* operation=tls' "$work/east.log"

check "each message is answered in its own version" step versions
check "a batch has a placeholder, stops or goes on, and keeps to a size" step batches
check "a key that is handed out is revoked without officers" step revoke batch
run step make_staying inside
check_refused "one that stays waits for them, under the policy delete" 1 'permissiondenied.*approval sign' step revoke inside
check "and is revoked when they have approved" approved step revoke inside
run officer approval policy --needed 2 --for export --for loosen
run nodes_catch_up alpha beta
check "keys and secrets are registered, fetched and destroyed" step objects
check "attributes are added, changed and deleted" step attributes
check "Locate filters and pages" step search
check "dates and revocations change the state" step dates
check "Encrypt and Decrypt give the known answers" step ciphers
check "Re-key moves the name and links both keys" step rekey
check "two gateways neither undo nor miss each other's changes" step race
check "a key from the command encrypts, and stays in the cluster" step foreign native
check "a key that wraps others does not decrypt" step wrapping wrapper
check "an object that Get could never return is refused" step unreadable
check "a key that the command has made to be handed out is fetched and replaced" step prepared prepared
check "a partition without the rule hands out nothing" step without_rule
check "each version has its own fields" step later_fields
check "Locate finds the newest objects without reading all" step newest
check "a batch ends when its caller leaves" step leaving
check "each limit has two sides" step limits
check "bad input gets a reason" step bad_input
check "a greedy user leaves room for another" step greed
check "and gets half of the memory for large messages" step memory
check "the command shows a key by its name" prints turning key list
check "the metrics count items by their reason" kmip_metric east 'requests_total.protocol="kmip",operation="get",code="23"'
check "the record of a Get has the client's correlation value" wait_for 10 uses_have_reference

case_write right 2 Integer
case_write value 3 Integer
case_write type 2 Enumeration
QUADHSM_PYKMIP_CONF=$work/shop-east.conf check "the player of test cases notices another value and another type" \
    python3 "$top_srcdir/tests/gateway/kmip_player.py" "$work/cases" value type

# ---- logins, and what the cluster refuses

check "a port with legacy_ciphers takes an old suite" takes_cbc west
check "and another port does not" not takes_cbc east
kmip_conf closed west
check_refused "and so is a user at a gateway that it does not name" 1 authenticationnotsuccessful step fetch closed-west pg
check "the log has no name of the gateway's files" not grep -q client.yaml "$work/east.log"
check "a user of cu fetches a key" step fetch reader-east pg
run approved "$quadhsm" credential remove --yes "$(sed -nE 's/.*"id": *"([^"]+)".*/\1/p' "$work/reader.json")" \
    --partition apps --pin-file "$pins/po"
run key disable pg
run approved_or_not officer partition delete closed --force --yes
run nodes_catch_up alpha beta
check_refused "but not after its credential is removed" 1 authenticationnotsuccessful step fetch reader-east pg
check_refused "a disabled key is not handed out" 1 'permissiondenied.*disabled' step fetch shop-east pg
check "a deleted partition is not reported as a missing object" step without_partition

# ---- failures

run kmip_certificate west
process_signal west HUP
check "a gateway loads a new certificate" soon serves_certificate west
check "and stops cleanly" process_stop west INT
process_start steady "$(type -p python3)" "$top_srcdir/tests/gateway/kmip_clients.py" "$work/shop-east.conf"
check "PyKMIP and libmongocrypt go on while the node in use is killed, and then the other" kmip_outlives
node_kill beta omega
check "a key is found and fetched without a majority" step fetch shop-east turning
check_refused "but Locate does not say what is not there" 1 'generalfailure.*no majority' step absent nothing
check "a request that has begun is answered after SIGTERM" step stop "${process_pid[east]}"
check "and the gateway then ends" process_wait east

check "the guide's program gets a key from quadhsm dev" prints '^[0-9a-f]{64}$' env TMPDIR="$work" "$quadhsm" dev --gateway -- \
    "$(type -p python3)" -W ignore -c "$(sed -n '/^```python$/,/^```$/{/^`/!p}' "$top_srcdir/doc/guides/kmip.md")"
finish
