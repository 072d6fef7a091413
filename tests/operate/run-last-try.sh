#!/bin/bash
# pkcs11-provider sends no PIN while a token reports its last try, so the owner must hear of that, and of the command that helps.
# The same holds once a role or a user is locked.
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

lock() { # OPTION...
    fails_with 4 'is locked after' "$quadhsm" key list "${www[@]}" --pin-file "$work/old.pin" "$@"
}
follow_advice() { # of the status, as po
    local -a command

    read -ra command < <("$quadhsm" status | sed -n 's/^wrong PINs.*run .quadhsm \(.*\).$/\1/p')
    patiently "${command[@]}" --pin-file "$pins/po"
}

run client_make mail apps
run officer client enroll screen --monitor --out "$work/screen"
run soon lock
check "the status names a locked role, and stays healthy" says 'healthy: .*wrong PINs have locked co of apps' status
check_refused "the check warns" 1 'WARNING: .*locked co of apps for client www' "$quadhsm" cluster check
check "so does the doctor" says '^lacking +wrong PINs have locked co' doctor
check "the application sees its own lock" says pin_locked status --json "${www[@]}"
check "another application does not" not says pin_locked status --json --config "$work/mail/client.yaml"
check "the node stays ready" node_control status alpha --ready
run follow_advice
check "the advice ends the lock" "$quadhsm" cluster check

run patiently user add ann --role co --partition apps --pin-file "$pins/po" --new-password-file "$pins/cu"
run soon lock --user ann
check "an administrator gets the name of a locked user" says 'locked user ann of apps' status
for client in screen www; do
    check "$client learns of the lock" says 'locked a user of apps' status --json --config "$work/$client/client.yaml"
    check "but not the name" not grep -w ann "$work/said"
done
run follow_advice
check "the advice also ends that lock" "$quadhsm" cluster check
run soon lock
run officer client revoke www --yes
check "the lock of a revoked client concerns nobody" "$quadhsm" cluster check
check "nor does the partition show it" not says locked partition show apps
run officer cluster freeze
check "an application's check says that the cluster is frozen" says 'WARNING.*frozen' client check --config "$work/mail/client.yaml"
finish
