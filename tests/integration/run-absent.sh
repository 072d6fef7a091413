#!/bin/bash
# Replicas and witnesses that were off while the voters were replaced or moved catch up by themselves, and
# removed replicas learn of their removal.
# shellcheck source=tests/lib/cluster.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"

# Runs a command with the officer's client at one node.
at() { # NODE COMMAND...
    local config=$work/admin/at.yaml

    rm -f "$work/admin/endpoints.cache"
    sed "s/$net\.1:7600/$net.${node_number[$1]}:7600/" "$QUADHSM_CONFIG" >"$config" &&
        QUADHSM_CONFIG=$config "${@:2}"
}

ends_as_removed() { # NAME
    wait_for 60 not process_runs "$1" && grep -q 'this node was removed' "$work/$1.log"
}

# Starts a node, which must get the changes that it has missed and a new one.
returns() { # NAME
    local revision

    revision=$(node_revision beta) && node_start "$1" && wait_for 60 node_has "$1" "$revision" &&
        at beta officer partition create "p$revision" && nodes_catch_up beta "$1"
}

node_config alpha east hsm
node_config beta east hsm
node_config r1 west replica
node_config r2 west replica
run cluster_make alpha r1 r2
run nodes_catch_up alpha r1 r2
node_kill r1 r2

run node_join beta
run node_await_ready beta
run officer node remove r2 --yes
run at beta officer node remove alpha --yes
run ends_as_removed alpha
check "a replica catches up although it knows none of the present voters" returns r1
check "it names the leader that it did not know" grep -q 'did not know.*leader=beta' "$work/r1.log"

process_start r2 "$bin/quadhsmd" --config "$work/r2.yaml"
check "a replica that was removed while it was off learns that from another replica" ends_as_removed r2

node_kill r1
run node_stop beta
node_number[beta]=9
node_config beta east hsm
run node_restart beta
run soon grep -q "knows this node's new address" "$work/beta.log"
run at beta partition_make apps
check "a replica catches up although all voters have moved" returns r1

# Gives the lead to a new node while the witness is off.
leads_unknown() { # NAME
    node_config "$1" north hsm
    node_kill omega
    at beta node_join "$1" && soon at beta officer cluster transfer "$1"
}

node_config omega north witness
run at beta officer node promote r1 --yes
run at beta node_join omega
run leads_unknown gamma
check "a witness catches up under a leader that it does not know" returns omega

run leads_unknown delta
run at beta officer node demote r1 --yes
run at beta officer node demote beta --yes
node_kill gamma
run node_start omega
check "its vote elects a candidate that it does not know" soon at beta officer partition create elected

run at beta officer node remove r1 --yes
check "a running replica learns that it was removed" ends_as_removed r1
finish
