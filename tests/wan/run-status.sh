#!/bin/bash
# The status, the check, the page and the metrics name each partial fault alike, and none of them says "healthy" meanwhile.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
need curl

watched_config() { # NAME REGION [LINE...]
    node_config "$1" "$2" hsm "metrics:" "  local: 127.0.0.1:$((7700 + ${#node_number[@]} + 1))" "${@:3}"
}

fetch() { # NODE PATH
    curl --silent --show-error --fail --max-time 5 "http://127.0.0.1:$((7700 + ${node_number[$1]}))$2"
}

node_finds() { # NODE FINDING MEMBER [PEER]
    prints "^quadhsm_finding\{finding=\"$2\",member=\"$3\",peer=\"${4:-}\"\}" fetch "$1" /metrics &&
        grep -q '^quadhsm_health{health="healthy"} 0' "$work/printed"
}

finds_only() { # NODE FINDING MEMBER
    node_finds "$@" && [ "$(grep -c "^quadhsm_finding{.*member=\"$3\"" "$work/printed")" = 1 ]
}

status_says() { # PATTERN
    prints "$1" "$quadhsm" cluster status && grep -q '^test  degraded: ' "$work/printed"
}

# Waits for the finding at NODE, which is cheap. Then all others must have it.
all_name() { # NODE PATTERN FINDING MEMBER [PEER]
    soon node_finds "$1" "${@:3}" && soon status_says "^$2.*: " && soon prints "<li><b>$2" fetch "$1" / &&
        soon fails_with 1 "^WARNING: $2" "$quadhsm" cluster check
}

is_healthy() {
    local node

    for node in alpha beta gamma; do
        wait_for 60 prints '^quadhsm_health\{health="healthy"\} 1' fetch "$node" /metrics || return 1
    done
    soon prints '^test  healthy: 3 of 3 voters, can lose 1 more$' "$quadhsm" cluster status
}

# The link between alpha and gamma is cut, so leadership returns from gamma by way of beta.
led_by_alpha() { # COMMAND...
    { ! node_leads gamma || node_lead beta; } && node_lead alpha && "$@"
}

gamma_join() {
    node_start gamma && officer cluster token >"$work/token" &&
        node_control join gamma --token-file "$work/token" --passphrase-file "$so_password"
}

wan_use_names
watched_config alpha east
watched_config beta west
watched_config gamma north "unlock:" "  method: passphrase"
run cluster_make alpha beta
run gamma_join
check "a cluster without a fault is healthy for all" is_healthy
given_leader alpha

run officer client enroll far --out "$work/far" --monitor
run wan_client far south
run wan_link far gamma 300
check "a node that is far only from the command is reached" prints '^test  healthy' as_client far "$quadhsm" cluster status

run wan_cut alpha gamma
check "a cut link of the leader is named" \
    all_name beta "the link between alpha and gamma is cut in both directions" link_cut alpha gamma
check "also by one end" soon node_finds alpha link_cut alpha gamma
check "and by the other" soon node_finds gamma link_cut alpha gamma
check "no further failure is promised" soon led_by_alpha status_says 'degraded: 2 of 3 voters, .* one more failure stops changes'
check "node status names the peer" soon prints '^gamma hears nothing from alpha: ' node_control status gamma
given_leader alpha
check_refused "a refused transfer names the link" 1 'its link to the leader is cut' officer cluster transfer gamma
run wan_unlink alpha gamma

node_freeze beta
check "a frozen node is told from a dead one" soon node_finds alpha silent beta
node_thaw beta
check "the cluster is healthy again" is_healthy

disk_stall beta
check "a stalled disk is named" all_name alpha "the disk of beta has stalled, and a write has waited" disk_stalled beta
check "the others do not call its node locked" soon finds_only alpha disk_stalled beta
check "they log the stall" soon grep -q 'the disk of a member has stalled: peer=beta voters=3 answering=2 can_lose=0' "$work/alpha.log"
check "its node names it too" soon prints '^the disk of beta has stalled' node_control status beta
check "whose metrics do not touch the disk" soon node_finds beta disk_stalled beta
check "not even for its free space" not grep quadhsm_data_free_bytes "$work/printed"
disk_mend beta
run is_healthy
check "the others log the end of the stall" soon grep -q 'the disk of a member works again: peer=beta' "$work/alpha.log"

disk_block beta "$work/beta/certain"
run officer cluster limits --partitions 20
check "a disk that blocks the control thread is named" soon node_finds beta disk_stalled beta
check "also by the status" soon status_says '^the disk of beta has stalled, and its control thread waits'
disk_mend beta

node_kill gamma
run node_start gamma
check "the others report a locked node" all_name alpha "gamma is locked" locked gamma
run node_control unlock gamma --passphrase-file "$so_password"

dns_break fail north.test
check "the command says which name it cannot resolve" soon status_says '^gamma has a host name that does not resolve here: '
check "so do the nodes" all_name alpha "beta cannot resolve the host name of gamma" unresolved beta
dns_mend
check "the cluster is healthy once more" is_healthy

given_leader alpha
disk_stall beta
run soon node_finds alpha disk_stalled beta
run soon officer node remove beta --yes
check "a removed node ends although its disk hangs" wait_for 60 fails_with 7 'Failed to connect' fetch beta /metrics
disk_mend beta

disk_stall gamma
run soon node_finds alpha disk_stalled gamma
check "a node of a pair names the disk of its peer" soon prints '^the disk of gamma has stalled' node_control status alpha
check "which advises no command that needs a majority" \
    soon prints '^the disk of gamma has stalled.* there; changes wait' node_control status gamma
check "the status tells the hung disk from a slow one" soon fails_with 5 '^test  no quorum: ' "$quadhsm" cluster status
check_refused "a pair with a disk that hangs removes no node" 5 'nothing was changed' officer node remove gamma --yes
disk_mend gamma
check "also not later" soon prints '^test  healthy: 2 of 2 voters' "$quadhsm" cluster status

node_kill alpha gamma
disk_stall gamma
lines=$(wc -l <"$work/gamma.log")
process_start gamma env QH_STALL="$work/gamma.stall" LD_PRELOAD="${LD_PRELOAD:-} $bin/tests/wan/.libs/stall.so" \
    "$bin/quadhsmd" --config "$work/gamma.yaml"
check "a node that starts on a disk that hangs names the disk" \
    soon prints "waits for its disk: dir=$work/gamma$" tail -n "+$((lines + 1))" "$work/gamma.log"
check "and logs the stall as an error" \
    soon prints "error disk stalled: opening the data directory .* dir=$work/gamma;" tail -n "+$((lines + 1))" "$work/gamma.log"
disk_mend gamma
check "a locked node that is alone does not claim to use keys" \
    soon prints '^alone: no majority of the voters answers$' node_control status gamma
finish
