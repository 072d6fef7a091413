#!/bin/bash
# `quadhsm deploy` continues after a step that has happened only in part: shares, installations, a drain, and
# rekeys. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2 [omega]=10.77.0.3 [rho]=10.77.0.4)

hosts_make
run mv known_hosts.later known_hosts
cat >pair.yaml <<END
cluster: example
admin: ops
packages: packages
ssh: {config: ssh_config}
regions: [east, west, north]
hosts:
  - {name: alpha, region: east, address: ${address[alpha]}}
  - {name: beta, region: west, address: ${address[beta]}}
  - {name: omega, region: north, address: ${address[omega]}, role: witness}
unlock: {method: member}
shares: {need: 2, of: 3, out: shares}
recovery: {need: 2, of: 3, out: recovery}
gateways:
  - {name: gw, address: ${address[rho]}, transit: {listen: "0.0.0.0:8200", certificate: gw.crt, key: gw.key}}
END
run openssl req -x509 -newkey ed25519 -nodes -subj /CN=gw -days 90 -keyout gw.key -out gw.crt
export QUADHSM_CONFIG=$work/example/ops/client.yaml

has() { # HOST PACKAGE
    [ "$(remote "$1" "dpkg-query -W -f '\${db:Status-Abbrev}\${Version}' $2")" = "ii $version" ]
}

drains() { officer audit list --operation node_drain | grep 'node="alpha"' | grep -vc undo; }

process_start first "$quadhsm" deploy apply pair.yaml --password-file "$so_password"
run wait_while_runs first 300 grep -q '^done.*make the shares' first.log
process_stop first KILL
run mkdir recovery
run touch recovery/share-3.txt
printf %s "$work/recovery" >example/ops/making-recovery
check "an apply goes on after the shares, and after half a recovery secret" deploy_officer apply
check "the founder's key file is gone" remote alpha 'test ! -e /etc/quadhsm/node-keys/unlock.key'
check "that half is set aside" ls recovery.unfinished-*/share-3.txt
run officer cluster unlock-shares --need 2 --of 3 --out shares --again --members deny
check "a repeated command for shares obeys --members" soon prints 'do not give' officer cluster unlock-policy
run officer cluster unlock-policy --members allow

run packages_copy newer "${version/git20/git21}"
run cp packages/quadhsm-chaos_*.deb omega/root/root/chaos.deb
run cp newer/quadhsm-{chaos,node}_*.deb omega/root/root
run remote omega ': >/etc/apt/sources.list && dpkg --install chaos.deb && dpkg --auto-deconfigure --unpack quadhsm-*.deb'
run cp newer/quadhsm{,-gateway}_*.deb rho/root/root
run remote rho ': >/etc/apt/sources.list && dpkg --unpack quadhsm*.deb'
check "the way back mends an unpacked quadhsm-chaos" deploy_officer upgrade --back packages
check "and an unpacked gateway" has rho quadhsm-gateway

# dpkg calls the old postrm when the new files are in place.
# shellcheck disable=SC2016 # for the host's shell
run remote omega 'touch /root/die &&
    sed -i "1a [ ! -e /root/die ] || { rm /root/die; kill -9 \$PPID; exit 1; }" /var/lib/dpkg/info/quadhsm-node.postrm'
check_refused "dpkg dies during an upgrade" 1 'stopped at omega' deploy_officer upgrade --packages newer
run deploy_officer upgrade --back packages
check "the way back installs the same version again" has omega quadhsm-node

run officer cluster transfer beta
run remote alpha 'apt-mark hold quadhsm-node'
check_refused "an upgrade stops at a drained node" 1 'alpha, which stays drained' deploy_officer upgrade --packages newer
run remote omega 'systemctl stop quadhsmd'
run officer node undrain alpha
run remote alpha 'apt-mark unhold quadhsm-node'
before=$(drains)
check "the next one begins with a node that is down" deploy_officer upgrade --packages newer
check "and does not trust its own mark of the drain" test "$(drains)" -gt "$before"

run officer node remove omega --yes
run officer node remove beta --yes
sed -i '/name: beta/d; /name: omega/d; s/^regions.*/regions: [east]/; s/^unlock:.*/unlock: {method: file}/' pair.yaml
sed -i 's/^packages:.*/packages: newer/' pair.yaml
run remote alpha 'echo ... >>/etc/quadhsm/node.yaml'
check_refused "a rekey does not spoil a file that it cannot edit" 1 'stays as it was' deploy_officer apply
run remote alpha 'quadhsm node status --ready && sed -i "/^[.]/d" /etc/quadhsm/node.yaml'
cp pair.yaml right.yaml
sed -i 's/{name: alpha,/& listen: 10.77.0.99,/' pair.yaml
check "the plan shows what changes beside a rekey" prints 'listen: .* -> 10.77.0.99:7601' deploy_officer plan
check_refused "the only node leaves the method member, and refuses a wrong address" 1 'runs again' deploy_officer apply
check "it still serves" soon remote alpha 'quadhsm node status --ready'
cp right.yaml pair.yaml
check "the corrected file is applied" deploy_officer apply
check "and nothing is left to do" prints '^nothing to do' deploy_officer plan
finish
