#!/bin/bash
# `hold_format` also binds a restart whose only cause is another way to unlock. The host has a newer package than its node runs.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
released_find 3531b0ce || skip "the release 3531b0ce cannot be built"

run hosts_make alpha
run install -D -t "$work/stock/1" "$released"/quadhsm{,d}
run chmod -R a+rX "$work/stock/1"
run install -d "$work/packages-2"
run touch "$work"/packages-2/quadhsm{,-node}_2_all.deb
describe alpha:east
run sed -Ei '/^(approvals|unlock|shares):/d' "$file"
run cluster_deploy

run remote alpha 'apt-get install quadhsm_2_all.deb quadhsm-node_2_all.deb'
run rm "$work/stock/1/quadhsmd" # as a real package does
run sed -i 's/^packages: packages$/packages: packages-2\nhold_format: true\nunlock: {method: file, file: \/etc\/quadhsm\/node-keys\/other.key}/' "$file"
check "apply changes the key file" prints other.key deploy apply
check "the newer build runs, and holds the format" prints 'format 15, held' "$quadhsm" cluster format
finish
