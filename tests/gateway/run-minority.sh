#!/bin/bash
# A gateway beside a node without a majority never says that something does not exist, and serves all that this node can do.
# minority.py has the steps. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/gateway/doors.sh
. "$(dirname "$0")/doors.sh"

FAKETIME_LIBRARY=$(faketime_find)
export FAKETIME_LIBRARY
[ -n "$FAKETIME_LIBRARY" ] || skip "libfaketime is not installed"
run cluster_pair
node_config rho west replica
run node_join rho
run node_stop rho
run partition_make strict
run officer partition rules strict --max-staleness 10s
run partition_make apps
run doors_prepare --partition strict
run key generate --type aes:256 --name data
run key generate --type ed25519 --name signer
run gateway_certificate teller
run "$quadhsm" user add teller --role cu --gateway gateway --partition strict --pin-file "$pins/po"
partition=strict run gateway_credential add teller --role cu --certificate teller.crt
run nodes_catch_up alpha beta
doors_count minority.py "$bin" "${node_pid[alpha]}" "${node_pid[beta]}"
finish
