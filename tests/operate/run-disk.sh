#!/bin/bash
# The disk of the leader fills up while an application signs: the status says so in time, leadership moves away, and
# everything is well again when there is space. Needs root, for a small file system. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

for name in alpha beta; do
    mkdir "$work/$name"
    mount -t tmpfs -o size=400m,mode=700 tmpfs "$work/$name" 2>/dev/null || skip "no file system can be mounted here (needs root)"
done
small_end() { umount -l "$work/alpha" "$work/beta"; }
at_end small_end

fill() { head -c "$2" /dev/zero >>"$work/$1/filler"; } # NODE BYTES
status_says() { prints "$1" "$quadhsm" cluster status; }
# On a busy machine, alpha may also win an election.
is_passed_over() { [ "$(grep -c ' leading: ' "$work/alpha.log")" = "$led" ] || grep 'leader is silent' "$work"/*.log; }
led_elsewhere() { [[ $(leader) =~ ^(beta|omega)$ ]]; }

node_config alpha east hsm
node_config beta east hsm
node_config omega north witness
run cluster_make alpha beta omega
run app_prepare
app_start
check "the cluster is healthy" soon status_says ' healthy: '
given_leader alpha

run fill alpha 150M
check "the status names the disk in time" soon status_says 'degraded: .*alpha has an almost full disk'
check "also as JSON" soon prints '"disk_full": true' "$quadhsm" cluster status --json
app_tell "the disk of alpha fills up"
run fill alpha 195M
check "another node leads before it is full" soon led_elsewhere
check "and keys are made" soon key generate --type ec:P-256 --label second
app_tell "it has no space left"
run soon is_leader beta
led=$(grep -c ' leading: ' "$work/alpha.log")
check "a drained leader does not hand over to that node" prints 'still leads' officer node drain beta
run officer node undrain beta
run fill beta 345M
run soon grep -q 'disk almost full' "$work/beta.log"
check "nor does a leader whose disk is as full" key destroy second --yes
check "so alpha does not lead again" is_passed_over
rm "$work"/{alpha,beta}/filler
check "with some space everything is well" soon status_says ' healthy: '
app_tell "there is space again"
app_finish
finish
