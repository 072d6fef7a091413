#!/bin/bash
# A quad with a witness on five machines in three zones, under two applications: evictions, and the loss of a zone.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/containers/release.sh
. "$(dirname "$0")/release.sh"

is_in_zone() { # POD ZONE
    prints "^$2\$" kubectl get node "$(pod_field "$1" .spec.nodeName)" --output 'jsonpath={.metadata.labels.topology\.kubernetes\.io/zone}' &&
        prints "\"region\": ?\"$2\"" in_pod "$1" node status --json
}

all_are_in_their_zones() {
    is_in_zone hsm-0 east && is_in_zone hsm-1 east && is_in_zone hsm-2 west && is_in_zone hsm-3 west && is_in_zone hsm-4 north
}

# The applications are on the first machine, and the gateways in different zones.
kubernetes_start north east west east west
cat >values.yaml <<END
layout: quad
zones:
  - {name: east, storageClass: zone-east}
  - {name: west, storageClass: zone-west}
  - {name: north, storageClass: zone-north}
END
release_install 5 hsm-0,hsm-1=hsm-0,hsm-1,hsm-2,hsm-3 hsm-2=hsm-4
check "each pod is in its zone, which is also its node's region" all_are_in_their_zones
applications_start
check "each node is evicted" nodes_evict
check "no call has failed" no_call_failed

run kubectl delete pvc --wait=false data-hsm-3
run kubectl delete pod hsm-3
run wait_for 60 prints uninitialized in_pod hsm-3 node status
run forward_to hsm-2
check "a node that has lost its data is replaced" guide officer 'node replace' hsm-1=hsm-3
check "it is ready" wait_for 60 all_are_ready
check "it has stayed in its zone" all_are_in_their_zones

process_stop machine2 KILL
process_stop machine4 KILL
check "without the zone east, a key is made" wait_for 30 owner key generate --type aes:256 --partition shop --pin-file co.pin --label later
check "no call has failed" no_call_failed
finish
