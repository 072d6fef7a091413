# shellcheck shell=sh
# Starts a node with a copy of the data that was set aside last, on a host whose next node never finished joining.
# The file "identity" comes last, so an interrupted run leaves a host without keys, and the next run begins again.
. ./lib/node.sh
. ./lib/old_data.sh

last=$(printf '%s\n' "$data"/set-aside-*/identity | sort -V | tail -n 1)
last=${last%/*}
if [ ! -e "$last/identity" ] || [ ! -e "$file.${last##*/}" ]; then
    fail "the data in $last is not complete"
fi

stop_node
unfinished=$(as_node mktemp -d "$last/unfinished-join.XXXXXX") || exit
as_node find "$data/" -mindepth 1 -maxdepth 1 ! -name 'set-aside-*' ! -name lost+found -exec mv -t "$unfinished" {} + || exit
as_node find "$last" -mindepth 1 -maxdepth 1 ! -name 'unfinished-join.*' ! -name report.txt ! -name identity \
    -exec cp -a -t "$data" {} + || exit
# Until a recovery clears this mark, the node serves nobody, and forms no majority with other old nodes.
as_node touch "$data/left-out" || exit
cp -pT "$file.${last##*/}" "$file" || exit
sync -f "$data" "$file" || exit
as_node cp -pT "$last/identity" "$data/identity" || exit
restart_node || fail "quadhsmd does not start with the data of $last: see \`journalctl -u quadhsmd\` there"
