#!/bin/bash
# A node that is cut off keeps the old rights, but only up to max-staleness, and the commands say so. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/rights/lib.sh
. "$(dirname "$0")/lib.sh"

# The replica never runs beside the voter, so it misses each change.
run cluster_single
run rights_prepare
run partition_make strict
run officer partition rules strict --max-staleness 10s
for partition in strict apps; do
    run user_add shop --allow sign:orders --allow verify:bills
    run key generate --type ec:P-256 --name orders
done
run key generate --type ec:P-256 --name bills
run key generate --type ec:P-256 --name letters
node_config rho west replica
run node_join rho
run node_await_ready rho
run soon client_knows rho
run nodes_catch_up alpha rho
run node_stop rho

check "a revocation names the node that it has not reached" \
    prints "rho has not heard.*as long as it is cut off" po rights revoke shop sign orders
check "so does a grant" prints "rho has not heard" po rights grant shop sign bills
run po rights grant shop sign letters
partition=strict check "with max-staleness, the command says when the old rights end" \
    prints "rho has not heard.*until .* at the latest" po rights revoke shop sign orders
check "the revocation holds at the majority" may_not_sign shop orders

run node_stop alpha
run node_restart rho
check "the node that is cut off keeps the old right" signs shop orders
check_refused "it says that its refusal of a use may be outdated" 5 "lacks the right sign.*may lack a newer change" signs shop bills
check_refused "and that of a search" 5 "has no right.*may lack a newer change" signs shop letters
partition=strict check "the old right ends with max-staleness" soon fails_with 1 "allows 10s" hastily signs shop orders

run node_restart alpha
run soon node_leads alpha
run nodes_catch_up alpha rho
run node_stop alpha
check_refused "after a contact, the node has the revocation" 5 "has no right on .orders" signs shop orders
check "and the grant" signs shop bills
finish
