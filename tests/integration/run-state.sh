#!/bin/bash
# With `state`, the files of a node are not beside its configuration, and a join checks the folder first.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

mkdir "$work/alpha-state"
node_config alpha east hsm "state: $work/alpha-state"
node_config omega north witness "state: $work/omega-state"
node_config beta east hsm
run cluster_make alpha beta
check "the counters are in the folder" soon test -s "$work/alpha-state/alpha.counters"

run node_start omega
run officer cluster token --witness --out "$work/omega.token"
check_refused "a join needs the folder" 1 "folder of state" node_control join omega --token-file "$work/omega.token"
check "and the cluster has not listed the node" prints_no omega "$quadhsm" node list
mkdir "$work/omega-state"
check "the same token works afterwards" node_control join omega --token-file "$work/omega.token"
check "the key file is in the folder" test -s "$work/omega-state/omega.tls-key"
run node_stop omega
check "the node finds it at its next start" node_restart omega
for file in alpha.counters omega.counters omega.tls-key; do
    check "$file is not beside the configuration" test ! -e "$work/$file"
done

check "the configuration opens the node" "$bin/quadhsmd" --config "$work/omega.yaml" --check
run mv "$work/omega-state/omega.tls-key" "$work/kept.key"
check_refused "but not without that file" 1 "omega.tls-key" "$bin/quadhsmd" --config "$work/omega.yaml" --check
check "a data node's key file is tried too" "$bin/quadhsmd" --config "$work/alpha.yaml" --check
sed "s|/alpha.key|/beta.key|" "$work/alpha.yaml" >"$work/edited.yaml"
check_refused "so that another key is noticed" 1 "does not open the node" "$bin/quadhsmd" --config "$work/edited.yaml" --check

node_config inner north witness "state: $work/inner/state"
check_refused "the folder must be outside of the data" 1 "is in the data directory" "$bin/quadhsmd" --config "$work/inner.yaml" --check
node_config inner north witness "state: $work/inner-state"
check "but its name may begin like that one" "$bin/quadhsmd" --config "$work/inner.yaml" --check
finish
