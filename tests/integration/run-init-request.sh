#!/bin/bash
# `node init --csr` founds a cluster through standard input and output, and can be repeated.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

init() { # CLUSTER [OPTION...]
    node_control init alpha --cluster "$1" --admin admin "${@:2}"
}

init_by_pipe() { # OUTPUT
    cat "$so_password" "$work/admin.csr" | init test --password-file - --csr - >"$work/$1"
}

node_config alpha east hsm
run node_start alpha
run "$quadhsm" client request admin --dir "$work/admin" --out "$work/admin.csr"
run "$quadhsm" client request admin --dir "$work/other" --out "$work/other.csr"
check_refused "init needs a folder or a request" 2 "either --out" init test
check_refused "but not both" 2 "either --out" init test --csr "$work/admin.csr" --out "$work/admin"
check_refused "a file that is no request is refused" 1 "certificate request" \
    init test --csr "$so_password" --password-file "$so_password"

check "password and request pass through one pipe" init_by_pipe first.pem
sed '/END CERTIFICATE/q' "$work/first.pem" >"$work/admin/client.crt"
sed '1,/END CERTIFICATE/d' "$work/first.pem" >"$work/admin/ca.crt"
printf 'endpoints: ["%s.1:7600"]\nca: ca.crt\ncertificate: client.crt\nkey: client.key\n' "$net" >"$QUADHSM_CONFIG"
check "the printed certificates and the password work" patiently partition create apps --password-file "$so_password"

run node_stop alpha
run node_restart alpha
check "init can be repeated after a restart" init_by_pipe second.pem
check "and prints the same" cmp "$work/first.pem" "$work/second.pem"
check "also as JSON" prints '"ca": "-----BEGIN CERT' init test --csr "$work/admin.csr" --json
check_refused "another key gets no certificate" 1 "in a cluster already" init test --csr "$work/other.csr"
check_refused "nor does another cluster's name" 1 "in a cluster already" init other --csr "$work/admin.csr"
finish
