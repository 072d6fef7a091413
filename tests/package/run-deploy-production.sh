#!/bin/bash
# A shipped example and `quadhsm deploy apply` give a quad with a witness and two gateways, which Prometheus scrapes and with
# which `quadhsm doctor` is content. Then come edits by hand, services that do not start, a killed run, each cure of the
# doctor, a node on a gateway's machine, and a removed officer. No node may be down after any run.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/lib/doctor.sh
. "$(dirname "$0")/../lib/doctor.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2 [gamma]=10.77.0.3 [delta]=10.77.0.4 [omega]=10.77.0.5 [rho]=10.77.0.9)

# ---- the file

describe() {
    sed 's/10\.0\.0\./10.77.0./; s/10\.0\.1\.1/10.77.0.3/; s/10\.0\.1\.2/10.77.0.4/; s/10\.0\.2\.1/10.77.0.5/' \
        "$top_srcdir/conf/deploy/quad-witness.yaml" - >pair.yaml <<END
ssh: {config: ssh_config}
gateways:
  - name: gateway1
    address: ${address[rho]}
    partitions: [web]
    transit: {listen: "0.0.0.0:8200", certificate: gateway.crt, key: gateway.key, mounts: [team/transit]}
    metrics: {listen: "0.0.0.0:8202"}
  - name: gateway2
    address: ${address[delta]}
    kmip: {listen: "0.0.0.0:5696", certificate: gateway.crt, key: gateway.key, legacy_ciphers: true}
    metrics: {listen: "0.0.0.0:8202"}
END
}

# Changes the file as an owner would: the keys of YAML replace those of the file, but a list's entries are merged by name.
write() { # YAML
    python3 -c 'import sys, yaml
file = yaml.safe_load(open("pair.yaml"))
for key, value in yaml.safe_load(sys.argv[1]).items():
    if not isinstance(value, list):
        file[key] = value
        continue
    entries = {entry["name"]: entry for entry in file[key]}
    for entry in value:
        merged = entries.get(entry["name"], {}) | entry
        entries[entry["name"]] = {name: kept for name, kept in merged.items() if kept is not None}
    file[key] = [entry for entry in entries.values() if not entry.get("gone")]
yaml.safe_dump({key: value for key, value in file.items() if value is not None}, open("pair.yaml", "w"))' "$1"
}

# Writes the lines that the doctor has printed for a deploy file.
write_cure() { # CHECK [SED-SCRIPT]
    local lines

    lines=$(doctor_field "$1.deploy") && write "$(sed "${2:-}" <<<"$lines")"
}

certificate_make() { # NAME
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -days 90 -keyout "$1.key" -out "$1.crt"
}

# ---- Prometheus

# A witness serves its metrics only on its own machine, so ssh forwards them.
prometheus_start() {
    local name

    process_start tunnel ssh -F ssh_config -N -L 7610:127.0.0.1:7602 "${address[omega]}"
    {
        printf 'global: {scrape_interval: 2s}\nrule_files: [%s]\nscrape_configs:\n' "$top_srcdir/conf/monitoring/quadhsm.rules.yml"
        for name in alpha beta gamma delta rho; do
            printf '  - {job_name: %s, scheme: https, static_configs: [{targets: ["%s:7602"]}],\n' "$name" "${address[$name]}"
            printf '     tls_config: {ca_file: @/ca.crt, cert_file: @/client.crt, key_file: @/client.key, server_name: %s}}\n' "$name"
        done | sed 's|@|example/prometheus|g'
        printf '  - {job_name: omega, static_configs: [{targets: ["127.0.0.1:7610"]}]}\n'
        printf '  - {job_name: gateways, static_configs: [{targets: ["%s:8202", "%s:8202"]}]}\n' "${address[rho]}" "${address[delta]}"
    } >prometheus.yml
    process_start prometheus prometheus --config.file=prometheus.yml --storage.tsdb.path=prometheus \
        --web.listen-address=127.0.0.1:9090 --log.level=warn
}

prometheus_counts() { # COUNT QUERY
    prints "\"value\":\[[0-9.]+,\"$1\"\]" curl -sSf --noproxy '*' --data-urlencode "query=count($2)" 127.0.0.1:9090/api/v1/query
}

# ---- conditions

all_well() { deploy status >status.out && cat status.out && grep -q ' healthy: 5 of 5' status.out && ! grep -q drained status.out; }
applies() { deploy_officer apply && soon all_well; }
is_cured() { applies && soon doctor_finds; }
is_settled() { prints '^nothing was changed: everything is as the file says$' deploy_officer apply; }
serves() { openssl s_client -connect "${address[rho]}:8200" </dev/null | openssl x509 | cmp - "$1"; }
approve() {
    local id

    id=$("$quadhsm" approval list | awk 'NR == 2 { print $1 }') &&
        "$quadhsm" approval sign "$id" --key ann.key --yes && "$quadhsm" approval sign "$id" --key bob.key --yes
}

# ---- the first runs

need curl openssl prometheus
python3 -c 'import yaml' 2>/dev/null || skip "python3-yaml is not installed"
hosts_make
run mv known_hosts.later known_hosts
export QUADHSM_CONFIG=$work/example/ops/client.yaml
describe
check "a plan without hosts names a missing file" prints '^note: .*ann.crt cannot be read' deploy plan --offline
for name in ann bob cy gateway; do
    run certificate_make "$name"
done
for name in "${!address[@]}"; do
    run remote "$name" 'mkdir -p /mnt/backups && mount -t tmpfs -o mode=755 none /mnt/backups'
done
# These machines have the private folder of a client.
run remote beta 'install -d -m 700 /etc/quadhsm'
run remote gamma 'install -d -m 700 -o helper /etc/quadhsm'
process_start apply "$quadhsm" deploy apply pair.yaml --password-file "$so_password"
check "an apply begins" apply_reaches apply grep -q '^done: gamma: join' "$work/apply.log"
process_stop apply KILL
check "after its end another one goes on" deploy_officer apply
cat "$work/apply.log" "$work/check.out"
check "the doctor is content" soon doctor_finds
check "a second run changes nothing" is_settled
check "the secrets are here" test -s recovery.txt -a -s shares/share-3.txt
run prometheus_start
check "Prometheus scrapes five nodes and two gateways" soon prometheus_counts 7 'up == 1'
check "each run says to hand them out" prints '^next: hand out .*recovery.txt' deploy_officer apply
check "the backups repeat" remote gamma 'systemctl is-active quadhsm-backup.timer'

# ---- edits, and services that do not start

run remote omega "printf 'metrics: {local: 127.0.0.1:7700}\n' >edit && sed -i '/^metrics:/,\$d' /etc/quadhsm/node.yaml &&
    cat edit >>/etc/quadhsm/node.yaml && systemctl restart quadhsmd"
check "an edit is named, and stays" prints 'omega keeps .*metrics.local is 127.0.0.1:7700 there' applies
run write 'hosts: [{name: omega, metrics: {local: "127.0.0.1:7700"}}]'
check "the file takes it over" applies
check "and then agrees" is_settled
run write 'hosts: [{name: omega, metrics: {local: "127.0.0.1:22"}}]'
run applies
check "a port for metrics that cannot be opened is noted" prints '^note: omega cannot serve its metrics' deploy_officer plan
run write 'hosts: [{name: omega, metrics: {local: "127.0.0.1:7700"}}]'
run remote omega 'cd /etc/quadhsm && mv "$(find . -name omega.tls-key | tee /root/place)" /root/away'
check_refused "a witness is not restarted without its key file" 1 'because omega.tls-key is missing' deploy_officer apply
run remote omega 'cd /etc/quadhsm && mv /root/away "$(cat /root/place)"'
run applies

run write 'hosts: [{name: beta, listen: 10.77.0.99}]'
check "the plan shows the difference" prints 'peer.listen: 10.77.0.2:7601 -> 10.77.0.99:7601' deploy_officer plan
check_refused "a node that does not start gets its file back" 1 'former configuration is back, and it runs again' \
    deploy_officer apply
check "and serves" soon all_well
run write 'hosts: [{name: beta, listen: 127.0.0.1}]'
check_refused "so does one that nobody reaches" 1 'was not seen .* former configuration is back' deploy_officer apply
check "which serves again too" soon all_well
run write 'hosts: [{name: beta, listen: null}, {name: omega, listen: 127.0.0.1}]'
check_refused "and a witness, which first dials out" 1 'omega was not seen' deploy_officer apply
run write 'hosts: [{name: omega, listen: null}]'
run soon all_well
run write 'hosts: [{name: beta, listen: null, unlock: {file: /dev/shm/unlock.key}}]'
check_refused "a key file must outlast a reboot" 1 'a reboot would destroy' deploy_officer apply
run remote beta 'od -An -N32 -tx1 /dev/urandom | install -m 400 -o quadhsm /dev/stdin /dev/shm/unlock.key'
check_refused "also if it exists" 1 'a reboot would destroy' deploy_officer apply
run write 'hosts: [{name: beta, unlock: {file: /mnt/keys/unlock.key}}]'
check_refused "a key file needs its disk" 1 '/mnt/keys is missing' deploy_officer apply
run remote beta 'mkdir -m 700 /mnt/keys'
check_refused "and a folder that the node may enter" 1 'quadhsm cannot enter /mnt/keys' deploy_officer apply
run remote beta 'chmod 755 /mnt/keys'
check "a node changes to a key file outside of its unit's folders" prints '^done: beta: let /mnt/keys' deploy_officer apply
run remote beta 'systemctl restart quadhsmd'
check "and starts with it" soon all_well
run write 'hosts: [{name: beta, metrics: {hardware: true}}]'
run remote beta 'mv /mnt/keys/unlock.key /mnt/keys/away'
check_refused "it is not restarted without that file" 1 'beta is not restarted, because /mnt/keys/unlock.key' deploy_officer apply
run remote beta 'od -An -N32 -tx1 /dev/urandom | install -m 400 -o quadhsm /dev/stdin /mnt/keys/unlock.key'
check_refused "nor with another key in it" 1 'beta is not restarted, because its key file' deploy_officer apply
run remote beta 'mv /mnt/keys/away /mnt/keys/unlock.key'
run remote gamma 'systemctl stop quadhsm-backup.timer'
check "but with the right one, and a stopped timer runs again" prints '^done: gamma: enable quadhsm-backup' applies

transit='transit: {listen: "0.0.0.0:8200", certificate: gateway.crt, key: gateway.key}'
run write "{partitions: [{name: apps}], gateways: [{name: gateway1, partitions: [apps, web], ${transit/8200/22}}]}"
run cp gateway.crt former.crt
run certificate_make gateway
check_refused "a gateway that does not start gets its file back" 1 'former configuration is back, and it runs again' \
    deploy_officer apply
run cp "$work/check.out" "$work/said"
check "and no hint about ssh" not grep -q 'without a prompt' "$work/said"
check "it has its old certificate" serves former.crt
check "it has got its new partition" prints '^gateway1 .*(apps.*web|web.*apps)' "$quadhsm" client list
run write "gateways: [{name: gateway1, partitions: [web], $transit}]"
check "no partition is taken from it" prints '^note: gateway1 may use more partitions' deploy_officer apply
run write 'gateways: [{name: gateway1, partitions: [apps, web]}]'
run remote rho 'echo "log: debug" >>/etc/quadhsm/gateway.yaml'
run certificate_make gateway
check "a gateway with an edited file gets a new certificate" prints '^done: gateway1: replace the server' deploy_officer apply
check "serves it" soon serves gateway.crt
# shellcheck disable=SC2016 # the host has the variable
run remote rho 'cd /var/lib/quadhsm-gateway && cp -p tls.crt tls.own.crt && cp -p tls.key tls.own.key && sed -i "s|/tls[.]|/tls.own.|" /etc/quadhsm/gateway.yaml &&
    echo "kmip: {listen: 0.0.0.0:5696, certificate: $PWD/tls.crt, key:   \"$PWD/tls.key\"}" >>/etc/quadhsm/gateway.yaml'
run certificate_make gateway
check "a certificate that the edit names stops no run" prints '^done: gateway1: replace the server' deploy_officer apply
run remote rho 'sed -i "s|/tls.own[.]|/tls.|; /^kmip:/d" /etc/quadhsm/gateway.yaml && systemctl restart quadhsm-gateway'
check "the first edit has stayed" remote rho 'grep ^log: /etc/quadhsm/gateway.yaml && sed -i /^log:/d /etc/quadhsm/gateway.yaml'

# ---- the cures of the doctor

# The hosts have one disk each, so the cure with a file works under the unit, but does not content the doctor.
check "the doctor finds the key on the data disk" soon doctor_finds unlock_key=lacking
check "its first cure works under the unit" remote beta "$(cure_text unlock_key 0 /mnt/keys/new.key)"
run remote beta 'sed -i s/unlock.key/new.key/ /etc/quadhsm/node.yaml && systemctl restart quadhsmd'
check "and apply respects it" prints 'beta keeps .*unlock.file is /mnt/keys/new.key there' applies
check "its other cure lets members give the key" cure unlock_key.alternative 0 - --password-file "$so_password"
check "and needs no file" remote beta "$(cure_text unlock_key.alternative 1 -)"
run remote beta 'sed -i "/^  file:/d; s/method: file/method: member/" /etc/quadhsm/node.yaml && systemctl restart quadhsmd'
check "apply respects that too" is_cured
run write 'hosts: [{name: beta, unlock: null}]'
run write 'unlock: {method: file}'
run applies
run soon doctor_finds unlock_key=lacking
run write_cure unlock_key
check "the doctor's lines for the file have the same effect" is_cured

run write 'timing: region'
process_start again "$quadhsm" deploy apply pair.yaml --password-file "$so_password"
check "an apply restarts one node after the other" apply_reaches again prints 'gamma.*drained' "$quadhsm" cluster status
process_stop again KILL
check "after it is killed, the doctor finds the difference" soon fails_with 1 '^lacking .*differ in timing' "$quadhsm" doctor
doctor_finds >/dev/null
run write_cure same_timing
check "the next apply leaves no node down or drained" is_cured

run officer backup secret --replace --out recovery2.txt
check "a backup for a replaced secret does not count" soon doctor_finds recent_backup=lacking
check "apply copies a new one" is_cured
run officer role init --partition web --role po --new-pin-file "$pins/po"
run "$quadhsm" role init --partition web --role co --pin-file "$pins/po" --new-pin-file "$pins/co"
run "$quadhsm" key generate --partition web --pin-file "$pins/co" --type ec:P-256 --label site
check "a new key can wait for the next one" soon doctor_finds
check "apply makes no other secret" prints_no 'recovery secret in' is_cured

run write 'keep_deleted: none'
run applies
check "deleted keys are not kept" soon doctor_finds deleted_keys=lacking
run write_cure deleted_keys
check "until the file has the doctor's line" is_cured

# ---- a node on a gateway's machine

run remote rho 'systemctl stop quadhsm-gateway'
check_refused "the status fails while a gateway is down" 1 '^gateway1 .* inactive' deploy status
run remote rho 'install -d -m 700 /etc/quadhsm/node-keys'
run write "hosts: [{name: rho, region: central, address: ${address[rho]}, role: replica}]"
check_refused "a join fails after the cluster has listed the node" 1 'rho: joining the cluster failed' deploy_officer apply
run remote rho 'chown quadhsm: /etc/quadhsm/node-keys'
check "the next run repeats it" prints '^done: rho: .*join' is_cured
check "Prometheus scrapes the node" soon prometheus_counts 1 'up{job="rho"} == 1'
check "nothing is left to do" is_settled

run officer node remove omega --yes
run soon remote omega '! systemctl is-active --quiet quadhsmd'
check_refused "a removed node is not started again" 1 'omega: has a node.s data' deploy_officer apply
run write 'hosts: [{name: omega, gone: true}]'
check "without the witness there is no third place" soon doctor_finds third_place=lacking
run write_cure third_place s/NAME/rho/
check "until the file gives the replica a vote" is_cured

# ---- approvals

run write '{officers: [{name: cy, key: cy.crt}], approvals: {need: 2, for: [delete, export]}}'
run applies
check_refused "the removal of an officer waits for an approval" 1 'needs 2 more' officer user remove cy --role so --yes
run approve
run officer user remove cy --role so --yes
check "that officer is not added again" prints '^note: the officer cy was removed' deploy_officer apply
check "the list that outlasts the trail has the name" prints cy "$quadhsm" cluster removed
echo '["cy"' >"$QUADHSM_CONFIG.officers"
check_refused "a damaged list of an earlier release does not count as empty" 1 'officers is damaged' deploy_officer apply
run rm "$QUADHSM_CONFIG.officers"
check "the doctor misses a spare officer" soon doctor_finds second_officer=lacking
run certificate_make dan
run write_cure second_officer 's/NAME/dan/; s/KEY/dan.crt/'
check_refused "apply waits for an approval of the new one" 1 'needs 2 more signatures' deploy_officer apply
run approve
check "then all is well" is_cured
run write 'approvals: {need: 2}'
deploy_officer apply >/dev/null 2>&1 || { run approve && run applies; }
check "a policy without kinds is for all" prints_no '^ *no ' "$quadhsm" approval policy
check "and stays" prints '^nothing was changed' deploy_officer apply

for verb in stop start; do
    for host in alpha beta gamma delta rho; do
        run remote $host "systemctl $verb quadhsmd"
    done
done
check "a plan for a locked cluster says what it has not compared" soon prints 'cluster cannot be asked' deploy_officer plan
finish
