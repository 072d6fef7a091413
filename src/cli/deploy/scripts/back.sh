# shellcheck shell=sh
# Gives a node its former configuration back, and restarts it.
. ./lib/node.sh

cp -pT "$file.old" "$file.applied" || exit
mv -fT "$file.old" "$file" || exit
restart_node
