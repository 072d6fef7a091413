#!/bin/bash
# Lists of users and credentials that are larger than one answer. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

users=570 # with 64 gateways of 57 characters each, either list has more than 2 MiB
gateways=()

as_po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }

gateways_enroll() {
    local name

    for name in $(seq -f g%056g 64); do
        officer client enroll "$name" --gateway --partition apps --out "$work/$name" || return
        gateways+=(--gateway "$name")
    done
}

users_add() {
    local name

    for name in $(seq -f u%g "$users"); do
        as_po user add "$name" --role cu "${gateways[@]}" && as_po credential add "$name" --role cu --token || return
    done
}

has_rows() { # COUNT COMMAND...: each row stands once
    "${@:2}" --json | python3 -c 'import json, sys
rows = [json.dumps(row) for row in json.load(sys.stdin)]
print(len(rows), len(set(rows)))' | grep -x "$1 $1"
}

node_config alpha east hsm
run node_init alpha
run partition_make apps
run gateways_enroll
run users_add
check "all users are listed, and the three shared PINs" has_rows $((users + 3)) as_po user list
check "all credentials are listed" has_rows "$users" as_po credential list
check "one user has only the own credential" has_rows 1 as_po credential list "u$users"
check "the cluster's list has only its two officers" has_rows 2 officer user list
finish
