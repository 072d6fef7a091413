#!/bin/bash
# The README's first signature, and `scripts/quickstart --quick`. These commands build in the tree, so the
# scenario runs only in the copy that scripts/testing/debian13 has built.
#
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
[ -n "${QH_COPY:-}" ] || skip "this needs a copy of the tree: run scripts/test debian13"
cd "$top_srcdir" || exit 1

# Bash reads a pipe line by line, so the shell that the first command opens gets the other commands, as on a terminal.
first_signature() {
    guide_block README.md 'A first signature' | bash -e
}

# Without config.status, the first command configures as in a new clone, and finds the objects up to date.
rm -f build/site.* build/quickstart/config.status
check "the README's first signature is verified" prints '^Verified OK$' first_signature
check "the drill of scripts/quickstart passes" scripts/quickstart --quick
finish
