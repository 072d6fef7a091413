#!/bin/sh
# The check of reason codes; reasons.py describes it. Reads top_srcdir.
exec python3 -B "${top_srcdir:-.}/tests/checks/reasons.py" "${top_srcdir:-.}"
