#!/bin/bash
# A cluster of the first release gets all of sole control by an upgrade: the keys and PINs stay, the one security officer
# becomes the first of several, and the trail, rules, approvals, shares and monitors work. Until all nodes are upgraded,
# they are refused with what to do. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/security/lib.sh
. "$(dirname "$0")/lib.sh"
need openssl pkcs11-tool
released_find || skip "$released"

upgrade() { # NODE
    node_stop "$1"
    unset "node_daemon[$1]" "node_command[$1]"
    node_restart "$1"
}
as_ann() { "$quadhsm" "$@" --user ann --password-file "$work/ann.password"; }

node_config alpha east hsm
node_config beta east hsm
node_config omega north witness
for node in alpha beta omega; do
    node_daemon[$node]=$released/quadhsmd
    node_command[$node]=$released/quadhsm
done
run cluster_make alpha beta omega
run treasure_make
printf "the password of ann" >"$work/ann.password"
run openssl genpkey -algorithm ed25519 -out "$work/ann.pem"
run openssl pkey -in "$work/ann.pem" -pubout -out "$work/ann.pub"

run upgrade alpha
run upgrade omega
check_refused "while one node runs the release there are no users" 1 "new version|older version|does not know|not supported" \
    officer user add ann --role so --key "$work/ann.pub" --new-password-file "$work/ann.password"
run upgrade beta
check "with the last node the officer becomes the first of several" soon officer user add ann --role so --key "$work/ann.pub" --new-password-file "$work/ann.password"
check "both are listed" prints 'ann' officer user list
check "the keys are there, with their PINs" treasure_use
check "ann administers" as_ann partition create more
check "the shared password can go" officer user remove --role so --yes
check_refused "and does not work any more" 4 'share no password' officer partition create again
check "the trail names ann" prints 'ann' as_ann audit list --operation partition_create
check "a partition gets rules" as_ann partition rules apps --fips on
check "the owner gets shares that unlock nodes" as_ann cluster unlock-shares --need 2 --of 3 --out "$work/shares"
check "a monitor is enrolled" as_ann client enroll watch --monitor --out "$work/watch"
check "and sees the cluster" env QUADHSM_CONFIG="$work/watch/client.yaml" "$quadhsm" cluster status
check "a key is zeroized" "$quadhsm" zeroize key treasure --partition apps --pin-file "$pins/co" --yes
finish
