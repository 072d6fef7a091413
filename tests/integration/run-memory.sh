#!/bin/bash
# With memory.lock: false, a node and its commands work with the 64 KiB of locked memory that a pod may have.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

need openssl prlimit setpriv

limited=(prlimit --memlock=65536)
[ "$(id -u)" != 0 ] || limited+=(setpriv --bounding-set -ipc_lock --inh-caps -ipc_lock)

start_limited() {
    process_start alpha "${limited[@]}" "$bin/quadhsmd" --config "$work/alpha.yaml"
    process_soon alpha node_status alpha
}

node_config alpha east hsm "memory:" "  lock: false"
if [ "$(wc -l </proc/swaps)" -gt 1 ]; then
    check_refused "a machine with swap space refuses the setting" 1 "has swap space" "$bin/quadhsmd" --config "$work/alpha.yaml"
    skip_part "a node without locked memory" "this machine has swap space"
    finish
fi
check "the node starts" start_limited
check "and says so" grep -q "memory is not locked" "$work/alpha.log"
check "it makes a cluster" "${limited[@]}" "$quadhsm" node init --control "$(socket alpha)" --cluster test --admin admin \
    --out "$work/admin" --password-file "$so_password"
run openssl req -new -key "$work/admin/client.key" -subj /CN=client:admin -out "$work/admin.csr"
check "a request can be read" "${limited[@]}" "$quadhsm" node init --control "$(socket alpha)" --cluster test --admin admin \
    --csr "$work/admin.csr"
run partition_make apps
for type in ec:P-256 rsa:2048; do
    run key generate --type "$type" --label "${type%:*}"
    check "it signs with $type" key sign "${type%:*}" --in "$so_password" --out "$work/${type%:*}.sig"
done
run officer backup secret --out "$work/recovery"
run "$quadhsm" backup create "$work/backup"
run node_stop alpha
check "an offline command works" "${limited[@]}" "$bin/quadhsmd" --config "$work/alpha.yaml" --recover
rm -r "$work/alpha"
check "so does a restore" "${limited[@]}" "$quadhsm" backup restore "$work/backup" --recovery "$work/recovery" --yes \
    --config "$work/alpha.yaml" --daemon "$bin/quadhsmd"
check "and no lock has failed" not grep "LimitMEMLOCK" "$work/alpha.log"
finish
