# shellcheck shell=sh
# Replaces a gateway's client.yaml, which it reads only when it starts.
: "${client?}"  # the new content
: "${restart?}" # yes or no
. ./lib/gateway.sh

make_gateway_lock
printf %s "$client" | put client.yaml || exit
[ "$restart" = no ] || systemctl restart quadhsm-gateway </dev/null
