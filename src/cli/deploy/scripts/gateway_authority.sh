# shellcheck shell=sh
# Replaces a gateway's ca.crt, which it reads only when it starts.
: "${ca?}"      # the new content
: "${restart?}" # yes or no
. ./lib/gateway.sh

[ -e "$home/client.yaml" ] || exit 0
make_gateway_lock
! printf %s "$ca" | is_stored ca.crt || exit 0
printf %s "$ca" | put ca.crt || exit
[ "$restart" = no ] || [ "$(systemctl is-active quadhsm-gateway)" != active ] || systemctl restart quadhsm-gateway </dev/null
