# shellcheck shell=sh
# Prints a gateway's certificate request. It stays the same, because officers approve its hash.
: "${name?}" # of the client
. ./lib/gateway.sh

if [ ! -s "$home/request.csr" ]; then
    as_gateway quadhsm client request --dir "$home" --out "$home/request.csr" -- "$name" >/dev/null || exit
fi
as_gateway cat "$home/request.csr"
