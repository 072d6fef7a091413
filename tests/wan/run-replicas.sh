#!/bin/bash
# Two replicas far from the voters, and an application beside them. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
# shellcheck source=tests/wan/world.sh
. "$top_srcdir/tests/wan/world.sh"

# If the replicas counted, the two voters would be no majority.
node_config alpha east hsm
node_config beta east hsm
node_config gamma west replica
node_config delta west replica
run cluster_make alpha beta gamma delta
run partition_make apps
run key generate --type ec:P-256 --label key
run world_client home east
run world_client abroad west
run nodes_catch_up alpha beta gamma delta
run wan_link east west 200

app_start abroad "$bin"
check "an application signs at a replica beside it" soon app_uses 'gamma|delta'
run wan_cut abroad east
check "one that reaches only replicas makes keys, and finds and uses each at once" \
    prints ' (gamma|delta)$' writer abroad change 4

run wan_cut east west
check "replicas that are cut off hold up no change" writer home change 3
app_uses '.*' >/dev/null # forgets the signatures before the cut
check "and the application signs without any link to a voter" soon app_uses 'gamma|delta'
check "so does a new process" signs_once abroad
run wan_link east west 200
run wan_unlink abroad east
check "the replicas catch up afterwards" nodes_catch_up alpha beta gamma delta

node_freeze gamma
node_freeze delta
check "frozen replicas hold up no change" writer home change 3
check "the application moves to a voter" soon app_uses 'alpha|beta'
node_thaw gamma delta
check "and returns" soon app_uses 'gamma|delta'
check "none of its calls has failed" app_stop
finish
