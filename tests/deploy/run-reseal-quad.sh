#!/bin/bash
# `quadhsm deploy reseal` on a quad with a witness, approvals, shares and a gateway, after the theft of a node that still runs.
# run-killed-reseal-quad.sh also has a planned one. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/reseals.sh
. "$(dirname "$0")/reseals.sh"

theft=(deploy reseal "${recovery[@]}" --stolen gamma --grace 1h --yes)
run quad_deploy
run applications_start

# The file keeps a client that is revoked, and the new audit trail does not tell of that.
run sed -i 's/^clients: \[/&{name: gone, partitions: [apps]}, /' "$file"
run with_officers deploy apply
run with_officers "$quadhsm" client revoke gone --yes "${login[@]}"

given_leader alpha
run host_steal gamma
run reseal_watch
check_refused "the removal waits for the officers" 1 approval "${theft[@]}"
check "the owner can still go back" deploy reseal --abort
check "no node has lost anything" nodes_are_untouched
run with_officers "${theft[@]}"
check "the same command line then does nothing" changes_nothing "${theft[@]}"
check_resealed
check "the gateway trusts only the new authority" cmp "$new/ca.crt" "$(find "$work/hosts/gate1" -name ca.crt)"

run host_add epsilon west
check "apply adds a successor" with_officers deploy apply
check "no disk has a key that unlocks its node" prints_no . find "$work/hosts" -name unlock.key ! -path '*/omega/*'

host_off "${nodes[@]}"
run host_on "${nodes[@]}"
check "the new shares unlock a node after a power cut" node_control unlock alpha --share="$new"/unlock-shares/share-{1,2}.txt
check "and the others follow" soon is_whole
finish
