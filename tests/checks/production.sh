#!/bin/sh
# Each scenario of tests/operate/ runs on the cluster of tests/lib/production.sh, or its opening comment has a line
# "Not on production.sh: REASON". A scenario that leaves out a setting says why, in a comment on that line.
#
# Reads top_srcdir. Prints each breach, then "N passed, N failed".
set -u
cd "${top_srcdir:-.}" || exit 1
failed=0

for scenario in tests/operate/run-*.sh; do
    if ! grep -Eq '^\. .*/lib/production\.sh"$|^# Not on production\.sh: .{20}' "$scenario"; then
        echo "$scenario: source tests/lib/production.sh, or give the reason in a line \"# Not on production.sh: REASON\""
        failed=$((failed + 1))
    elif grep -E '^[^#]*production_without [^#]*$' "$scenario"; then
        echo "$scenario: say in a comment on that line why the setting is left out"
        failed=$((failed + 1))
    fi
done
if [ "$failed" -gt 0 ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
