#!/bin/sh
# The checks of the manual's tables of findings, alerts, metrics and mechanisms. findings.py and tables.py describe them.
#
# Reads top_srcdir. Prints each breach, then "N passed, N failed".
failed=0
for check in findings tables; do
    python3 -B "${top_srcdir:-.}/tests/checks/$check.py" "${top_srcdir:-.}" || failed=$((failed + 1))
done
echo "$((2 - failed)) passed, $failed failed"
[ "$failed" -eq 0 ]
