#!/bin/bash
# A user who may only encrypt gets no plaintext back, at any interface. plaintext.py has the claims. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/rights/lib.sh
. "$(dirname "$0")/lib.sh"

run cluster_single
run rights_prepare
run officer partition rules apps --hand-out on --export clear
run doors_prepare
rights_count plaintext.py
finish
