# shellcheck shell=sh
# Calls the cluster as a gateway's client. Prints "{}" if that works, and otherwise the error as JSON.
: "${client?}" # a client.yaml to use in place of the gateway's own
. ./lib/gateway.sh

trial=$(as_gateway mktemp "$home/probe.XXXXXX") || exit
trap 'rm -f "$trial"' EXIT
printf %s "$client" | sed '/^cache:/d' | put "${trial##*/}" || exit
if error=$(as_gateway quadhsm random 1 --json --config "$trial" 2>&1 >/dev/null </dev/null); then
    echo '{}'
else
    printf '%s\n' "$error" | sed -n '/^{/,$p'
fi
