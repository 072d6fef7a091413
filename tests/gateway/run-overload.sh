#!/bin/bash
# One partition floods a pair through Transit. The nodes refuse what they cannot finish and say so, the gateway tells its
# callers when to return, and everybody else is still served.
# shellcheck source=tests/gateway/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/lib.sh"
need curl openssl python3

quiet() { # ACTION [ARGUMENT...]
    patiently key "$1" --partition quiet --pin-file "$pins/co" "${@:2}"
}

# Prints the output of a command whose exit status tells the health.
findings_of() { # COMMAND...
    "$@" || true
}

# Sets $busy to an overloaded node, and $peer to the other one.
find_overloaded() {
    busy=alpha peer=beta
    grep -q 'the node is overloaded' "$work/alpha.log" || busy=beta peer=alpha
    grep -q 'the node is overloaded' "$work/$busy.log"
}

page_of() { # NODE PATH
    curl -fsS "http://$net.${node_number[$1]}:7603/$2"
}

node_config alpha east hsm 'threads: {workers: 1, rsa_batches: false}' metrics: "  local: $net.1:7603"
node_config beta east hsm 'threads: {workers: 1, rsa_batches: false}' metrics: "  local: $net.2:7603"
run cluster_make alpha beta
run partition_make apps
run partition_make quiet
run key generate --type rsa:4096 --name heavy
run quiet generate --type ec:P-384 --name light
run gateway_make 'deadline_ms: 150'
run gateway_user shop co

process_start flood python3 "$top_srcdir/tests/gateway/overload.py"
check "a node logs that it is overloaded" wait_for 120 find_overloaded
check "Transit answers 503 with Retry-After" wait_for 120 grep -Eq '^503 [1-9]' "$work/flood.log"
check "another partition signs" quiet sign light --in "$pins/cu" --out "$work/signature"
check "the administrator makes a change" patiently partition create third --password-file "$so_password"
check "the gateway answers its health check" soon gateway_is_healthy
check "the cluster's status names the overload" soon prints "$busy is overloaded" findings_of "$quadhsm" cluster status
check "so does its check" soon prints 'overloaded' findings_of "$quadhsm" cluster check
check "and the node's status" soon prints 'is overloaded' findings_of node_control status "$busy"
check "and the status page of its peer" soon prints "$busy is overloaded" page_of "$peer" ''
check "the metrics count the refusals" prints '^quadhsm_overload_refusals_total [1-9]' page_of "$busy" metrics
process_stop flood TERM

check "the node logs the end of the overload" wait_for 120 grep -q 'no longer overloaded' "$work/$busy.log"
check "the finding ends" wait_for 120 prints_no 'overloaded' "$quadhsm" cluster status
check "no work is left" soon prints '^quadhsm_workers_wait_seconds 0$' page_of "$busy" metrics
check "Transit signs again" soon gateway_answers 200 signature shop POST transit/sign/heavy '{"input": ""}'
check "the audit trail has no event for a refusal" prints_no 'heavy' officer audit list --refused
finish
