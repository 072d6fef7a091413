#!/bin/bash
# A reseal after a theft on hosts under systemd, with sudo, approvals and a gateway, while a program signs. A colleague finishes
# it. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/operator.sh
. "$(dirname "$0")/../deploy/operator.sh"
# shellcheck source=tests/deploy/colleague.sh
. "$(dirname "$0")/../deploy/colleague.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2 [gamma]=10.77.0.3 [gate1]=10.77.0.8)

need curl openssl
hosts_make
run ln -s known_hosts.later known_hosts
describe alpha:east beta:north gamma:west gate1:gateway
run sed -i 's/^ssh: {/&user: helper, sudo: true, /' "$file"
colleague_finishes
finish
