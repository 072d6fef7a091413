#!/bin/bash
# Random faults on a quad with a witness and two replicas in three regions, which know each other by host names and are 70 to
# 250 ms apart. Each tenth fault lasts long enough for a repair, and the preferred region changes all the time. A client of
# the library works in one region, and a client of the PKCS#11 module in another. Afterwards the history must be one that a
# correct HSM could have given, no signature may have failed, and each other failed call must have a finding in the status of
# that moment. Ends with "N passed, N failed".
#
# CHAOS_ROUNDS: how many faults; they take five seconds on average. Without it there are 20. QH_SEED chooses other
# faults. CHAOS_KEEP names a folder for the histories, the faults, the report, the repairs and the logs of the nodes.
set -u
# shellcheck source=tests/chaos/lib.sh
. "$(dirname "$0")/lib.sh"
PATH=$PATH:/usr/sbin:/sbin
need iptables mkfs.ext4 ssh ssh-keygen sshd
rounds=${CHAOS_ROUNDS:-20}
seed=${QH_SEED:-175880}
# A long fault causes a repair only if it silences a voter, which about one in four does.
repairs_min=$((rounds / 150))
# The first two long faults of the fixed seed kill the leader and cut off the witness.
[ -n "${QH_SEED:-}" ] || repairs_min=$((rounds >= 20 && repairs_min == 0 ? 1 : repairs_min))

no_signature_failed() {
    grep -E '"op":"sign".*"result":"(refused|unknown)"' "$out"/*.jsonl
    said '^  failed signatures: 0$'
}

# A name matters when a connection is made, so a fault of DNS shows most together with another fault. The name server is
# therefore also silent for nodes and clients during a third of the time. It always answers the scenario and the agents.
dns_outages() {
    local rule=(INPUT -i 'to-+' -p udp --dport 53 -j DROP)

    while setpriv --pdeathsig KILL sleep 30 && iptables -A "${rule[@]}" && setpriv --pdeathsig KILL sleep 15; do
        iptables -D "${rule[@]}"
    done
}

# A new preference also ends the back-off that follows the faults of leaders, which would soon last longer than ten minutes.
preference_changes() { # COMMAND...
    local region=east

    while setpriv --pdeathsig KILL sleep 30; do
        "$@" "$region"
        if [ "$region" = east ]; then region=west; else region=east; fi
    done
}

repairs() { grep -c "reason=$1" "$work/repairs"; } # silent|spread
moves() { cat "$work"/*.log | grep -c 'moving the leadership to a preferred region'; }

# The replicas are in the regions of the quad, so repairs always lead back to this layout.
is_quad_with_witness() {
    "$quadhsm" cluster status --json | python3 -c 'import json, sys
regions = sorted(node["region"] for node in json.load(sys.stdin)["nodes"] if node["voter"])
print(regions)
sys.exit(regions != ["east", "east", "north", "west", "west"])'
}

kinds='kill, power, freeze, restart, cut, cut-link, delay, loss, bandwidth, forget, dns-hang, dns-fail'
if disks_make alpha beta gamma delta omega rho sigma; then
    kinds+=', slow-disk, hung-disk'
else
    skip_part "the faults of slow disks" "there is no loop device"
fi
names_use
node_lines=('timing: cross-region')
region_of+=([rho]=east [sigma]=west)
cluster_apart rho sigma
run officer cluster repair --after 5s --yes
run officer cluster prefer west
run partition_make apps
run ssh_make
client_host_make library east "$net.11"
client_host_make module west "$net.12"
regions_apart east west 70
regions_apart east north 160
regions_apart west north 250
cat >>"$plan" <<END
ssh: {config: ssh.conf, program: $chaos}
random: {rounds: $rounds, at_least: 3s, for: 4s, pause: 0, clients: true, long_every: 10, long_for: 11s,
         faults: [$kinds],
         targets: [alpha, beta, gamma, delta, omega, rho, sigma, leader, leader, leader, east, west]}
workload:
  partition: apps
  clients:
    - {name: library, ssh: library, config: $work/library/client.yaml, pin_file: $pins/co, processes: 1, rate: 10,
       po_pin_file: $pins/po, cu_pin_file: $pins/cu}
    - {name: module, ssh: module, config: $work/module/client.yaml, pin_file: $pins/co, processes: 1, rate: 10,
       module: $bin/.libs/libquadhsm-pkcs11.so}
END

process_start outages "$BASH" -c "$(declare -f dns_outages); dns_outages"
process_start preference "$BASH" -c "$(declare -f preference_changes); preference_changes \"\$@\"" bash \
    "$quadhsm" cluster prefer --password-file "$so_password"
status_watch library
status_watch module
game_day --seed "$seed"
check "the game day succeeds" test $? = 0
status_explains library
status_explains module
process_stop outages 2>/dev/null
process_stop preference 2>/dev/null
run iptables -F INPUT
check "all faults are made and undone" said "^$rounds faults, 0 refused, 0 failed"
check "the votes are spread as in the beginning" soon is_quad_with_witness
check "the cluster is healthy at the end" soon status_says 'healthy: 5 of 5.* 2 of 2 replicas ready'
officer audit list --operation repair >"$work/repairs"
echo "    $(repairs silent) repairs for silence, $(repairs spread) for spread, $(moves) moves to a preferred region"
[ "$repairs_min" = 0 ] || check "replicas have replaced silent voters" test "$(repairs silent)" -ge "$repairs_min"
[ "$rounds" -lt 20 ] || check "the leadership has moved to a preferred region" test "$(moves)" -ge 1
check "clients of the library and of the module go on" said '^each client has made 20 changes'
check "one has changed PINs" grep -q '"op":"set-pin".*"result":"ok"' "$out/library.jsonl"
check "the other has used the module" grep -q '"through":"pkcs11"' "$out/module.jsonl"
check "the recorders end in order" not said '^client '
check "one correct HSM could have given all answers" said '^correct: '
check "no signature has failed" no_signature_failed
check "no node claims that changes were lost" not grep 'the cluster went back' "$work"/*.log
check "both clients have signed" test "$(grep -Ec '^  (library|module): [1-9][0-9]* signatures' "$work/said")" = 2
check "the report names the clients" grep -q '<td><b>module</b></td>' "$out/report.html"
[ -z "${CHAOS_KEEP:-}" ] || cp "$out"/* "$work"/*.{log,status} "$work/repairs" "$CHAOS_KEEP"
finish
