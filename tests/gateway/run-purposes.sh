#!/bin/bash
# What the gateway and the module make of purposes and of missing rights. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/gateway/doors.sh
. "$(dirname "$0")/doors.sh"

run cluster_single
run partition_make apps
run officer partition rules apps --hand-out on
run doors_prepare
for uses in encrypt decrypt use; do
    run "$quadhsm" user add $uses --role co --allow "$uses:gcm*" --partition apps --pin-file "$pins/po" --new-password-file "$pins/co"
done
doors_count purposes.py "$bin"
finish
