#!/bin/bash
# One file and `quadhsm deploy apply` give a quad with a witness and two gateways, with which `quadhsm doctor` is content.
# Then come edits by hand, services that do not start, a removed officer, and a node on a gateway's machine. No node may be
# down after any run. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2 [gamma]=10.77.0.3 [delta]=10.77.0.4 [omega]=10.77.0.5 [rho]=10.77.0.9)
declare -A more=() # further keys of a host
partitions=apps transit_port=8200 new_host=

describe() {
    cat >pair.yaml <<END
cluster: example
admin: ops
packages: packages
ssh: {config: ssh_config}
regions: [east, west, north]
metrics_port: 7602
unlock: {method: member}
shares: {need: 2, of: 3, out: shares}
recovery: {out: recovery.txt}
backup_timer: true
keep_deleted: 14d
officers: [{name: ann, key: ann.crt}, {name: bob, key: bob.crt}, {name: cy, key: cy.crt}]
approvals: {need: 1, for: [delete, export]}
hosts:
  - {name: alpha, region: east, address: ${address[alpha]}${more[alpha]:-}}
  - {name: beta, region: east, address: ${address[beta]}${more[beta]:-}}
  - {name: gamma, region: west, address: ${address[gamma]}}
  - {name: delta, region: west, address: ${address[delta]}}
  - {name: omega, region: north, address: ${address[omega]}, role: witness${more[omega]:-}}
$new_host
partitions: [{name: apps}, {name: web}]
clients: [{name: prometheus, monitor: true}]
gateways:
  - name: gateway1
    address: ${address[rho]}
    partitions: [$partitions]
    transit: {listen: "0.0.0.0:$transit_port", certificate: gateway.crt, key: gateway.key, mounts: [team/transit]}
    metrics: {listen: "0.0.0.0:8202"}
  - name: gateway2
    address: ${address[delta]}
    kmip: {listen: "0.0.0.0:5696", certificate: gateway.crt, key: gateway.key, legacy_ciphers: true}
END
}

certificate_make() { # NAME
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -days 90 -keyout "$1.key" -out "$1.crt"
}

is_scraped() { # NODE
    curl -sSf --noproxy '*' --cacert example/prometheus/ca.crt --cert example/prometheus/client.crt \
        --key example/prometheus/client.key --resolve "$1:7602:${address[$1]}" "https://$1:7602/metrics" | grep -q '^quadhsm_'
}

all_well() { prints ' healthy: 5 of 5' deploy status && ! grep -q drained "$work/printed"; }
is_settled() { prints '^nothing was changed: everything is as the file says$' deploy_officer apply; }
approve() {
    "$quadhsm" approval sign "$("$quadhsm" approval list | awk 'NR == 2 { print $1 }')" --key ann.key --yes
}

need curl openssl
hosts_make
run mv known_hosts.later known_hosts
export QUADHSM_CONFIG=$work/example/ops/client.yaml
describe
check "a plan without hosts names a missing file" prints '^note: .*ann.crt cannot be read' deploy plan --offline
for name in ann bob cy gateway; do
    run certificate_make "$name"
done
process_start apply "$quadhsm" deploy apply pair.yaml --password-file "$so_password"
check "an apply begins" process_soon apply grep -q '^done: gamma: join' "$work/apply.log"
process_stop apply KILL
check "after its end another one goes on" soon deploy_officer apply
cat "$work/apply.log" "$work/check.out" "$work/wait.out"
check "the doctor is content" soon "$quadhsm" doctor
check "a second run changes nothing" is_settled
check "the secrets are here" test -s recovery.txt -a -s shares/share-3.txt
check "the monitor reads the metrics" is_scraped delta
check "the backups repeat" remote gamma 'systemctl is-active quadhsm-backup.timer'

run remote omega "printf 'metrics: {local: 127.0.0.1:7700}\n' >edit && sed -i '/^metrics:/,\$d' /etc/quadhsm/node.yaml &&
    cat edit >>/etc/quadhsm/node.yaml && systemctl restart quadhsmd"
check "an edit is named, and stays" prints 'omega keeps .*metrics.local is 127.0.0.1:7700 there' deploy_officer apply
more[omega]=', metrics: {local: "127.0.0.1:7700"}'
describe
check "the file takes it over" deploy_officer apply
check "and then agrees" is_settled

more[beta]=', listen: 10.77.0.99'
describe
check "the plan shows the difference" prints 'peer.listen: 10.77.0.2:7601 -> 10.77.0.99:7601' deploy_officer plan
check_refused "a node that does not start gets its file back" 1 'former configuration is back, and it runs again' \
    deploy_officer apply
check "and serves" soon all_well
more[beta]=', unlock: {file: /mnt/keys/unlock.key}'
describe
check_refused "a key file needs its disk" 1 '/mnt/keys is missing' deploy_officer apply
run remote beta 'mkdir -m 755 /mnt/keys'
check "a node changes to a key file outside of its unit's folders" prints '^done: beta: let /mnt/keys' deploy_officer apply
run remote beta 'systemctl restart quadhsmd'
check "and starts with it" soon all_well

transit_port=22 partitions='apps, web'
describe
check_refused "a gateway that does not start gets its file back" 1 'former configuration is back, and it runs again' \
    deploy_officer apply
check "it has got its new partition" prints '^gateway1 .*apps.*web' "$quadhsm" client list
transit_port=8200 partitions=web
describe
check "no partition is taken from it" prints '^note: gateway1 may use more partitions' deploy_officer apply
partitions='apps, web'
run remote rho 'systemctl stop quadhsm-gateway'
check_refused "the status fails while a gateway is down" 1 '^gateway1 .* inactive' deploy status

new_host="  - {name: rho, region: north, address: ${address[rho]}, role: replica}"
describe
check_refused "a new node waits for an approval" 1 'needs 1 more signature' deploy_officer apply
run approve
check "then it joins on a gateway's machine" prints '^done: rho: join' deploy_officer apply
check "with its metrics" soon is_scraped rho
check "nothing is left to do" is_settled

check_refused "the removal of an officer waits for an approval" 1 'needs 1 more' officer user remove cy --role so --yes
run approve
run officer user remove cy --role so --yes
check "that officer is not added again" prints '^note: the officer cy was removed' deploy_officer apply
check "all nodes and gateways run" soon all_well
finish
