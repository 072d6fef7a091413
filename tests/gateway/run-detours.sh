#!/bin/bash
# No chain of copies, changes and derivations leads around a key's restriction. restrictions_detours.py has this part of the table
# of restrictions. DETOUR_DEPTH is the length of the chains. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/gateway/doors.sh
. "$(dirname "$0")/doors.sh"

run cluster_single
run partition_make detours
doors_count restrictions_detours.py "$bin" "${DETOUR_DEPTH:-1}"
finish
