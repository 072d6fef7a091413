#!/bin/bash
# Each command has a case in run-lagging.sh, which is too long for CI, or a reason why it needs none.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
need python3

covers() { # [LINE]: of the list of commands, in addition to the program's own
    { "$bin/quadhsm" help --all && echo "${1:-}"; } | python3 -B "$top_srcdir/tests/gateway/lagging_table.py"
}

check "each command has a case, or a reason why it needs none" covers
check_refused "a new command would be noticed" 1 "node melt: add a row" covers "  quadhsm node melt Melts it."
finish
