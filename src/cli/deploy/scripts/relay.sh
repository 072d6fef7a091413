# shellcheck shell=sh
# Connects standard input and output with the node's control socket.
. ./lib/base.sh

exec quadhsm deploy relay
