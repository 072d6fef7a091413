#!/bin/bash
# A pair with passphrases and a witness, after a power failure: the first node that is unlocked leads,
# and changes work again, whoever led before. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

printf 'open sesame, please\n' >"$work/passphrase"
chmod 600 "$work/passphrase"
unlock() { node_control unlock "$1" --passphrase-file "$work/passphrase" && wait_for 30 node_is_ready "$1"; } # NODE
all_stop() {
    local node

    node_kill alpha beta omega
}
all_start() {
    node_start omega && node_start beta && node_start alpha &&
        wait_for 30 node_is alpha locked && wait_for 30 node_is beta locked
}

node_config alpha east hsm 'unlock:' '  method: passphrase'
node_config beta east hsm 'unlock:' '  method: passphrase'
node_config omega north witness
node_start alpha
check "a node with a passphrase" node_control init alpha --cluster test --admin admin \
    --out "$work/admin" --password-file "$so_password" --passphrase-file "$work/passphrase"
node_start beta
"$quadhsm" cluster token --password-file "$so_password" --out "$work/token"
check "a second one" node_control join beta --token-file "$work/token" --passphrase-file "$work/passphrase"
check "a witness" node_join omega
check "a partition" partition_make apps
check "a key" key generate --type ec:P-256 --label first
# Each key also leaves an answer. With more records than CONTROL_UNLOCK_AT_ONCE_MAX, a pool thread opens the keys at an unlock.
check "and many more" "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --count 1100 --threads 32

for node in alpha beta; do
    all_stop
    check "after a power failure both are locked" all_start
    check "$node is unlocked" unlock "$node"
    check "and makes a key" wait_for 30 key generate --type ec:P-256 --label "by-$node"
    check "it leads" wait_for 30 node_leads "$node"
done
check "the other one is unlocked" unlock alpha
node_kill beta
check "and takes over" wait_for 30 key generate --type ec:P-256 --label last
check "with the many keys" "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --find 1100
finish
