#!/bin/bash
# The nodes of a pair add up the encryptions of keys with AES-GCM. Their dice are loaded, so 2,048 encryptions count as 2^31.
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"
released_find f284199a || skip "$released"

cat >"$work/loaded" <<END
#!/bin/sh
LD_PRELOAD="\${LD_PRELOAD:-} $bin/tests/lib/.libs/loaded_dice.so" exec "$bin/quadhsmd" "\$@"
END
chmod +x "$work/loaded"
node_daemon=([alpha]=$work/loaded [beta]=$work/loaded)
node_config alpha east hsm metrics: "  local: $net.1:7603"
node_config beta east hsm

encrypt() { # LABEL COUNT
    "$bin/tests/integration/qh-encrypt" apps "$(cat "$pins/cu")" "$@"
}

status_has() { # PATTERN
    { "$quadhsm" cluster status --json || true; } | grep -E -- "$1"
}

is_healthy_without_warning() {
    "$quadhsm" cluster status --json >"$work/status" && ! grep worn_key "$work/status"
}

metrics_are_critical() {
    prints 'quadhsm_finding\{finding="worn_key".*\} 2' curl -sf "http://$net.1:7603/metrics"
}

worn_id() {
    status_has 'of partition apps has used' | sed -n 's/.*key \([0-9a-f]*\) of partition.*/\1/p' | head -n 1
}

run cluster_make alpha beta
run partition_make apps
run key generate --type aes:256 --label plain
run key generate --type aes:256 --name manual
run key generate --type aes:256 --name timed --rotate-every 90d
run nodes_catch_up alpha beta

# Each node encrypts while it is alone, and is restarted after it has stored its share. A share whose transaction was cut
# off can count twice.
run node_stop alpha
check "a node without a majority encrypts" encrypt plain 2048
run node_restart alpha
check "its count arrives when the majority is back" soon status_has 'has used about [0-9]+ % of the 2\^32'
run node_stop beta
run encrypt plain 2048
run node_restart beta
check "the count is the sum of the nodes, and outlives their restarts" soon status_has 'about [12][0-9][0-9] % of'
check "the metrics have the finding" soon metrics_are_critical
check "a released command still reads the status" soon "$released/quadhsm" cluster status
run partition_make other
run client_make stranger other
check "an application of another partition is not told" prints_no worn_key "$quadhsm" cluster status --json \
    --config "$work/stranger/client.yaml"
run officer backup secret --out "$work/secret"
run "$quadhsm" backup create "$work/backup" --control "$(socket alpha)"
check "the advised command takes the id" key state "$(worn_id)" deactivated --yes
check "and ends the finding" soon is_healthy_without_warning

run encrypt manual 2048
check "a name without a schedule gets advice" soon status_has 'quadhsm key rotate'
check "the id leads to the name" prints manual key show "$(worn_id)"
run key rotate manual
check "a rotation ends the finding" soon is_healthy_without_warning

run encrypt timed 2048
check "the leader rotates a name with a schedule" soon key show timed:v2
check "which ends the finding" soon is_healthy_without_warning
check "the trail has the rotation" prints 'name="timed", version=2, scheduled=yes' officer audit list

node_kill alpha beta
node_config gamma east hsm metrics: "  local: $net.1:7603"
run "$quadhsm" backup restore "$work/backup" --config "$work/gamma.yaml" --daemon "$bin/quadhsmd" --recovery "$work/secret" --yes
run node_restart gamma
check "a restored cluster has the count of its backup" soon metrics_are_critical
finish
