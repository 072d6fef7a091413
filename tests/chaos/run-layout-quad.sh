#!/bin/bash
# The random rounds of layout.sh on two pairs in two regions. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/chaos/layout.sh
. "$(dirname "$0")/layout.sh"
layout_run east west alpha beta gamma delta
finish
