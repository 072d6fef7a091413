# shellcheck shell=sh
# Prints a line with the SHA-256 of a gateway's client certificate, and then its client.yaml. It changes nothing.
. ./lib/gateway.sh

as_gateway sed -n '/^-----END/q; /^-----BEGIN/!p' "$home/client.crt" | base64 -d | sha256sum | cut -c 1-64
as_gateway cat "$home/client.yaml" || true
