#!/bin/bash
# `quadhsm deploy apply` beside a node that hangs, and during a restore that waits for the officers.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

run hosts_make alpha beta gamma
describe alpha:east beta:north gamma:west
run cluster_deploy
run deploy apply
run "$quadhsm" backup create "$work/all.qhbackup"

given_leader alpha
# shellcheck disable=SC2016 # for the host's shell
run remote gamma 'kill -STOP "$(systemctl show --property=MainPID --value quadhsmd)"'
run node_await_missed gamma
run sed -i 's/^clients: \[/&{name: www2, partitions: [apps]}, /' "$file"
check_refused "apply passes over a node that hangs" 3 'gamma: its node hangs' deploy apply
check "and takes the other steps" test -s "$work/www2/client.crt"

run host_wipe "${nodes[@]}"
check_refused "a restore waits" 1 'must approve' deploy restore "$work/all.qhbackup" "${recovery[@]}" --yes
check "apply leaves the only node its key file" prints 'no other node is there to unlock it' deploy apply
check "so the programs work" programs_work
check "each command knows of the restore" fails_with 1 '^note: the restore that anna.*--continue' deploy status

# Release 3531b0ce has kept the job on the operator's machine.
run rm "$work"/hosts/*/etc/quadhsm/deploy.job
echo "{\"source\": \"$work/all.qhbackup\", \"generation\": 1}" >"$work/restored-by-deploy"
check "a restore of that release is finished" with_officers deploy restore "$work/all.qhbackup" --yes
check "its file is gone" test ! -e "$work/restored-by-deploy"
check "all nodes vote" soon voters 3
finish
