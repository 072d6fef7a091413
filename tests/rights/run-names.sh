#!/bin/bash
# A text means the same key on each interface. names.py has the model of the rule and the claims. QH_SEED and QH_ROUNDS choose other
# partitions. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/rights/lib.sh
. "$(dirname "$0")/lib.sh"

run cluster_single
run rights_prepare
run officer partition rules apps --hand-out on
run doors_prepare
rights_count names.py
finish
