#!/bin/bash
# pkcs11-provider sends no PIN while a token reports its last try, so the owner must hear of that, and of the command that helps.
#
# Not on production.sh: it tests only the words of commands, on one node.
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
run cluster_single
run partition_make apps
run client_make www apps
www=(--config "$work/www/client.yaml")
echo 'the old PIN' >"$work/old.pin"

wrong_login() {
    fails_with 4 'wrong PIN' "$quadhsm" key list "${www[@]}" --pin-file "$work/old.pin"
}

# The exit status is that of the worst finding.
says() { # PATTERN ARGUMENT...
    "$quadhsm" "${@:2}" >"$work/said" 2>&1
    grep -E -- "$1" "$work/said" || { cat "$work/said" && false; }
}

for _ in {1..8}; do
    run wrong_login
done
check "with two tries left, the check only counts them" says '2 of 10 tries are left$' client check "${www[@]}"
check "and the status has no finding" not says pin_last_try status --json
run wrong_login
check "the check names the last try" says 'wrong PIN of co .* on its last try' client check "${www[@]}"
check "and the command that helps" grep -F 'quadhsm role unlock --partition apps --role co' "$work/said"
check "the status names the PIN and its client" says 'PIN of co in partition apps is on its last try for client www' status
check "and the command that helps" grep -F 'quadhsm role unlock' "$work/said"
check "its finding has a name" says pin_last_try status --json
run patiently role unlock --partition apps --role co --pin-file "$pins/po"
check "that command ends the warning" says 'applications log in with the PIN of co' client check "${www[@]}"
check "and the finding" not says pin_last_try status --json
finish
