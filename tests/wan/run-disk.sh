#!/bin/bash
# Disks hang while an application signs and every use is recorded: first the leader's whole disk, then one file of the
# control thread. The simulator has the other roles and layouts, and bounds the pause. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/../operate/lib.sh"

logged() { # NODE PATTERN
    grep -qE "$2" "$work/$1.log"
}
make_key() { # LABEL
    key generate --type ec:P-256 --label "$1"
}
# The client "near" reaches only alpha, and gives up soon.
near() { # COMMAND...
    as_client near "$@"
}
refuses_changes() {
    near make_key refused 2>&1 | grep 'the disk of this node has stalled'
}
stalls_logged() {
    grep -c 'error disk stalled: ' "$work/alpha.log"
}
more_stalls_logged() { # COUNT
    [ "$(stalls_logged)" -gt "$1" ]
}
disk_finding='^quadhsm_finding\{finding="disk_stalled",member="alpha"'
metrics() {
    python3 -c 'import http.client
server = http.client.HTTPConnection("127.0.0.1", 7603, timeout=20)
server.request("GET", "/metrics")
answer = server.getresponse()
assert answer.status == 200, answer.status
print(answer.read().decode())'
}

wan_timing=
node_config alpha east hsm "metrics:" "  local: 127.0.0.1:7603"
node_config beta east hsm
node_config omega north witness
run cluster_make alpha beta omega
run app_prepare
run officer partition rules apps --audit all
run client_make near apps
run wan_client near west
run wan_cut near beta
echo "timeout_ms: 2000" >>"$work/near/client.yaml"
run nodes_catch_up alpha beta
run app_start
given_leader alpha

# The pattern also covers the node's log. A new leader still logs and applies entries, which would block its control
# thread, as in the second part. So the buffered writes hang only when the node has noticed the stall.
disk_stall alpha
check "the leader logs that its disk stalls" soon logged alpha "error disk stalled: .* dir=$work/alpha;"
disk_block alpha "$work/alpha"
check "a key is made while the leader's disk hangs" make_key first
check "another node leads" soon node_leads beta
check "the application signs there" soon app_at beta
check "the stalled node still answers" soon prints '"leading": *false' node_status alpha
check "the status names its disk" soon prints 'disk of alpha' "$quadhsm" cluster status
check "it sends changes away" soon refuses_changes
check_refused "it is not chosen for a transfer" 1 'its disk has stalled' officer cluster transfer alpha
disk_mend alpha
check "it logs the end of the stall" soon logged alpha "info disk recovered: .* dir=$work/alpha$"
check "it did not blame the other nodes" not logged alpha 'alone:'
check "it returns by itself" soon node_lead alpha

# A blocked node has only the figures of the previous scrape, as it would have with Prometheus.
check "its metrics no longer name the disk" soon prints_no "$disk_finding" metrics
disk_block alpha "$work/alpha/certain"
check "a key is made while the leader's control thread blocks" make_key second
check "the node logs that" soon logged alpha 'disk stalled: the control thread'
check "and its metrics name the disk" soon prints "$disk_finding" metrics
process_signal alpha TERM
check "it sends changes away" soon refuses_changes
check "the application still signs" soon app_signs_more
check "the node can be stopped" soon logged alpha 'node stopped: an orderly stop took more than'
process_wait alpha
check "with the status of a disk error" test $? = 70
disk_mend alpha
check "and starts again" node_start alpha

# All writes hang from the start, also the first line about the stall. The control thread may block or not.
given_leader alpha
stalls=$(stalls_logged)
disk_stall alpha
disk_block alpha "$work/alpha"
check "a key is made while the leader's log hangs too" make_key third
check "it sends changes away" soon refuses_changes
disk_mend alpha
check "it has logged the stall" soon more_stalls_logged "$stalls"

run app_ask
check "no signature failed" test "$app_failed" = 0
finish
