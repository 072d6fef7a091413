#!/bin/bash
# Rights hold when objects are renamed, rotated, copied, derived, wrapped and undeleted. objects.py has the claims.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/rights/lib.sh
. "$(dirname "$0")/lib.sh"

run cluster_single
run rights_prepare
run user_add other
run user_add db1 --folder db1
rights_count objects.py
finish
