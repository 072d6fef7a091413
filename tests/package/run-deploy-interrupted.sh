#!/bin/bash
# `quadhsm deploy` continues after a step that has happened only in part: shares, an installation, and the rekey of the only
# node. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2 [omega]=10.77.0.3)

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
END
export QUADHSM_CONFIG=$work/example/ops/client.yaml

process_start first "$quadhsm" deploy apply pair.yaml --password-file "$so_password"
run wait_for 300 grep -q '^done.*make the shares' first.log
process_stop first KILL
check "an apply that was killed after the shares is continued" deploy_officer apply

run packages_copy newer "${version/git20/git21}"
run cp packages/quadhsm-chaos_*.deb omega/root/root/chaos.deb
run cp newer/quadhsm-{chaos,node}_*.deb omega/root/root
run remote omega ': >/etc/apt/sources.list && dpkg --install chaos.deb && dpkg --auto-deconfigure --unpack quadhsm-*.deb'
check "the way back mends an unpacked quadhsm-chaos too" deploy_officer upgrade --back packages

run officer node remove omega --yes
run officer node remove beta --yes
sed -i '/name: beta/d; /name: omega/d; s/^regions.*/regions: [east]/; s/^unlock:.*/unlock: {method: file}/' pair.yaml
cp pair.yaml right.yaml
sed -i 's/{name: alpha,/& listen: 10.77.0.99,/' pair.yaml
check "the plan shows what changes beside a rekey" prints 'listen: .* -> 10.77.0.99:7601' deploy_officer plan
check_refused "the only node leaves the method member, and refuses a wrong address" 1 'runs again' deploy_officer apply
check "it still serves" soon remote alpha 'quadhsm node status --ready'
cp right.yaml pair.yaml
check "the corrected file is applied" deploy_officer apply
check "and nothing is left to do" prints '^nothing to do' deploy_officer plan
finish
