#!/bin/bash
# `quadhsm deploy` with a pair, which has no majority while a node is down: a build that does not start, and the way
# back from there, also when both nodes are down, and a recovery. Then the package quadhsm-chaos, and builds from before it existed.
# Then a gateway beside a node, a key that is a credential of systemd, and a passphrase. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2)

describe() {
    cat >pair.yaml <<END
cluster: example
packages: packages
ssh: {config: ssh_config}
regions: [east]
hosts:
  - {name: alpha, region: east, address: ${address[alpha]}}
  - {name: beta, region: east, address: ${address[beta]}}
END
}

main_pids() {
    remote alpha 'systemctl show --property=MainPID quadhsmd' && remote beta 'systemctl show --property=MainPID quadhsmd'
}

stop_both() {
    remote alpha 'systemctl stop quadhsmd' && remote beta 'systemctl stop quadhsmd'
}

certificate_make() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=gateway -days 1 \
        -addext "subjectAltName=IP:${address[beta]}" -keyout gateway.key -out gateway.crt
}

gateway_is_healthy() { curl -sSf --noproxy '*' --cacert gateway.crt "https://${address[beta]}:8200/v1/sys/health"; }
port_has_certificate() { # PORT
    openssl s_client -connect "${address[beta]}:$1" </dev/null 2>/dev/null | openssl x509 | cmp - kmip.crt
}
gateway_pid() { remote beta 'systemctl show --property=MainPID quadhsm-gateway'; }

need curl openssl
export QUADHSM_CONFIG=$work/example/admin/client.yaml
hosts_make
describe
run mv known_hosts.later known_hosts
guide_open doc/guides/deploy.md 'Make it' 'Show the state of the hosts'
check "the plan lists the steps" prints 'steps; nothing was changed' guide "$quadhsm" 'deploy plan'
check "a pair is made" guide officer 'deploy apply'
check "the status shows both nodes" soon prints '2 of 2 voters' guide "$quadhsm" 'deploy status'
guide_close
run packages_copy broken "${version/git20/git22}"
check_refused "an upgrade to a broken build stops" 1 'stopped at (alpha|beta)' deploy_officer upgrade --packages broken
check "the status tells that changes wait" soon fails_with 1 'no quorum: .*(alpha|beta) unreachable' deploy status
check "the way back mends it" deploy_officer upgrade --back packages
check "all nodes run the first build" soon all_run "$version"

run stop_both
check "apply starts nodes that are down" prints '^done: beta: start the node' deploy_officer apply
check_refused "the broken build stops again" 1 'stopped at' deploy_officer upgrade --packages broken
run stop_both
check "the way back needs no node that runs" deploy_officer upgrade --back packages
cat "$work/check.out"
check "all nodes run the first build again" soon all_run "$version"
check "nothing is left to do" prints '^nothing to do' deploy plan

run stop_both
run remote alpha 'quadhsm cluster recover --yes'
check_refused "a node that a recovery has left out is not started while all are down" 1 'beta: has a node.s data' deploy_officer apply
check_refused "nor upgraded" 1 'beta is no node of the cluster' deploy_officer upgrade
check_refused "and the status names it" 1 '^beta .*no node of the cluster' deploy status
run remote alpha 'systemctl start quadhsmd'
run soon officer node remove beta --yes
run remote beta 'mkdir /root/old && mv /var/lib/quadhsm/* /root/old'
check "with an empty directory it joins anew" prints '^done: beta: join' deploy_officer replace beta --yes
id=$(remote beta 'quadhsm node status --json' | grep -oE '"raft_id": *[0-9]+')
check "the cluster's status has the id by which its host is known" prints "$id" deploy status --json

check "the hosts have no quadhsm-chaos" remote alpha '! command -v quadhsm-chaos'
echo 'chaos: true' >>pair.yaml
pids=$(main_pids)
check "a key in the file installs it" prints '^done: beta: install quadhsm-chaos' deploy_officer apply
check "as a package of its own" chaos_is_from quadhsm-chaos
check "without a restart" test "$(main_pids)" = "$pids"
run packages_unsplit older "${version/git20/git19}"
check_refused "the key needs the package" 1 'lacks the package quadhsm-chaos' deploy plan --packages older
check "the way back leads to a build without this package" deploy_officer upgrade --back older
check "where the package quadhsm has the program" chaos_is_from quadhsm
check "an upgrade from there works" deploy_officer upgrade
check "and moves the program to its own package" chaos_is_from quadhsm-chaos
run remote beta 'dpkg --purge quadhsm-chaos'
check "an upgrade to the same build adds the missing package" deploy_officer upgrade
check "so that all hosts have it again" chaos_is_from quadhsm-chaos

run certificate_make
run mv gateway.crt kmip.crt
run mv gateway.key kmip.key
run certificate_make
cat >>pair.yaml <<END
gateways:
  - name: gateway1
    address: ${address[beta]}
    transit: {listen: "0.0.0.0:8200", certificate: gateway.crt, key: gateway.key}
    kmip: {listen: "0.0.0.0:5696", certificate: kmip.crt, key: kmip.key}
    xks: {listen: "0.0.0.0:8443", certificate: kmip.crt, key: kmip.key, client_authority: kmip.crt, client_names: [aws]}
    kubernetes: {socket: /run/quadhsm-gateway/kms.sock, partition: "it's", user: apiserver, key: secrets}
END
check "a gateway is installed, enrolled and started" prints '^done: gateway1: write' deploy_officer apply
check "it reaches the cluster" soon gateway_is_healthy
check "its KMIP port has a certificate of its own" port_has_certificate 5696
check "and so has its port for AWS, which needs the copy of an authority" port_has_certificate 8443
check "it has its socket" remote beta 'test -S /run/quadhsm-gateway/kms.sock'
check "its client's key is not here" test ! -e example/gateway1/client.key
check "the status shows it" prints '^gateway1 .* active' deploy status
pids=$(gateway_pid)
run certificate_make
run mv gateway.key right.key
echo junk >gateway.key
check_refused "a wrong key is refused" 1 'gateway1: starting the gateway failed' deploy apply
run mv right.key gateway.key
run mv gateway.crt right.crt
run openssl x509 -in right.crt -signkey gateway.key -days -1 -out gateway.crt
check_refused "and so is a certificate that has expired" 1 'has expired' deploy apply
run mv right.crt gateway.crt
check "a new certificate needs no officer" prints '^done: gateway1: replace' deploy apply
check "the gateway serves with it" soon gateway_is_healthy
check "without a restart" test "$(gateway_pid)" = "$pids"
run cp older/quadhsm-gateway_*.deb beta/root/root/older.deb
run remote beta 'dpkg --install older.deb'
check "an upgrade also takes gateways" prints '^done: gateway1 runs' deploy_officer upgrade
check "nothing is left to do for it" prints '^nothing to do: everything is as the file says$' deploy plan

run remote beta 'echo "timming: region" >>/etc/quadhsm/node.yaml'
pids=$(main_pids)
check "a typing error in the file of a running node is noted" prints '^note: beta keeps' deploy_officer apply
check "and restarts nothing" test "$(main_pids)" = "$pids"
run packages_copy newer "${version/git20/git21}"
run cp packages/quadhsm-node_*.deb alpha/root/root/same.deb
run remote alpha 'dpkg --unpack same.deb'
check "a package that is half installed is mended" prints '^done: alpha: install' deploy_officer apply
run remote alpha 'rm /run/quadhsm/control.sock'
check_refused "a service that gives no answer is not taken for stopped" 1 'quadhsmd runs and may serve' deploy_officer apply
check "so that neither has restarted a node" test "$(main_pids)" = "$pids"
run remote alpha 'systemctl restart quadhsmd'
run soon all_run "$version"
pids=$(main_pids)
run officer cluster transfer alpha
check_refused "an upgrade does not stop that node" 1 'timming' deploy_officer upgrade --packages newer
run remote beta 'sed -i /^timming/d /etc/quadhsm/node.yaml'
run remote beta 'chmod 600 /etc/quadhsm/node.yaml'
check_refused "nor one that cannot read its file" 1 'node.yaml' deploy_officer upgrade --packages newer
run remote beta 'chmod 644 /etc/quadhsm/node.yaml && echo "loglevel: debug" >>/etc/quadhsm/gateway.yaml'
check_refused "nor a gateway with a typing error" 1 'gateway1 would not start again' deploy_officer upgrade --packages newer
run remote beta 'sed -i /^loglevel/d /etc/quadhsm/gateway.yaml'
sed 's/^cluster: example/cluster: other/' pair.yaml >other.yaml
check_refused "the client of another cluster is refused" 1 'is a client of the cluster example' \
    "$quadhsm" deploy plan other.yaml --config "$QUADHSM_CONFIG"
run officer client enroll former --admin --out former
run officer client revoke former --yes
check_refused "nor does it begin with a client that cannot ask the cluster" 1 "asking for the cluster's state failed" \
    deploy_officer upgrade --packages newer --config former/client.yaml
check "so that both nodes still run" test "$(main_pids)" = "$pids"

key=/run/credentials/quadhsmd.service/unlock.key
run remote beta "quadhsm node rekey --file /run/quadhsm/new.key && install -m 400 /run/quadhsm/new.key /etc/quadhsm/unlock.cred &&
    mkdir -p /etc/systemd/system/quadhsmd.service.d &&
    printf '[Service]\nLoadCredential=unlock.key:/etc/quadhsm/unlock.cred\n' >/etc/systemd/system/quadhsmd.service.d/key.conf &&
    sed -i 's|^  file:.*|  file: $key|' /etc/quadhsm/node.yaml && systemctl daemon-reload && systemctl restart quadhsmd"
sed -i "/name: beta/s|}\$|, unlock: {file: $key}, metrics: {listen: '127.0.0.1:9700'}}|" pair.yaml
run soon all_run "$version"
run remote beta 'mv /etc/quadhsm/unlock.cred /root'
check_refused "a node whose credential has lost its source is not restarted" 1 'because /etc/quadhsm/unlock.cred' deploy_officer apply
run remote beta 'mv /root/unlock.cred /etc/quadhsm && systemctl stop quadhsmd'
grep -v 'name: alpha' pair.yaml >lone.yaml
check "a node that the file lacks answers for the cluster" fails_with 1 'keys usable' "$quadhsm" deploy status lone.yaml
check "but its lists are not believed without a quorum" prints_no '^note: .*alpha' "$quadhsm" deploy plan lone.yaml
check "a node with a credential gets a new file while it is stopped" prints '^done: beta' deploy_officer apply

unlock_alpha() { remote alpha 'quadhsm node unlock --passphrase-file /root/passphrase'; }
run remote alpha 'echo a-long-pass-phrase-1 >/root/passphrase && quadhsm node rekey --method passphrase --new-passphrase-file /root/passphrase &&
    sed -i "s/method: file/method: passphrase/; /^  file:/d" /etc/quadhsm/node.yaml && systemctl restart quadhsmd'
run soon unlock_alpha
check_refused "an upgrade stops at a node with a passphrase" 1 'alpha is locked after its restart' deploy_officer upgrade --packages newer
run unlock_alpha
check "and goes on when that node is unlocked" deploy_officer upgrade --packages newer
check "so that all nodes run the new build" soon all_run "${version/git20/git21}"
run packages_copy newest "${version/git20/git23}"
run cp newest/quadhsm_*.deb beta/root/root/alone.deb
run remote beta 'dpkg --install alone.deb'
check_refused "an upgrade mends packages that do not fit each other" 1 'alpha is locked' \
    deploy_officer upgrade --packages newest
run unlock_alpha
run deploy_officer upgrade --packages newest
check "on that host too" remote beta 'apt-get check'
run officer client revoke gateway1 --yes
check_refused "the status fails for a gateway that was revoked" 1 '^gateway1 .*no client of the cluster' deploy status
finish
