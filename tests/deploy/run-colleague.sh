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

# shellcheck disable=SC2016 # eval expands it
check "the JSON also names void secrets" prints '"void": \[ *"[^"]*reseal-2/new/recovery.txt' \
    eval 'mv "$work/reseal-1" "$work/colleague" && deploy reseal --continue --yes --json | tr -d "\n"'
run cp -a "$work"/hosts/alpha/etc/quadhsm/deploy.job "$work/reseal.job"
run deploy restart gate1 --yes
check_refused "they are also named after a later job" 2 'reseal-2/new/recovery.txt is void' deploy reseal --continue --yes

for name in alpha beta; do
    run cp -a "$work/reseal.job" "$work/hosts/$name/etc/quadhsm/deploy.job"
done
host_off beta
check "without a majority, no secret is taken for good" soon prints 'recovery.txt could not be compared' deploy reseal --continue --yes
finish
