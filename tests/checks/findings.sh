#!/bin/sh
# The check of the findings against alerts, errors and the manual; findings.py describes it. Reads top_srcdir.
exec python3 "${top_srcdir:-.}/tests/checks/findings.py" "${top_srcdir:-.}"
