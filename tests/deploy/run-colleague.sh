#!/bin/bash
# The machine that has begun a reseal after a theft is lost, and a colleague finishes it. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/colleague.sh
. "$(dirname "$0")/colleague.sh"

run hosts_make alpha beta gamma gate1
describe alpha:east beta:north gamma:west gate1:gateway
colleague_finishes

host_off beta
check "without a majority, no secret is taken for good" soon prints 'recovery.txt could not be compared' deploy reseal --continue --yes
finish
