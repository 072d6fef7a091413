#!/bin/sh
# Each file of a stopped node's log is cut, changed or removed in turn. The node must refuse to start, or become equal to
# the others.
#
# Reads top_builddir. Ends with "N passed, N failed".
exec "${top_builddir:-.}/tests/torture/qh-faults" --damage
