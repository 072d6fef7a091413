#!/bin/bash
# A replica keeps the promises of a node: revocation, lockouts, audit, zeroize, rolled-back disks, serving alone, the maximum
# staleness, unlocking and certificates. Needs libfaketime. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/replicas.sh
. "$(dirname "$0")/replicas.sh"
# shellcheck source=tests/lib/clock.sh
. "$(dirname "$0")/../lib/clock.sh"
all=(alpha beta rho sigma)

as_web() { QUADHSM_CONFIG=$work/web/client.yaml "$@"; }
in_short() { partition=short "$@"; }
as_po() { approved "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }
zeroize_key() { approved "$quadhsm" zeroize key "$1" --partition apps --pin-file "$pins/co" --yes; }
on_disk() { files_search "$work/$1" -- "$bin/tests/integration/qh-grep-memory" "$work/sealed" --dir; } # NODE
unasked() { "$@" </dev/null; }
guess() { as_web "$quadhsm" key list --partition apps --pin-file "$pins/po"; }

# Each attempt costs a login, so the node's status is asked first.
is_too_stale() { # NODE
    prints '"heard_ms_ago": *[0-9]{5}' node_status "$1" &&
        fails_with 1 'not heard from a majority' at "$1" in_short hastily sign
}

run cluster_with_replicas
run client_make web apps
run officer backup keep 7d
run partition_make short
run in_short key generate --type ec:P-256 --label key
run officer partition rules short --max-staleness 1h

# ---- what ends at one replica also ends at the other one
run key generate --type aes:256 --name data
check "a key is made at a replica" at rho key generate --type ec:P-256 --label doomed
run nodes_catch_up "${all[@]}"
check "the other replica signs with it" at sigma as_web sign doomed
run at rho approved key destroy doomed --yes
run nodes_catch_up "${all[@]}"
check_refused "until it is destroyed" 1 "not found" at sigma sign doomed
check "it is purged at a replica" at rho as_po key purge doomed --yes
run nodes_catch_up "${all[@]}"
check_refused "and cannot be brought back at the other one" 1 "not found" at sigma as_po key undelete doomed
for node in rho sigma rho sigma rho sigma rho sigma rho sigma; do
    run fails_with 4 "wrong PIN" at $node guess
done
run nodes_catch_up "${all[@]}"
check_refused "wrong PINs at two replicas add up" 4 "locked" at rho as_web sign
check "a rotation at a replica waits for the other one" prints '"unreached": *\[\]' at rho key rotate data --json
check "which has the new version at once" prints '"version": *2' at sigma key versions --json
run officer client revoke web --yes
check_refused "a replica refuses a revoked client at once" 1 "not enrolled" at sigma as_web sign

# ---- audit and zeroize, with a replica that is down
check "a replica serves a partition with a maximum staleness" soon at rho in_short sign
run at rho sign
run key generate --type aes:256 --label first
run key generate --type aes:256 --label second
run nodes_catch_up "${all[@]}"
check "a voter reports that all nodes have zeroized a key" names_only "" at alpha zeroize_key first
run node_stop sigma
cp -a "$work/sigma" "$work/sigma.old"
run "$bin/tests/torture/qh-record" "$work/sigma" o/ "$work/sealed"
check "a rotation names the replica" prints 'sigma has not heard of it' at rho key rotate data
check "and so does a setting, for programs" prints '"node": *"sigma"' key set data --min-decrypt-version 2 --json
check_refused "a final step names it before the question" 2 'sigma may lack the latest changes' unasked key destroy data:v1
check "a replica anchors its uses" prints '"node": *"sigma"' officer audit list --operation uses_anchor --json
check_refused "an export without a replica is not whole" 1 "sigma.* all are missing" hastily export_verify
check "a replica has another key on its disk" on_disk rho
check "it zeroizes the key, and names the replica that is down" names_only sigma at rho zeroize_key second
check "its own disk no longer has the key" soon not on_disk rho
check "the other replica gets the cluster's key from a member" node_restart sigma
check "and removes the zeroized key" soon not on_disk sigma
check "an export has the uses at a replica, and verifies" prints 'uses of keys at node rho: events 1 to' export_verify
check "it lists the nodes by name" sort -c <(sed -n 's/^  uses of keys at node \([a-z]*\):.*/\1/p' "$work/printed")

# ---- a disk from yesterday
run node_stop sigma
rm -r "$work/sigma"
mv "$work/sigma.old" "$work/sigma"
process_start sigma "$bin/quadhsmd" --config "$work/sigma.yaml"
check "a replica refuses an older copy of its directory" soon grep -q 'older than the node' "$work/sigma.log"
node_kill sigma
rm "$work/sigma.counters"
process_start sigma "$bin/quadhsmd" --config "$work/sigma.yaml"
check "if its whole machine went back, the voters notice" soon grep -q 'rolled back.* peer=sigma' "$work/alpha.log"
check "and catch it up" soon grep -q 'caught up after its rollback' "$work/sigma.log"
disk_lose sigma
run officer node remove sigma --yes
check "it joins again with an empty disk" node_join sigma
run nodes_catch_up "${all[@]}"

# ---- the power fails everywhere, and returns when the certificates are about to end
for node in "${all[@]}"; do
    node_kill "$node"
done
clock +760d
run node_start rho
check "shares unlock a replica that is alone" node_unlock rho
check "it signs" at rho sign
check "it renews its certificate" soon grep -q "certificate is renewed" "$work/rho.log"
check "the other replica gets the cluster's key from it" node_restart sigma
check "a voter gets the cluster's key from a replica" node_restart alpha
run node_restart beta

# ---- the voters stay away for longer than a partition allows
run soon officer partition rules short --max-staleness 10s
run nodes_catch_up "${all[@]}"
node_kill alpha beta
check "two replicas are no majority, so the maximum staleness ends" \
    soon is_too_stale rho
run soon is_too_stale sigma
run node_start alpha
check "they then keep the cluster's key from a voter" soon grep -q "past a partition's max-staleness" "$work/alpha.log"
check "shares unlock it" node_unlock alpha
run node_restart beta
check "with the voters back, the replica serves that partition again" soon at rho in_short sign

run nodes_catch_up "${all[@]}"
check "a replica reports that all nodes have zeroized a partition" \
    names_only "" at rho officer zeroize partition short --confirm short
check "and the cluster" names_only "" at rho officer zeroize cluster --confirm test
check "all disks are empty" soon has_ended "${all[@]}"
finish
