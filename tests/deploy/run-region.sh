#!/bin/bash
# A plain quad with approvals, shares and a gateway loses a region. One command recovers it, and a second one makes it whole
# when the region is back. A program signs throughout. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

# On a terminal the operator types the names and the shares, and the command waits for the officers, who come once.
recover_on_terminal() {
    printf '%s\0' 'are these nodes off or fenced.*' 'delta gamma' 'Type the 5 lines.*' "$(<"$work/shares/share-1.txt")" \
        '1 more share is needed.*' "$(<"$work/shares/share-2.txt")" >"$work/answers"
    process_start recover timeout 300 python3 "$top_srcdir/tests/guides/typist.py" "$work/answers" \
        "$quadhsm" deploy recover "$file" --keep east "${login[@]}"
    process_soon recover grep -q 'call the officers' "$work/recover.log" && officers_sign && process_wait recover
}

run hosts_make alpha beta gamma delta gate1
describe alpha:east beta:east gamma:west delta:west gate1:gateway
run cluster_deploy
run shop_prepare
run signer_start
stops=$(node_stops "${nodes[@]}")

# ---- one host is off

given_leader gamma
host_off delta
run sed -i 's/^clients: \[/&{name: www2, partitions: [apps]}, /' "$file"
check_refused "apply names a host that is off" 3 'note: .*delta' with_officers deploy apply
check "and takes the other steps" test -s "$work/www2/client.crt"
check_refused "a cluster with a majority is not recovered" 1 "has a majority" deploy recover --keep east --fenced gamma,delta
run host_on delta
run soon is_whole
check "a host that works is not replaced" prints_no '^done:' deploy replace delta gate1 --yes

# ---- the region is lost

host_off gamma delta
run soon is_cut_off alpha
run soon is_cut_off beta
check_refused "a recovery needs the names of the lost nodes" 2 fenced deploy recover --keep east
check_refused "all of them" 2 "exactly these" deploy recover --keep east --fenced gamma
check_refused "and no survivor's" 2 "exactly these" deploy recover --keep east --fenced beta,gamma,delta
check_refused "an unknown region cannot be kept" 2 north deploy recover --keep north --fenced gamma,delta
check_refused "nor can the lost one" 3 "gamma: ssh" deploy recover --keep west --fenced alpha,beta
check_refused "a node that runs does not count as fenced" 1 'beta still runs' deploy recover --keep alpha --fenced beta,gamma,delta
check "no node has stopped so far" test "$(node_stops "${nodes[@]}")" = "$stops"

check "one command recovers the region" recover_on_terminal
check "both survivors vote" voters 2
check "a key can be made" key_make recovered
check "the gateway serves" shop_decrypts gate1
check "no signature has failed" signer_is_content
check "a second run does nothing" prints_no '^done:' deploy recover --keep east --fenced gamma,delta

# ---- the region returns with its old data

run host_on gamma delta
check_refused "apply names the command for it" 1 'deploy replace' deploy apply
check_refused "which asks first" 2 'yes' deploy replace gamma delta
check "and finds that nothing was lost" prints 'old data of gamma has no change' with_officers_once deploy replace gamma delta --yes
check "the quad is whole" is_whole
check "the old data is kept" remote gamma '[ "$(find /var/lib -name identity | wc -l)" = 2 ]'

stops=$(node_stops "${nodes[@]}")
check "the nodes restart" deploy restart --yes
check "once each" test "$(node_stops "${nodes[@]}")" = $((stops + 4))
check "the quad is whole again" is_whole
check "still no signature has failed" signer_is_content
finish
