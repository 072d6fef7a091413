#!/bin/bash
# Clients work through two gateways, with KMIP and with Transit, while the leader is killed and frozen and a gateway is
# killed. One HSM could have given all of their answers; faults that are planted into the histories are found. Ends with
# "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/gateway/lib.sh
. "$(dirname "$0")/../gateway/lib.sh"
need curl openssl python3
history=$bin/quadhsm-history
own=(--partition apps --pin-file "$pins/co")
small=(--processes 1 --threads 3 --rate 25 --keys 4 --seconds 0 --tls-ca "$work/web.crt")
kmip=(--kmip "$host:5691,$host:5692" --tls-certificate "$work/load.crt" --tls-key "$work/load.key")
transit=(--transit "$host:8211,$host:8212" --token-file "$work/load.token")
declare -A before

start_gateway() { # 1|2
    printf '%s\n' "client: gw$1/client.yaml" "metrics: {listen: '$host:822$1'}" \
        "transit: {listen: '$host:821$1', certificate: server.crt, key: server.key}" \
        "kmip: {listen: '$host:569$1', certificate: server.crt, key: server.key}" >"$work/gw$1.yaml"
    process_start "gw$1" "$bin/quadhsm-gateway" --config "$work/gw$1.yaml"
    process_soon "gw$1" curl -fsS "http://$host:822$1/health"
}

serves_both() { # 1|2
    [ "$(curl -fsS "http://$host:822$1/metrics" | grep -Ec '^quadhsm_gateway_connections\{protocol="(kmip|transit)"\} [1-9]')" = 2 ]
}

add_token() {
    gateway_credential add load --role co --token --json | sed -nE 's/.*"token": *"([^"]+)".*/\1/p' >"$work/load.token"
}

find_leader() {
    for leader in alpha beta gamma; do
        ! node_leads "$leader" || return 0
    done
    return 1
}

changes() { grep -cE '"op":"(create|change|destroy)".*"result":"ok"' "$work/$1.jsonl"; } # RECORDER
went_on() { [ "$(changes kmip)" -ge $((before[kmip] + 12)) ] && [ "$(changes transit)" -ge $((before[transit] + 12)) ]; }
goes_on_after() { # COMMAND...
    "$@" || return 1
    before=([kmip]=$(changes kmip) [transit]=$(changes transit))
    wait_for 60 went_on
}
is_killed() { process_stop "$1" KILL; [ $? -eq 137 ]; } # NAME
has() { grep -Eqs "$2" "$work/$1.jsonl"; } # RECORDER PATTERN
clients() { grep -o '"client":"[^"]*"' "$work/$1.jsonl" | sort -u | wc -l; } # RECORDER

plant() { # RECORDER SED-SCRIPT
    sed "$2" "$work/$1.jsonl" >"$work/planted" && "$history" check "$work/planted"
}
plant_call() { # RECORDER FAULT
    python3 "$top_srcdir/tests/history/plant.py" "$2" "$work/$1.jsonl" >"$work/planted" && "$history" check "$work/planted"
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm
run cluster_make alpha beta gamma
run partition_make apps
run gateway_certificate server
run gateway_certificate load
for number in 1 2; do
    run officer client enroll "gw$number" --gateway --partition apps --out "$work/gw$number"
done
run "$quadhsm" user add load --role co --partition apps --gateway gw1 --gateway gw2 --pin-file "$pins/po"
run gateway_credential add load --role co --certificate "$work/load.crt"
run add_token
run nodes_catch_up alpha beta gamma
run start_gateway 1
run start_gateway 2

# --- mistakes
check "a command has the help too" prints '^usage: ' "$history" run --help
none=("$history" run "${own[@]}" "${small[@]}" --out "$work/none")
check_refused "an address needs its port" 2 'as HOST:PORT' "${none[@]}" --kmip "$host"
check_refused "Transit needs a token" 2 'token-file go together' "${none[@]}" --transit "$host:8211"
run partition_make other
other=("$history" run --partition other --pin-file "$pins/co" "${small[@]}" --seconds 1 --out "$work/none")
check_refused "a certificate of another partition is refused" 1 'another partition' "${other[@]}" "${kmip[@]}"
check_refused "so is such a token" 1 'another partition' "${other[@]}" "${transit[@]}"
check "and that partition has got no key" prints_no quadhsm-history key list
check_refused "a wrong token is named" 1 'invalid token' "${none[@]}" "${transit[@]}" --token-file "$pins/co"
check_refused "so is a certificate of nobody" 1 'through the gateway' \
    "${none[@]}" "${kmip[@]}" --tls-certificate "$work/server.crt" --tls-key "$work/server.key"
check_refused "and a gateway of another authority" 1 'issuer certificate' "${none[@]}" "${transit[@]}" --tls-ca "$work/load.crt"

# --- two recorders, and faults
process_start kmip "$history" run "${own[@]}" "${small[@]}" "${kmip[@]}" --out "$work/kmip.jsonl"
process_start transit "$history" run "${own[@]}" "${small[@]}" "${transit[@]}" --out "$work/transit.jsonl"
run soon test -s "$work/kmip.jsonl" -a -s "$work/transit.jsonl"
check "both recorders make changes" goes_on_after true
check "through both gateways" eval 'serves_both 1 && serves_both 2'
run soon find_leader
check "they go on when the leader is killed" goes_on_after node_kill "$leader"
run node_restart "$leader"
run soon find_leader
check "they go on when the leader is frozen" goes_on_after node_freeze "$leader"
run node_thaw "$leader"
check "they go on when a gateway is killed" goes_on_after is_killed gw1
for recorder in kmip transit; do
    check "$recorder: a new connection is a new client" soon eval "[ \$(clients $recorder) -gt 3 ]"
done
check "KMIP has destroyed a key" wait_for 60 has kmip '"op":"destroy".*"result":"ok"'
check "Transit has verified with a new version" wait_for 60 has transit '"op":"verify".*"result":"ok"'
check "the recorders end in order" eval 'process_stop kmip && process_stop transit'

# --- the verdict
check "one HSM could have given all answers" prints '^correct: ' "$history" check "$work"/{kmip,transit}.jsonl
sed -n 's/^/    /p' "$work/printed"
for recorder in kmip transit; do
    check_refused "$recorder: a lost key is found" 1 '^lost key' plant_call $recorder forgotten
    check_refused "$recorder: a lost change is found" 1 '^stale read' plant_call $recorder stale
done
check_refused "a key that decrypts differently is found" 1 '^changed public key' plant kmip '0~2s/"public":"../"public":"/'
check_refused "good data that is refused is found" 1 '^false invalid' plant transit '/"op":"verify"/s/"ok"/"invalid"/'
check_refused "so is a denial without a revocation" 1 '^false denial' plant kmip '/"op":"sign"/{/"error"/!s/"ok"/"ok","error":12/}'
check_refused "a wrong signature is found" 1 '^wrong signature' plant transit 's/"signature":"..../"signature":"0000/'

# --- a game day, with a client of the library beside them, and one gateway still dead
each="config: admin/client.yaml, pin_file: $pins/co, processes: 1, threads: 1, rate: 100"
cat >"$work/day.yaml" <<END
cluster: $("$quadhsm" cluster status --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["cluster"])')
test: true
client: admin/client.yaml
hosts:
  - {node: alpha, region: east, config: alpha.yaml, start: [$bin/quadhsmd, --config, $work/alpha.yaml]}
  - {node: beta, region: east, config: beta.yaml, start: [$bin/quadhsmd, --config, $work/beta.yaml]}
  - {node: gamma, region: west, config: gamma.yaml, start: [$bin/quadhsmd, --config, $work/gamma.yaml]}
faults: [{fault: freeze, target: leader, for: 1s, pause: 0}]
workload:
  partition: apps
  clients:
    - {name: library, $each}
    - {name: database, $each, kmip: "${kmip[1]}", tls_ca: web.crt, tls_certificate: load.crt, tls_key: load.key}
    - {name: shop, $each, transit: "${transit[1]}", tls_ca: web.crt, token_file: load.token}
END
check "quadhsm-chaos records both protocols" prints '^correct: ' "$bin/quadhsm-chaos" run "$work/day.yaml" --out "$work/day"
check "and its report names them" eval "grep -q ', KMIP<' '$work/day/report.html' && grep -q ', Transit<' '$work/day/report.html'"

# --- what is left behind
check "clean destroys the keys of both" prints '^[1-9][0-9]* keys destroyed' "$history" clean "${own[@]}"
run nodes_catch_up alpha beta gamma
check "none is left" prints_no quadhsm-history key list
finish
