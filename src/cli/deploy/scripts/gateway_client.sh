# shellcheck shell=sh
# Stores the files with which a gateway reaches the cluster.
: "${ca?}" "${certificate?}" "${client?}" # their contents
. ./lib/gateway.sh

make_gateway_lock
# Without this mark, `deploy replace` would take the gateway for a broken one until its first start.
put unstarted </dev/null || exit
printf %s "$ca" | put ca.crt || exit
printf %s "$certificate" | put client.crt || exit
# This comes last, because it shows that the client is complete.
printf %s "$client" | put client.yaml
