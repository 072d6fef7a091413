#!/bin/bash
# The random rounds of layout.sh on a pair. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/chaos/layout.sh
. "$(dirname "$0")/layout.sh"
layout_run alpha beta alpha beta
finish
