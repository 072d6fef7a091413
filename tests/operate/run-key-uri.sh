#!/bin/bash
# The file of `quadhsm key uri`. tests/servers/ gives such files to pkcs11-provider.
#
# Not on production.sh: it tests only the words of commands, on one node.
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need openssl
partition=apps
run cluster_single
run partition_make apps
cd "$work" || exit 1

# Prints the type and the value of each element.
elements() { # FILE
    openssl asn1parse -in "$1" | sed -E 's/.*(cons|prim): //; s/ +:/:/; s/ +$//' | paste -s -d '|'
}

holds() { # KEY URI
    key uri "$1" --out uri.pem && [ "$(head -n 1 uri.pem)" = '-----BEGIN PKCS#11 PROVIDER URI-----' ] &&
        diff <(echo "SEQUENCE|VISIBLESTRING:PKCS#11 Provider URI v1.0|UTF8STRING:$2") <(elements uri.pem)
}

run key generate --type ec:P-256 --label site --id 41ff
check "the URI names the key by its id and label" holds site 'pkcs11:token=apps;id=%41%FF;object=site;type=private'
check "JSON has the URI" prints '"uri": "pkcs11:token=apps;id=%41%FF;object=site;type=private"' key uri site --json
run key generate --type ec:P-256 --label 'a b;c%' --id 41ff
check "a label is escaped" holds 'a b;c%' 'pkcs11:token=apps;id=%41%FF;object=a%20b%3Bc%25;type=private'
run key generate --type ec:P-256 --label long --id "$(printf '5a%.0s' {1..64})"
check "a long URI is encoded" holds long "pkcs11:token=apps;id=$(printf '%%5A%.0s' {1..64});object=long;type=private"
for form in PEM DER; do
    run openssl genpkey -algorithm ed25519 -outform "$form" -out real.key
    run cp real.key copy.key
    check_refused "a real key in $form is not replaced" 1 'move it away first' key uri long --out real.key
    check "it is as it was" cmp real.key copy.key
done
cat uri.pem copy.key >both.key
check_refused "nor is one that follows a URI" 1 'move it away first' key uri long --out both.key
: >empty.key
check "an empty file is replaced" key uri long --out empty.key

twin=$(key generate --type ec:P-256 --label site --id 41ff --json | sed -n 's/.*"object": "\(.*\)".*/\1/p' | tail -n 1)
check_refused "a key with a twin has no URI" 1 'would not find only this key' key uri "$twin" --out twin.pem
check "and gets no file" test ! -e twin.pem
run key generate --type aes:256 --label data
check_refused "a secret key has none" 1 'name a key pair' key uri data
finish
