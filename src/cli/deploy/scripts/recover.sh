# shellcheck shell=sh
# Makes a running node the only voter of its cluster, and unlocks it. The shares come on standard input. This is one
# script so that the node does not stay stopped or locked if the operator's command is killed.
: "${recover?}" # no: the node is recovered already
: "${size?}"    # of the shares in bytes; 0: the node needs none
: "${above?}"   # a generation that the new one must outrank
. ./lib/node.sh

shares=$(head -c "$size" && echo .)
[ ${#shares} -eq $((size + 1)) ] || fail 'the shares did not arrive whole'
make_lock

refusal=
if [ "$recover" = yes ]; then
    systemctl stop quadhsmd </dev/null || exit
    said=$(quadhsm cluster recover --yes --above "$above" 2>&1 >/dev/null </dev/null) || refusal=${said:-it failed}
    [ -n "$refusal" ] || printf '%s\n' "$said" >&2
    restart_node || fail "quadhsmd does not start: see \`journalctl -u quadhsmd\` there. $refusal"
fi

# This may fail because another survivor has unlocked the node first.
said=
[ "$size" = 0 ] || said=$(printf %s "${shares%.}" | quadhsm node unlock --share - 2>&1)
[ -z "$refusal" ] || fail "$refusal"
await_leading || fail "the node is not ready: see \`journalctl -u quadhsmd\` there. $said"
