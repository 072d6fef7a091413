#!/bin/bash
# An import fills a thin line, first from the leader's region and then from the other one. It gets "busy", the status names its
# partition, and its client can be revoked. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/wan/distance.sh
. "$(dirname "$0")/distance.sh"

import_start() { # CLIENT
    process_start "$1" env QUADHSM_CONFIG="$work/$1/client.yaml" "$bin/tests/wan/qh-import" "$(cat "$pins/co")" 64
}

import_says() { # CLIENT PATTERN
    grep -Eq "$2" "$work/$1.log"
}

imports_on() { # CLIENT COUNT: has it stored more objects than these?
    [ "$(grep -c '^stored' "$work/$1.log")" -gt "$2" ]
}

floods() { # CLIENT
    run import_start "$1"
    timed "$1: the excess is refused as busy" wait_for 90 import_says "$1" '^busy: .*the change was not made'
    timed "$1: the status names the partition" soon prints 'changes of the partition apps fill the line' "$quadhsm" cluster status
    timed "$1: the import goes on" soon imports_on "$1" "$(grep -c '^stored' "$work/$1.log")"
    timed "$1: another partition makes a key" "$quadhsm" key generate --partition shop --pin-file "$pins/co" --type aes:256 --label "$1"
    timed "$1: the client is revoked" officer client revoke "$1" --yes
    process_stop "$1" KILL
    timed "$1: changes work after the import" key_make
    timed "$1: the finding ends" soon is_healthy
}

node_config alpha east hsm
node_config gamma west hsm
run cluster_make alpha gamma
run partition_make apps
run partition_make shop
run client_make near apps
run client_make far apps
run wan_client near east
run wan_client far west
run admin_move east
given node_leads alpha -- officer cluster transfer alpha
run wan_link east west 40 0 1000

floods near
floods far
finish
