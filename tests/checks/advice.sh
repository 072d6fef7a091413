#!/bin/sh
# The check of the commands that messages suggest; advice.py describes it. Reads top_srcdir and top_builddir.
exec python3 -B "${top_srcdir:-.}/tests/checks/advice.py" "${top_srcdir:-.}" "${top_builddir:-.}/quadhsm"
