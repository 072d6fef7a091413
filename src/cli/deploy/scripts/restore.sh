# shellcheck shell=sh
# Restores a cluster on an empty node, and starts it. The recovery secret and then the backup come on standard input.
# Neither is written to a file.
: "${size?}"       # of the secret in bytes
: "${public_key?}" # the audit key that the backup must be signed with, or empty
. ./lib/node.sh
. ./lib/job.sh

secret=$(head -c "$size")
make_lock
check_job

# The pipe with the secret becomes descriptor 3, and the backup is standard input again.
exec 4<&0
printf '%s\n' "$secret" |
    quadhsm backup restore - --recovery /dev/fd/3 --yes --json ${public_key:+--public-key "$public_key"} \
        3<&0 <&4 >/dev/null || exit
restart_node && await_leading && exit
fail "the restored node is not ready: see \`journalctl -u quadhsmd\` there"
