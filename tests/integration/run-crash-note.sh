#!/bin/bash
# A request crashes a node: the node names it after its restart, and refuses it after the second time. The node is
# the test daemon of faulty_node.c. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
[ "${QH_SANITIZE:-no}" = no ] || skip "a sanitizer would report the planted faults"

node_daemon[alpha]=$bin/tests/integration/quadhsmd-faulty

sign_as() { # CLIENT USER DATA
    printf %s "$3" >"$work/data"
    QUADHSM_CONFIG=$work/$1/client.yaml "$quadhsm" key sign key --user "$2" --pin-file "$pins/cu" --in "$work/data" --out "$work/signature"
}

encrypt_as() { # CLIENT USER DATA
    printf %s "$3" >"$work/data"
    QUADHSM_CONFIG=$work/$1/client.yaml "$quadhsm" key encrypt aes --user "$2" --pin-file "$pins/cu" --in "$work/data" --out "$work/cipher"
}

# The caller is ended with the node, so that it cannot repeat its call after the restart.
crash() { # CLIENT USER FAULT EXIT-STATUS
    printf 'crash this node%s' "$3" >"$work/fault"
    process_start caller env QUADHSM_CONFIG="$work/$1/client.yaml" "$quadhsm" key sign key --user "$2" --pin-file "$pins/cu" \
        --in "$work/fault" --out "$work/signature"
    soon not process_runs alpha || return 1
    process_stop caller KILL
    process_wait alpha
    [ $? = "$4" ] && node_restart alpha
}

crash_has() { # FIELD=JSON... of the crash in the status of alpha
    node_status alpha | python3 -c 'import json, sys
crash = json.load(sys.stdin)["condition"]["crash"]
print(crash)
sys.exit(any(crash[field] != json.loads(value) for field, value in (word.split("=") for word in sys.argv[1:])))' "$@"
}

has_no_crash() {
    prints '"crash": null' node_status alpha
}

cluster_has() { # FINDING PATTERN
    prints "\"$1\"" "$quadhsm" cluster status --json && prints "$2" "$quadhsm" cluster status
}

trail_has() { # PATTERN
    prints "$1" officer audit list --operation node_crashed
}

bundle_has() { # PATTERN
    rm -f "$work/support.tar.gz" &&
        "$quadhsm" support --control "$(socket alpha)" --log "$work/alpha.log" --out "$work/support.tar.gz" &&
        prints "$1" tar -xzOf "$work/support.tar.gz" --wildcards '*/node.json'
}

# A kill by another process is no crash, whichever signal it sends.
killed_by() { # SIGNAL
    process_stop alpha "$1"
    node_restart alpha && has_no_crash
}

run cluster_single
run partition_make apps
for user in bob eve; do
    run patiently user add "$user" --role co --partition apps --pin-file "$pins/po" --new-password-file "$pins/cu"
done
run key generate --type ed25519 --label key
run key generate --type aes:256 --label aes
run client_make shop apps
run client_make other apps

check "SIGKILL blames nobody" killed_by KILL
check "SIGSEGV from another process blames nobody" killed_by SEGV
check "SIGABRT from another process blames nobody" killed_by ABRT

check "a request crashes the node" crash shop bob "" 139
check "the node's status names the request" \
    crash_has count=1 operation='"sign"' client='"shop"' partition='"apps"' role='"co"' user='"bob"' quarantine_ends_unix_s=null
check "so does the cluster's" soon cluster_has crashed "alpha has crashed in sign of client shop as user bob in partition apps"
check "and the audit trail" soon trail_has 'signal=11, crashes=1, operation="sign", client="shop", partition="apps", role="co", user="bob"'
check "and the support bundle" bundle_has '"client": "shop"'
check "the log tells of the crash" grep -q "has crashed before this start: signal=11 operation=sign crashes=1" "$work/alpha.log"
check "the note has no name and no data" not grep -aqE 'shop|bob|apps|crash' "$work/alpha/crashes"
check "another application learns no name" prints_no 'shop|bob' env QUADHSM_CONFIG="$work/other/client.yaml" "$quadhsm" cluster status --json
check "the blamed one learns its own" prints 'client shop as user bob' env QUADHSM_CONFIG="$work/shop/client.yaml" "$quadhsm" cluster status
check "after one crash the node still signs for that user" sign_as shop bob text

check "another user's request overflows the stack" crash shop eve ": overflow" 139
check "it is a cause of its own" crash_has count=1 user='"eve"' other_causes=1

check "the first user's request fails an assertion" crash shop bob ": assert" 134
check_refused "now the node refuses that user's signatures" 1 "alpha has crashed repeatedly in sign" sign_as shop bob "crash this node"
sign_as shop bob text >"$work/refusal" 2>&1
check "the command gives no hint about locked memory" not grep -q ulimit "$work/refusal"
check "the status says so" soon cluster_has quarantine "2 times in sign of client shop as user bob.*refuses such"
check "and how to lift that" prints "clear-crashes. on alpha lifts" "$quadhsm" cluster status
check "the user's other operations work" encrypt_as shop bob text
check "another user of the client signs" sign_as shop eve text
check "the user signs through another client" sign_as other bob text
run node_kill alpha
run node_restart alpha
check_refused "the quarantine outlasts a restart" 1 "crashed repeatedly" sign_as shop bob text

check "an operator lifts the quarantine" prints "forgotten its crashes" node_control clear-crashes alpha
check "the user signs again" sign_as shop bob text
check "the status has no crash" has_no_crash
check "the trail has the second crash" soon trail_has 'signal=6, crashes=2, .*user="bob"'
check "and the lifting" soon prints node_clear_crashes officer audit list --operation node_clear_crashes
check "lifting again changes nothing" prints "has not crashed lately" node_control clear-crashes alpha

check "a request crashes the node when its answer is recorded" crash shop bob ": late" 139
check "after the lifting that counts as the first crash" crash_has count=1 user='"bob"' quarantine_ends_unix_s=null
run crash shop bob ": late" 139
check_refused "the refusal does not pass the faulty code" 1 "crashed repeatedly" sign_as shop bob "crash this node: late"

check "a request crashes the node before its login is checked" crash other bob ": early" 139
run crash other eve ": early" 139
check "the client is blamed, and no user" crash_has count=2 client='"other"' user=null
check_refused "the node refuses that operation for all its users" 1 "crashed repeatedly" sign_as other bob "crash this node: early"
check "the node still runs" node_is_ready alpha

node_config beta east hsm
run node_join beta
given_leader beta
check "another node reports the quarantine" soon cluster_has quarantine "alpha has crashed 2 times in sign of client other"
check "the cluster is healthy" soon prints healthy "$quadhsm" cluster status
check "a node that has not crashed serves that client" soon sign_as other bob text
finish
