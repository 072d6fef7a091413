#!/bin/bash
# The probes of a node that is cut off, whose disk hangs, or whose control thread hangs. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
need curl

answers() { # NAME PATH WORD STATUS
    prints "^$3 $4\$" xargs <<<"$(curl -s --noproxy '*' -m 20 -w '%{http_code}' "http://10.1.${wan_place[$1]}:7603/$2")"
}

wan_timing=
node_config alpha east hsm
node_config beta west hsm
node_config omega north witness
for node in alpha beta omega; do
    echo "probe: {listen: '10.1.${wan_place[$node]}:7603'}" >>"$work/$node.yaml"
done
run cluster_make alpha beta omega
run soon answers beta 'readyz?strict' ready 200

run wan_cut west east
run wan_cut west north
check "a node that is cut off fails the strict test" soon answers beta 'readyz?strict' noprogress 503
check "it is still ready for clients" soon answers beta readyz ready 200
check "the majority passes" soon answers alpha 'readyz?strict' ready 200
run wan_unlink west east
run wan_unlink west north
check "the node passes when it is back" soon answers beta 'readyz?strict' ready 200

disk_stall beta
check "an idle node with a hung disk is not ready" soon answers beta readyz '(stalled|stuck)' 503
check "it fails the strict test too" answers beta 'readyz?strict' '(stalled|stuck)' 503
disk_mend beta
check "it is ready when the disk works" soon answers beta 'readyz?strict' ready 200

# Each control thread sleeps when it records the next change. The disk of omega takes all other writes, as in a deadlock.
given_leader alpha
disk_block beta "$work/beta/certain"
disk_block omega "$work/omega/certain"
process_start change "$quadhsm" partition create apps --password-file "$so_password"
run soon answers beta readyz '(stalled|stuck)' 503
disk_stall beta
check "a node whose control thread hangs beside a sound disk needs a restart" soon answers omega livez stuck 503
check "a node whose control thread waits for a hung disk is not ready" soon answers beta readyz stuck 503
check "but a restart would not help it" soon answers beta livez alive 200
disk_mend beta
disk_mend omega
for node in beta omega; do
    check "$node returns by itself" soon answers "$node" 'readyz?strict' ready 200
    check "and lives" answers "$node" livez alive 200
done
finish
