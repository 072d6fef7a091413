#!/bin/bash
# Rights hold for running programs, and in each protocol and dialect. interfaces.py has the claims. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/rights/lib.sh
. "$(dirname "$0")/lib.sh"

run cluster_single
run rights_prepare
run officer partition rules apps --hand-out on --export clear
run doors_prepare
run gateway_user billing co
# doors.py takes the key of shop for each certificate.
run openssl req -x509 -key shop.key -subj /CN=db1 -CA web.crt -CAkey web.key -addext basicConstraints=CA:FALSE -out db1.crt
run po gateway connect db1 --for kmip --role co --gateway gateway --host "$host" --certificate db1.crt --folder db1
rights_count interfaces.py
finish
