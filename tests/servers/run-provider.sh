#!/bin/bash
# doc/guides/provider.md, and the module in the hosts of Debian 13: beside jemalloc and tcmalloc, and while OpenSSL 3.5 reads its
# configuration.
# shellcheck source=tests/servers/lib.sh
. "$(dirname "$0")/lib.sh"
servers_connect web root nginx
configured=OPENSSL_CONF=/etc/quadhsm/openssl.cnf

signs() { # [NAME=VALUE...]
    rm -f other.sig && inside "$configured" "$@" openssl dgst -sha256 -sign demo.key -out other.sig demo.csr &&
        openssl dgst -sha256 -verify demo.pub -signature other.sig demo.csr
}

# The module used to wait 1.5 s in each request for its own thread.
loads_early() {
    sed '/^pkcs11-module-path/a pkcs11-module-load-behavior = early' "$root/etc/quadhsm/openssl.cnf" >early.cnf &&
        inside OPENSSL_CONF=early.cnf QUADHSM_LOG=trace openssl version 2>trace &&
        sed -n 's/.*request .* in \([0-9]*\) us$/\1/p' trace | awk '{ print } $1 < 1400000 { quick++ } END { exit !NR || quick < NR }'
}

spends_a_try() {
    fails_with 4 'wrong PIN' inside quadhsm key list --pin-file "$pins/po"
}

check "a key is made" follow 'key generate'
check "its file is written" follow 'key uri'
run follow export
check "openssl reads the file" follow 'openssl req'
run key public demo --out demo.pub
check "the request has the key" diff demo.pub <(openssl req -in demo.csr -verify -noout -pubkey)
check "openssl takes a URI" follow 'openssl dgst'
check "its signature is right" openssl dgst -sha256 -verify demo.pub -signature demo.sig demo.csr

for allocator in libjemalloc.so.2 libtcmalloc_minimal.so.4; do
    check "a host with $allocator signs" signs LD_PRELOAD="$libraries/$allocator"
    check "that allocator is there" test -e "$root$libraries/$allocator"
done
check "no request waits if the provider loads the module early" loads_early
check "such a host signs" signs OPENSSL_CONF=early.cnf

for _ in {1..9}; do
    run settled spends_a_try
done
check "the provider does not use the last try" not signs
run settled patiently role unlock --partition web --role co --pin-file "$pins/po"
check "it signs again after role unlock" signs
guide_close
finish
