#!/bin/bash
# Whatever is said about a key holds on each path of each interface, for all its parts and copies, and after it has come back from
# the trash or from a backup. restrictions.py has the table. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/gateway/doors.sh
. "$(dirname "$0")/doors.sh"

run cluster_single
run partition_make apps
run officer partition rules apps --hand-out on --export clear
run officer backup secret --out recovery.txt
run officer backup keep 7d
run doors_prepare
run "$quadhsm" user add clerk --role co --partition apps --pin-file "$pins/po" --new-password-file "$pins/co"
for name in anna ben; do
    run openssl genpkey -algorithm ed25519 -out $name.pem
    run officer user add $name --role so --key $name.pem
done
run officer approval policy --need 1 --for nodes # each policy guards the marked keys
doors_count restrictions.py "$bin"
finish
