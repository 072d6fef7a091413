# shellcheck shell=sh
# Prints a gateway's certificate request. It stays the same, because officers approve its hash.
# The files of a former client are moved aside first, so that the request is for a new key.
: "${name?}" # of the client
. ./lib/gateway.sh

# The two files that show a former client move last.
set_aside() {
    systemctl stop quadhsm-gateway </dev/null || exit
    aside=$(as_gateway mktemp -d "$home/old-XXXXXX") || exit
    for old in request.csr client.key ca.crt endpoints.cache client.crt client.yaml; do
        [ ! -e "$home/$old" ] || as_gateway mv "$home/$old" "$aside" || exit
    done
}

make_gateway_lock
if [ -e "$home/client.crt" ] || [ -e "$home/client.yaml" ]; then
    set_aside
fi
if [ ! -s "$home/request.csr" ]; then
    as_gateway quadhsm client request --dir "$home" --out "$home/request.csr" -- "$name" >/dev/null || exit
fi
as_gateway cat "$home/request.csr"
