#!/bin/bash
# `quadhsm deploy reseal` after a theft is killed at each step, and each time its machine is lost with all that it has written.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/kills.sh
. "$(dirname "$0")/kills.sh"
# shellcheck source=tests/deploy/colleague.sh
. "$(dirname "$0")/colleague.sh"

run hosts_make alpha beta gamma
describe alpha:east beta:north gamma:west
run sed -i '/^approvals:/d' "$file"
run cluster_deploy
run machine_keep
run signer_start
given_leader alpha
host_off gamma

after_kill=machine_lose
check "the reseal ends" survives_kills "${theft[@]}"
run cp "$work/hosts/alpha/var/lib/quadhsm/tls/ca.crt" "$work/admin/ca.crt"
nodes=(alpha beta)
check "the master key has changed once" prints '"reseals": 1\b' "$quadhsm" cluster status --json
check "the cluster is as the file says" soon is_whole
check "no signature has failed" signer_is_content
check "the last machine that made a secret has the right one" \
    opens_backups "$(find "$work" -path '*/new/recovery.txt' -printf '%T@ %p\n' | sort -n | tail -n 1 | cut -d' ' -f2)"
finish
