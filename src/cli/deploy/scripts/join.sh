# shellcheck shell=sh
# Lets an empty node join the cluster. The token comes on standard input.
. ./lib/base.sh

exec quadhsm node join --token-file - --json
