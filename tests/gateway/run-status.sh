#!/bin/bash
# What the status, the check and the page say about an idle gateway while nodes restart, after it has died, and after it was
# retired. Also about timing that differs, and a locked role. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/gateway/lib.sh
. "$(dirname "$0")/lib.sh"
need curl openssl

page() { curl -fsS "http://$net.${node_number[$1]}:7603/"; } # NODE
restart() { node_stop "$1" && node_restart "$1"; } # NODE
no_page_misses() { prints_no 'is missing' page alpha && prints_no 'is missing' page beta; }

# A node calls a gateway missing 40 seconds after the last word of it, so a false alarm would show in this time.
stays_quiet() {
    local _

    for _ in {1..50}; do
        no_page_misses || return 1
        sleep 1
    done
}

node_config alpha east hsm metrics: "  local: $net.1:7603"
node_config beta west hsm metrics: "  local: $net.2:7603"
node_config omega north witness 'timing: cross-region'
run cluster_make alpha beta omega
run partition_make apps
check "nodes whose timing differs are named" \
    soon prints 'timing: region on alpha, beta; cross-region on omega' "$quadhsm" cluster status
sed -i '/^timing:/d' "$work/omega.yaml"
run restart omega
check "until it is the same" soon "$quadhsm" cluster check

run officer client enroll spare --gateway --partition apps --out "$work/spare"
run gateway_make
check "the status has a gateway that runs" soon prints '^gateway gateway: seen now' "$quadhsm" cluster status
check "and one that has never run" prints '^gateway spare: never seen' "$quadhsm" cluster status
check "the check has them, and is content" prints '^gateway gateway: seen now' "$quadhsm" cluster check
run restart alpha
run restart beta
check "restarts of nodes cause no false alarm" stays_quiet

process_signal gateway KILL
check "a dead gateway is a warning" wait_for 150 fails_with 1 'gateway gateway is missing, last seen at' "$quadhsm" cluster check
check "also in JSON" soon prints '"missing": *true' "$quadhsm" cluster status --json
for node in alpha beta; do
    check "the page of $node has it" soon prints 'gateway gateway is missing' page "$node"
    check "and does not say that everything works" prints_no 'Everything works' page "$node"
done
run officer client revoke gateway --yes
check "the printed command ends the finding" soon "$quadhsm" cluster check
check "also on the pages" soon no_page_misses

echo 'a wrong PIN' >"$work/wrong"
run wait_for 120 fails_with 4 'is locked after' "$quadhsm" key list --partition apps --pin-file "$work/wrong"
check "the page names a locked role" soon prints 'wrong PINs have locked co of apps' page alpha
check "and does not say that everything works" prints_no 'Everything works' page alpha
run "$quadhsm" role unlock --partition apps --role co --pin-file "$pins/po"
check "until it is unlocked" soon prints 'Everything works<' page alpha
finish
