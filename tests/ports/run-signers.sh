#!/bin/bash
# The failover test of the ports passes with the module of this build, and fails if a call fails.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/ports/lib.sh
. "$(dirname "$0")/lib.sh"
program=$bin/tests/ports/qh-signers
[ -x "$program" ] || give_up "tests/ports/qh-signers is not built"

start_nodes
check_failover "$program" "$MODULE"

QUADHSM_LOG=stderr run signers_start "$program" "$MODULE"
run as_officer patiently client revoke app --yes --password-file "$so_password"
check "a failed call ends the program" soon not process_runs signers
check_refused "the test notices it" 1 '^quadhsm: C_Sign.*the client was revoked' signers_stop
check "the program names the call" grep '^failed: C_Sign' "$work/signers.log"
finish
