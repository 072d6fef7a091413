#!/bin/bash
# Lists of users and credentials that are larger than one answer. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

users=690 # With 570 that have 64 gateways of 57 characters, either list has more than 2 MiB.
gateways=()

as_po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }

gateways_enroll() { # NAME...
    local name

    gateways=()
    for name in "$@"; do
        officer client enroll "$name" --gateway --partition apps --out "$work/$name" || return
        gateways+=(--gateway "$name")
    done
}

users_add() { # FIRST LAST
    local name

    for name in $(seq -f u%g "$1" "$2"); do
        as_po user add "$name" --role cu "${gateways[@]}" && as_po credential add "$name" --role cu --token || return
    done
}

has_rows() { # COUNT COMMAND...: each row stands once
    "${@:2}" --json | python3 -c 'import json, sys
rows = [json.dumps(row) for row in json.load(sys.stdin)]
print(len(rows), len(set(rows)))' | grep -x "$1 $1"
}

# A client that spreads its requests gets the pages from both nodes.
always_has_rows() { # COUNT COMMAND...
    for _ in $(seq 20); do
        QUADHSM_CONFIG=$work/admin/spread.yaml has_rows "$@" || return
    done
}

released_find f284199a || skip "$released"
node_daemon=([alpha]=$released/quadhsmd)
run cluster_pair
run partition_make apps
run gateways_enroll {a..z} a{a..z} b{a..l}
run users_add 1 120
run nodes_catch_up alpha beta
{ cat "$QUADHSM_CONFIG" && echo 'spread: true'; } >"$work/admin/spread.yaml"
check "beside an older node, users with short names of gateways are listed once" always_has_rows 123 as_po user list
check "and so are their credentials" always_has_rows 120 as_po credential list

run node_stop alpha
node_daemon=()
run node_restart alpha
mapfile -t names < <(seq -f g%056g 64)
run gateways_enroll "${names[@]}"
run users_add 121 "$users"
run nodes_catch_up alpha beta
check "all users are listed, and the three shared PINs" has_rows $((users + 3)) as_po user list
check "all credentials are listed" has_rows "$users" as_po credential list
check "one user has only the own credential" has_rows 1 as_po credential list "u$users"
check "the cluster's list has only its two officers" has_rows 2 officer user list
finish
