#!/bin/bash
# Applications on a wide-area network: far from all nodes, behind a forgetful firewall, and next to a node that is
# cut off or whose disk hangs. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"

application() { # CLIENT LABEL [OPTION...]
    as_client "$1" "$bin/tests/integration/qh-client" --partition apps --pin-file "$pins/cu" --label "${@:2}"
}
signatures_of() { # CLIENT
    officer audit list --operation sign --client "$1" --json | grep -c '"node"'
}
# Sets made, lost and node.
app_ask() {
    echo >&"${APP[1]}" && read -r -t 30 _ made _ lost _ _ _ node <&"${APP[0]}"
}
app_has_made() { # COUNT
    app_ask && [ "$made" -ge "$1" ]
}
app_uses() { # PATTERN
    app_ask && [[ $node =~ $1 ]]
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm
run cluster_make alpha beta gamma
run partition_make apps
run officer partition rules apps --audit all
run key generate --type ec:P-256 --label key
for client in far near; do
    run client_make "$client" apps
done
run wan_client far south
run wan_client near west
run nodes_catch_up alpha beta gamma

run wan_link far east 400
run wan_link far west 400
check "an application signs at a distance of 400 ms" application far key --once
check "and the nodes have made one signature" test "$(signatures_of far)" -eq 1
run wan_spread_losses
run wan_link far east 400 2
run wan_link far west 400 2
application far key --once >"$work/far.log" 2>&1 &
lossy=$!

run wan_link near east 100
coproc APP { application near key --threads 2 2>"$work/near.log"; }
run soon app_uses gamma
check "it also signs with 2 % loss" wait "$lossy"

run wan_cut gamma east
run soon app_uses 'alpha|beta'
check "an application leaves a node that is cut off, and no call fails" test "$lost" -eq 0
run soon key generate --type ec:P-256 --label late
run nodes_catch_up alpha beta
run soon prints '"leader": *""' node_status gamma
check "a new process next to that node finds the newest key" application near late --once

run wan_unlink gamma east
check "the application returns when the node is current again" soon app_uses gamma

disk_stall gamma
run soon key generate --type ec:P-256 --label later
check "it leaves a node whose disk hangs" soon app_uses 'alpha|beta'
check "and so does a new process, once the node has noticed the stall" soon application near later --once
disk_mend gamma

run app_ask
run wan_forget
check "signing goes on when a firewall forgets all connections" soon app_has_made $((made + 10))
check "and no call fails" test "$lost" -eq 0
input=${APP[1]}
exec {input}>&-
# shellcheck disable=SC2153 # coproc sets it
wait "${APP_PID:-}"
finish
