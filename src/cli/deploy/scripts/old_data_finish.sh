# shellcheck shell=sh
# Stores the report beside the data that old_data_move.sh has moved, and leaves the host without a node.
: "${report?}"
. ./lib/node.sh
. ./lib/old_data.sh

printf '%s\n' "$report" | as_node tee "$folder/report.txt" >/dev/null || exit
sync "$folder/report.txt" "$folder" || exit
! is_same_file "$data/identity" "$folder/identity" || as_node rm -f "$data/identity" || exit
sync "$data"
