#!/bin/bash
# Each known way past the restrictions of an ordinary key is closed for a fixed one. fixed.py has the claims.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/rights/lib.sh
. "$(dirname "$0")/lib.sh"

run cluster_single
run rights_prepare
rights_count fixed.py
finish
