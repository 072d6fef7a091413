#!/bin/sh
# The drill, in short: nodes and regions die under an application. What it prints stands in the log.
#
# Reads top_builddir. Ends with "N passed, N failed".
set -u
top_builddir=${top_builddir:-.}
work=$(mktemp -d /var/tmp/qh-drill-XXXXXX) || exit 1
history=$work/run/history
if "$top_builddir/tests/drill/qh-drill" --quick --dir "$work/run" &&
    [ "$(grep -cv full-disk "$history/faults.jsonl")" -eq 7 ] && grep -q freeze "$history/report.html"; then
    rm -rf "$work"
    echo "1 passed, 0 failed"
    exit 0
fi
[ -z "${QH_FAILURE_FOLDER:-}" ] || { mkdir -p "$QH_FAILURE_FOLDER" && mv "$work" "$QH_FAILURE_FOLDER" && work=$QH_FAILURE_FOLDER/${work##*/}; }
echo "the files of this scenario are kept: $work"
echo "0 passed, 1 failed"
exit 1
