#!/bin/bash
# Half of a pair is lost for good. The other node becomes a cluster of its own, takes a new second node, and the
# lost one is refused when it comes back after all. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

recover() { # OPTION...
    "$quadhsm" cluster recover --config "$work/alpha.yaml" --daemon "$bin/quadhsmd" "$@"
}

recovery_is_one_event() {
    officer audit list --operation cluster_recover --json >"$work/events" &&
        [ "$(grep -c "survivor=alpha .* generation=$generation\"" "$work/events")" = 1 ] &&
        grep -E '"number": *[0-9]{16}' "$work/events"
}

asks_after_removal() {
    sed '1,/was removed/d' "$work/rho.log" | grep 'locked: '
}

run cluster_pair
run app_prepare
run nodes_catch_up alpha beta
run node_kill beta
mv "$work/beta" "$work/beta.old"
check "alpha knows that it is alone" soon prints "alone: no majority" node_control status alpha
QUADHSM_CONFIG=$work/admin/app.yaml check_refused "without beta nothing can be changed" 5 "majority" key generate --type ec:P-256 --label lonely
check_refused "a running node is not recovered" 1 "alpha" recover --yes
run node_stop alpha
check_refused "nor without a question" 2 "give --yes" recover
check "the node says what it has" prints "leaves out beta" recover --show
check "and that shares must unlock it" prints "have the shares ready" recover --show
check "also as JSON" prints '"last_index": [1-9]' recover --show --json
check "it is recovered" prints "recovered: generation [0-9]{10,}" recover --yes
generation=$(sed -n 's/^recovered: generation //p' "$work/printed")
run node_start alpha
check "it starts, and shares unlock it" node_unlock alpha
check "and its log says that others should join" soon grep -q "the cluster was recovered and has only this node" "$work/alpha.log"
check "and makes keys" soon key generate --type ec:P-256 --label after
check "the old key is there" key show key
check "the audit trail has the recovery once, and its numbers have jumped" soon recovery_is_one_event
check "the earlier log is kept" ln "$work/alpha/raft.before-recover-1/metadata1" "$work/linked"
run approved "$quadhsm" zeroize key after --partition "$partition" --pin-file "$pins/co" --yes
check "until a key is zeroized" soon test ! -e "$work/alpha/raft.before-recover-1"
check "a file with another name is not overwritten" grep -qaP '[^\x00]' "$work/linked"

cp "$work/beta.yaml" "$work/returned.yaml"
sed -i "s|^data: .*|data: $work/beta.old|" "$work/returned.yaml"
process_start returned "$bin/quadhsmd" --config "$work/returned.yaml"
check "the lost node comes back and is refused" soon grep -q "generation" "$work/returned.log"
check "its log says what to do" soon grep -q "left out by a recovery.*node replace" "$work/returned.log"
process_stop returned
check "a new one takes its place" officer node replace beta --yes --out "$work/beta.token"
run node_start beta
check "and joins" node_control join beta --token-file "$work/beta.token"
check "both vote" soon voters 2
check "keys are made with both" soon key generate --type ec:P-256 --label last

node_config rho west replica
run node_join rho
run node_await_ready rho
run officer cluster unlock-policy --members deny
run nodes_catch_up alpha beta
run node_stop rho
run node_start rho
run soon grep -q 'refuse to give' "$work/rho.log"
run officer node remove rho --yes
check "a node that the policy has refused logs its later removal" soon grep -q 'was removed' "$work/rho.log"
run node_kill alpha
run node_kill beta
check "and then asks nobody, because an old node might give the key" not wait_for 5 asks_after_removal
run node_stop rho
run node_start alpha && run node_start beta && run node_unlock alpha
run "$quadhsm" cluster recover --config "$work/rho.yaml" --daemon "$bin/quadhsmd" --yes
: >"$work/rho.log"
run node_start rho
check "a recovered node is refused by the old cluster" soon grep -q 'refuse to give' "$work/rho.log"
check "and is not told to give up its data" not grep 'move its data directory away' "$work/rho.log"
run node_unlock rho
run node_stop rho
: >"$work/rho.log"
run node_start rho
run soon grep -q 'refuse to give' "$work/rho.log"
check "nor at its next start" not grep 'move its data directory away' "$work/rho.log"
finish
