#!/bin/bash
# `quadhsm deploy recover` with survivors that lag, or that could not be unlocked again, and what `deploy replace` then says
# about the lost changes. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"

# The other three nodes make a key while alpha is off. Then the west is lost with the leader, so alpha cannot catch up.
lose_west_after() { # LABEL
    soon node_lead gamma && node_settle gamma && host_off alpha && key_make "$1" && nodes_catch_up beta gamma delta && host_off gamma delta &&
        host_on alpha && soon is_cut_off beta
}

run hosts_make alpha beta gamma delta
describe alpha:east beta:east gamma:west delta:west
run sed -i 's/name: alpha,/& unlock: {method: file},/' "$file"
run cluster_deploy
guide_open doc/guides/disasters.md 'Replace hosts' 'Recover a majority'
guide_value=([quad.yaml]=$file)
run signer_start

# The shares of another cluster.
foreign_shares_make() {
    local -x QUADHSM_CONFIG=$work/other/admin/client.yaml

    hosts_make omega && cat >"$work/other.yaml" <<END && officer deploy apply "$work/other.yaml" && host_off omega
{cluster: test, admin: admin, output: other, packages: packages, ssh: {config: ssh_config}, regions: [east],
 shares: {need: 2, of: 3, out: foreign}, hosts: [{name: omega, region: east, address: ${address[omega]}}]}
END
}
run foreign_shares_make

# ---- the second survivor has more

run lose_west_after kept
stops=$(node_stops alpha beta)
recover=(deploy recover --keep east --fenced 'gamma,delta')
check_refused "a survivor that needs shares does not stop without them" 2 share "${recover[@]}"
check_refused "nor with too few" 1 share "${recover[@]}" "${shares[@]:0:2}"
check_refused "nor with one share twice" 1 share "${recover[@]}" "${shares[@]:0:2}" "${shares[@]:0:2}"
check_refused "nor with those of another cluster" 1 share "${recover[@]}" --share="$work"/foreign/share-{1,2}.txt
check "no node has stopped" test "$(node_stops alpha beta)" = "$stops"
check "the right shares recover the cluster" with_officers_once \
    guide "$quadhsm" 'deploy recover' --fenced gamma,delta "${shares[@]}" "${login[@]}"
check "it has the key that only the better survivor had" key show kept
check "both survivors vote" voters 2
run host_wipe gamma delta
check "empty machines replace the lost ones" with_officers_once guide "$quadhsm" 'deploy replace' --yes "${login[@]}"
check "no signature has failed" signer_is_content

# ---- the only survivor lacks a change

signer_stop
run lose_west_after lost
host_off beta
stops=$(node_stops alpha)
recover=(deploy recover --keep alpha --fenced 'beta,gamma,delta')
run remote alpha 'mv /etc/quadhsm/node-keys/unlock.key /mnt'
check_refused "a survivor does not stop without its key file" 1 'key file is missing' "${recover[@]}"
check "it still runs" test "$(node_stops alpha)" = "$stops"
run remote alpha 'mv /mnt/unlock.key /etc/quadhsm/node-keys'
check "with that file it needs no shares" "${recover[@]}"
check_refused "the newest key is lost" 1 'lost' key show lost
run host_on beta gamma delta
check "replace reports that" prints 'old data of gamma has [1-9][0-9]* change' with_officers_once deploy replace beta gamma delta --yes
check "the quad is whole" is_whole
guide_close
finish
