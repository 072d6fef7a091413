#!/bin/bash
# A region of a quad is lost for good. The keys stay usable, one of the survivors becomes a cluster of its own, the
# other one rejoins it, and the lost region is built again at other addresses. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

replace() { # NAME: its successor has an empty disk
    rm -f "$work/$1.token"
    officer node replace "$1" --yes --out "$work/$1.token"
}

join() { # NAME
    node_start "$1" && node_control join "$1" --token-file "$work/$1.token"
}

run cluster_quad
run app_prepare
run nodes_catch_up alpha beta gamma delta
app_start
app_tell "all is well"
disk_lose gamma
disk_lose delta
app_tell "region west is lost"
for node in alpha beta; do
    check "$node knows that there is no majority" soon prints "alone: no majority" node_control status "$node"
done
QUADHSM_CONFIG=$work/admin/app.yaml check_refused "changes have to wait" 5 "majority" key generate --type ec:P-256 --label lonely
run node_stop alpha
app_tell "alpha stops for the recovery"
check "alpha becomes a cluster of its own" prints "recovered: generation [0-9]{10,}" "$quadhsm" cluster recover --yes \
    --config "$work/alpha.yaml" --daemon "$bin/quadhsmd"
check "it starts, and beta gives it the key" node_restart alpha
check "and makes keys" soon key generate --type ec:P-256 --label after
app_tell "alpha is recovered"
check "beta, which still serves the application, is replaced" replace beta
disk_lose beta
app_tell "beta stops"
check "beta joins with an empty disk" join beta
check "both vote" soon voters 2

for node in gamma delta; do
    check "$node is replaced" replace "$node"
    run node_move "$node" "10${node_number[$node]}"
    check "its successor joins at another address" join "$node"
done
check "all four vote" soon voters 4
app_tell "the region is built again"
check "keys are made" soon key generate --type ec:P-256 --label last

run nodes_catch_up alpha beta gamma delta
node_kill alpha beta
check "the new region signs alone" soon app_signs_more
app_tell "the old region is lost, too"
app_finish
finish
