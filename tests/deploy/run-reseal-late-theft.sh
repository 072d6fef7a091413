#!/bin/bash
# After the restore of a planned reseal, an officer who still has the old ca.crt tells only the old cluster of a theft. Ends with
# "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

run hosts_make alpha beta gamma
describe alpha:east beta:north gamma:west
run cluster_deploy
run cp -a "$work/admin" "$work/colleague"
check_refused "the reseal waits after its restore" 1 'done: .*restore the resealed' deploy reseal "${recovery[@]}" --yes

old=()
for name in "${nodes[@]}"; do
    if prints '"reseals": 1' node_status "$name" >/dev/null; then new=$name; else old+=("$name"); fi
done
run soon env QUADHSM_AVOID="$new,${address[$new]}" "$quadhsm" cluster stolen --add "${old[0]}" \
    --config "$work/colleague/client.yaml" "${login[@]}"
run soon prints "${old[0]}" env QUADHSM_AVOID="$new,${address[$new]},${old[0]},${address[${old[0]}]}" "$quadhsm" cluster stolen \
    --config "$work/colleague/client.yaml"
host_off "${old[0]}"
run soon is_cut_off "${old[1]}"
check_refused "the next run learns of the theft" 1 "stolen hosts are passed over: ${old[0]}" deploy reseal --continue --yes

run remote "${old[1]}" "quadhsm zeroize node --confirm ${old[1]}"
check_refused "the reseal ends, and says what it does not cover" 1 "does not cover the theft of ${old[0]}" \
    with_officers deploy reseal --continue --yes
check_refused "so does a repetition" 1 'does not cover the theft' deploy reseal --continue --yes
check "the new cluster knows of the theft" prints "${old[0]}" "$quadhsm" cluster stolen
check_refused "another planned reseal is refused" 1 'give --exposed' deploy reseal --recovery "$work/reseal-1/new/recovery.txt" --yes

check "one with --exposed covers it" with_officers deploy reseal --recovery "$work/reseal-1/new/recovery.txt" --exposed --grace 1d --yes
run "$quadhsm" cluster stolen --add earlier=192.0.2.9 "${login[@]}"
check_refused "a theft that is recorded afterwards does not bar a planned reseal" 2 '^note: earlier is known as stolen' \
    deploy reseal --recovery "$work/reseal-2/new/recovery.txt"
finish
