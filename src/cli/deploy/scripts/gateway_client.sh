# shellcheck shell=sh
# Stores the files with which a gateway reaches the cluster.
: "${ca?}" "${certificate?}" "${client?}" # their contents
. ./lib/gateway.sh

printf %s "$ca" | put ca.crt || exit
printf %s "$certificate" | put client.crt || exit
# This comes last, because it shows that the client is complete.
printf %s "$client" | put client.yaml
