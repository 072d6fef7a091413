#!/bin/bash
# The hostile host of tests/unit/host/test_hostile.c, with 1,000 rounds. The unit tests run only a few.
#
# Reads top_builddir and QH_HOST_ROUNDS. Ends with "N passed, N failed".
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
export QH_HOST_ROUNDS=${QH_HOST_ROUNDS:-1000} top_builddir=$bin

check "$QH_HOST_ROUNDS hosts survive calls, forks, cancellations, C_Finalize, dlclose and exit at once" \
    "$bin/tests/unit/host/unit" hostile
finish
