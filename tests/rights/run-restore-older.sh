#!/bin/bash
# A cluster goes back to the release ccef57a9, and then gets a partition from a newer backup. An older node would ignore the rights
# of a limited user, so that user stays out until the upgrade. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"

released_find ccef57a9 || skip "$released"

po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }
restore() { officer backup restore-partition "$work/new.qhbackup" apps --recovery "$work/recovery.txt" --users --yes; }

use_build() { # FOLDER
    node_daemon[alpha]=$1/quadhsmd
    node_command[alpha]=$1/quadhsm
}

upgrade() {
    use_build "$bin"
    node_stop alpha && node_restart alpha && soon prints "format $(format_current), which all nodes read" "$quadhsm" cluster status
}

go_back() {
    use_build "$released"
    node_stop alpha && rm -r "$work/alpha" &&
        "$released/quadhsm" backup restore "$work/old.qhbackup" --config "$work/alpha.yaml" --recovery "$work/recovery.txt" \
            --daemon "$released/quadhsmd" --yes &&
        node_restart alpha && soon node_leads alpha
}

use_build "$released"
run cluster_single
run partition_make apps
run officer backup secret --out "$work/recovery.txt"
run "$quadhsm" backup create "$work/old.qhbackup"
run upgrade
run po user add shop --role cu --program --allow encrypt:orders
run po user add free --role cu --program
run "$quadhsm" backup create "$work/new.qhbackup"
run go_back

check "the restore leaves the limited user out" prints 'user shop \(cu\), because a node is older' restore
check "so the older node lacks it" prints_no shop po user list
check "but has the unlimited one" prints free po user list
run upgrade
check "after the upgrade the limited user returns" prints 'user: shop \(cu\)' restore
check "with its rights" prints "encrypt on 'orders'" po rights list shop
finish
