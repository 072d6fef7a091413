#!/bin/sh
# The check of messages and limits; texts.py describes it. Reads top_srcdir.
exec python3 "${top_srcdir:-.}/tests/checks/texts.py" "${top_srcdir:-.}"
