#!/bin/bash
# How fast new processes begin to sign. QH_FLEET clients (998) with one PIN start within 10 s, right after all nodes of a
# pair with a witness have restarted. QH_FLEET_USERS (200) of them then start at once with passwords of their own. At
# last one client starts at a distance of 250 ms. A cluster has at most 1,000 clients, and two are needed for the rest.
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
count=${QH_FLEET:-998}
users=${QH_FLEET_USERS:-200}
[ "$users" -le "$count" ] || users=$count
module=$bin/.libs/libquadhsm-pkcs11.so
round_trip_ms=250

fleet() { # library|MODULE SPREAD-MS CONFIG...
    "$bin/tests/integration/qh-fleet" "$1" apps key "$(cat "$pins/co")" "${@:2}" >"$work/result" 2>"$work/fleet.log"
}

report_fleet() { # WHAT SPREAD-MS CONFIG...
    check "$1: all sign" fleet "$module" "${@:2}"
    awk '{ printf "    %d clients, %d failed; first signature after %d ms (median), %d ms (slowest)\n", $2, $4, $6, $8 }' \
        "$work/result"
}

report_distance() { # WHAT library|MODULE
    check "$1 signs at a distance of $round_trip_ms ms" fleet "$2" 0 "$work/far/client.yaml"
    awk -v trip="$round_trip_ms" '{ printf "    first signature after %d ms, %.1f round trips\n", $6, $6 / trip }' "$work/result"
}

ulimit -n 20000 || exit 1
run cluster_pair --witness
run partition_make apps
run key generate --type ec:P-256 --label key
run client_make far apps
run wan_client far west
run soon eval 'fleet library 0 "$work/far/client.yaml" && test -s "$work/far/endpoints.cache"'
for number in $(seq "$count"); do
    run client_make "app$number" apps
    run cp "$work/far/endpoints.cache" "$work/app$number"
done
for number in $(seq "$users"); do
    run "$quadhsm" user add "user$number" --partition apps --role co --pin-file "$pins/po" --new-password-file "$pins/co"
    { cat "$work/app$number/client.yaml" && echo "user: user$number"; } >"$work/app$number/user.yaml"
done

node_kill omega
run pair_restart
run node_restart omega
report_fleet "one PIN, after a restart" 10000 "$work"/app*/client.yaml
[ "$users" -eq 0 ] || report_fleet "different passwords" 0 "$work"/app*/user.yaml

run wan_link east west "$round_trip_ms"
report_distance "the library" library
report_distance "the module" "$module"
finish
