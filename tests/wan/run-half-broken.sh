#!/bin/bash
# Changes continue and no call fails while links between the nodes are half broken:
# run-half-broken.sh [ROUND_TRIP_MS LOSS_PERCENT]. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/wan/distance.sh
. "$(dirname "$0")/distance.sh"

alpha_has_stayed() {
    node_leads alpha && [ "$(term_of alpha)" = "$term" ]
}

node_config alpha east hsm
node_config gamma west hsm
node_config omega north hsm
run cluster_make alpha gamma omega
run partition_make apps
run key generate --type ec:P-256 --label key
run admin_move west
echo 'region: west' >>"$work/admin/client.yaml"
run regions_link "${1:-60}" "${2:-0}"
run app_begin
given_leader alpha
term=$(term_of alpha)

run wan_bar gamma alpha
timed "a change succeeds whose node hears the leader and cannot reach it" rsa_make
run wan_unbar
run wan_cut alpha gamma
timed "a change succeeds whose node is cut off from the leader" key_make
run wan_unlink alpha gamma
if [ $# -gt 0 ]; then
    run soon is_healthy
    run wan_bar alpha gamma
    timed "a change succeeds whose node reaches the leader and does not hear it" rsa_make
    run wan_unbar
    run soon is_healthy
    run wan_one_way alpha gamma 0 100
    timed "a change succeeds whose node gets no packet from the leader" rsa_make
    run wan_unlink alpha gamma
fi
check "the node follows again" soon is_healthy
check "the leader has stayed" alpha_has_stayed

given_leader alpha
run wan_bar all alpha
timed "a change succeeds although the leader can only send" key_make
run wan_unbar
run soon is_healthy

run wan_forget
timed "a change succeeds after a firewall has forgotten all connections" key_make
check "the status names that fault" \
    soon prints '^the network forgot the connections from .* to .*: look for a firewall' "$quadhsm" cluster status
check "and so does a log" \
    soon grep -q 'warning the network has forgotten the connections to a peer' "$work"/{alpha,gamma,omega}.log
run soon is_healthy

# The ends of its connections are lost, as at a power failure.
run soon find_leader
name=$leader
for region in east west north; do
    run wan_cut "$name" $region
done
node_kill "$name"
run node_start "$name"
for region in east west north; do
    run wan_unlink "$name" $region
done
timed "a change succeeds after the leader has rebooted" key_make
check "the rebooted node takes part" soon is_healthy

check "the application still signs" soon app_signs_more
app_tell "with half-broken links"
check "no signature failed" test "$app_failed" = 0
finish
