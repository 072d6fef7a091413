#!/bin/bash
# A pair is recovered from one node, loses that node, and is recovered from the other. The later recovery wins when both run.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

run hosts_make alpha beta
describe alpha:east beta:west
run sed -i '/^approvals:/d; /^unlock:/d' "$file"
run cluster_deploy

host_off alpha
run soon is_cut_off beta
run deploy recover --keep west --fenced alpha
host_off beta
run host_on alpha
run soon is_cut_off alpha
check "the second recovery knows nothing of the first" deploy recover --keep east --fenced beta
run key_make second

run host_on beta
check "the first survivor is replaced" deploy replace beta --yes
check "the later key is there" key show second
check "the pair is whole" is_whole
finish
