#!/bin/bash
# The disk of the leader fills up while an application signs: the status says so in time, leadership moves away, and
# everything is well again when there is space. Needs root, for a small file system. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

small=$work/alpha
mkdir "$small"
mount -t tmpfs -o size=400m,mode=700 tmpfs "$small" 2>/dev/null || skip "no file system can be mounted here (needs root)"
small_end() { umount -l "$small"; }
at_end small_end

fill() { head -c "$1" /dev/zero >>"$small/filler"; } # BYTES
status_says() { prints "$1" "$quadhsm" cluster status; }
led_elsewhere() { [[ $(leader) =~ ^(beta|omega)$ ]]; }

node_config alpha east hsm
node_config beta east hsm
node_config omega north witness
run cluster_make alpha beta omega
run app_prepare
app_start
check "the cluster is healthy" soon status_says ' healthy: '
is_leader alpha || run officer cluster transfer alpha

run fill 150M
check "the status names the disk in time" soon status_says 'degraded: .*alpha has an almost full disk'
check "also as JSON" soon prints '"disk_full": true' "$quadhsm" cluster status --json
app_tell "the disk of alpha fills up"
run fill 185M
check "another node leads before it is full" soon led_elsewhere
check "and keys are made" soon key generate --type ec:P-256 --label second
app_tell "it has no space left"
rm "$small/filler"
check "with some space everything is well" soon status_says ' healthy: '
app_tell "there is space again"
app_finish
finish
