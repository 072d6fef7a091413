#!/bin/bash
# Three voters are in the east and a replica is in the west, 40 ms away. Each region has a gateway on a node's host. Clients
# of Transit and KMIP in the west work through both gateways, beside clients of the module and the library. Lines lose packets
# and then fail, nodes die, and the cluster is recovered and restored, while no client or gateway is started again. Afterwards
# the history must be correct, and no use of an old key may have failed while a node ran. Ends with "N passed, N failed".
#
# OUTAGE_ROUNDS: how many random faults follow the four fixed ones; they take eight seconds on average.
# Without it there are 10. QH_SEED chooses other faults. CHAOS_KEEP names a folder for the histories, the faults, the report
# and the logs.
set -u
# shellcheck source=tests/chaos/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/gateway/lib.sh
. "$(dirname "$0")/../gateway/lib.sh"
PATH=$PATH:/usr/sbin:/sbin
need curl iptables openssl python3 ssh ssh-keygen sshd
rounds=${OUTAGE_ROUNDS:-10}

# A client is only seen to be stuck if two of its calls fail during one fault, so its time-out is short.
client_place() { # NAME REGION
    sed -i '/^timeout_ms:/d' "$work/$1/client.yaml" && printf 'region: %s\ntimeout_ms: 4000\n' "$2" >>"$work/$1/client.yaml"
}

gateway_beside() { # NODE
    local name=${region_of[$1]}-gateway host=$net.${node_number[$1]}

    gateway_certificate "$name" && client_place "$name" "${region_of[$1]}" || return 1
    printf '%s\n' "client: $name/client.yaml" "metrics: {listen: '$host:8202'}" \
        "transit: {listen: '$host:8200', certificate: $name.crt, key: $name.key}" \
        "kmip: {listen: '$host:5696', certificate: $name.crt, key: $name.key}" >"$work/$name.yaml"
    process_start "$name" nsenter --net="/proc/${process_pid[net-$1]}/ns/net" "$bin/quadhsm-gateway" --config "$work/$name.yaml"
    process_soon "$name" curl -fsS "http://$host:8202/health"
}

token_add() {
    gateway_credential add load --role co --token --json | sed -nE 's/.*"token": *"([^"]+)".*/\1/p' >"$work/load.token"
}

has() { grep -Eq "$2" "$out/$1.jsonl"; } # FILE PATTERN

voters=(alpha beta gamma)
region_of=([alpha]=east [beta]=east [gamma]=east [rho]=west)
cluster_apart rho
run partition_make apps
run officer backup secret --out "$work/recovery.txt"
run ssh_make
for node in alpha rho; do
    region=${region_of[$node]}
    ssh_host_add "$node"
    run client_make "$region" apps
    run client_place "$region" "$region"
    run officer client enroll "$region-gateway" --gateway --partition apps --out "$work/$region-gateway"
done
run gateway_certificate load
run "$quadhsm" user add load --role co --partition apps --gateway east-gateway --gateway west-gateway --pin-file "$pins/po"
run gateway_credential add load --role co --certificate "$work/load.crt"
run token_add
run nodes_catch_up alpha beta gamma rho
run gateway_beside alpha
run gateway_beside rho
regions_apart east west 40

# The first thread of a client only uses keys, at the first gateway. The second makes them at the other one.
near=$net.${node_number[rho]} far=$net.${node_number[alpha]}
each="pin_file: $pins/co, processes: 1, threads: 3, rate: 10"
west="ssh: rho, config: $work/west/client.yaml, $each"
cat >>"$plan" <<END
password_file: so.password
recovery_file: $work/recovery.txt
ssh: {config: ssh.conf, program: $chaos}
faults:
  - {fault: fade, target: west, by: 100%, for: 10s, pause: 2s}
  - {fault: fade, target: west, for: 27s, pause: 0}
  - {fault: recover, target: rho, for: 2s, pause: 0}
  - {fault: restore, target: beta, for: 2s, pause: 0}
random: {rounds: $rounds, at_least: 3s, for: 5s, pause: 0, long_every: 12, long_for: 24s,
         faults: [fade, fade, fade, fade, fade, fade, fade, fade, kill, kill, freeze, cut, restart, replace, recover, restore],
         targets: [rho, rho, rho, alpha, beta, leader]}
workload:
  partition: apps
  clients:
    - {name: library, ssh: alpha, config: $work/east/client.yaml, $each}
    - {name: module, $west, module: $bin/.libs/libquadhsm-pkcs11.so}
    - {name: transit, $west, transit: "$near:8200,$far:8200", tls_ca: $work/web.crt, token_file: $work/load.token}
    - {name: kmip, $west, kmip: "$near:5696,$far:5696", tls_ca: $work/web.crt,
       tls_certificate: $work/load.crt, tls_key: $work/load.key}
END

game_day --allow-loss --seed "${QH_SEED:-1}"
check "the game day succeeds" test $? = 0
check "all faults are made and undone" said "^$((rounds + 4)) faults, 0 refused, 0 failed"
check "the cluster is as in the beginning" soon status_says 'healthy: 3 of 3.* 1 of 1 replica'
check "the replica has no vote" prints '^ *rho .*replica' "$quadhsm" node list
check "all clients go on" said '^each client has made 20 changes'
check "one correct HSM could have given all answers" said '^correct: '
python3 "$top_srcdir/tests/chaos/uses.py" "$out" "$work"/*.log <"$work/said" # a check would show only the last lines
check "no use of an old key has failed" test $? = 0
check "new versions were used" has transit '"op":"verify".*"result":"ok"'
check "the west was asked for what it could not know" has kmip '"op":"read".*"result":"refused"'
[ -z "${CHAOS_KEEP:-}" ] || cp "$out"/* "$work"/*.log "$CHAOS_KEEP"
finish
