#!/bin/bash
# `quadhsm deploy` takes a pair and a witness of 3531b0ce to this build under a hold and back, and then installs no build that cannot serve the
# cluster or a backup. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"
released_find 3531b0ce || skip "the release 3531b0ce cannot be built"
need dpkg-deb

# Makes the folder $work/packages-VERSION. Without a FORMAT, the packages do not state theirs, like those of the releases.
packages_make() { # VERSION [FORMAT]
    local folder=$work/packages-$1

    install -d "$folder/root/DEBIAN" && touch "$folder"/quadhsm{,-node}_"$1"_all.deb || return
    printf '%s\n' 'Package: quadhsm-node' "Version: $1" 'Architecture: all' 'Maintainer: none' 'Description: none' \
        ${2:+"Provides: quadhsm-format (= $2)"} >"$folder/root/DEBIAN/control"
    dpkg-deb -b "$folder/root" "$folder/quadhsm-node_$1_all.deb"
}

hosts_have() { # VERSION
    [ "$(deploy status --json | grep -c "\"package\": \"$1\"")" = 3 ]
}

has_format() { # FORMAT HELD
    prints "\"format\": $1,.*\"held\": $2" eval '"$quadhsm" cluster format --json | tr -d "\n"'
}

run hosts_make alpha beta omega
format=$("$top_srcdir/scripts/packaging/format.sh")
run install -D -t "$work/stock/1" "$released"/quadhsm{,d}
run install -D "$bin/tests/integration/quadhsmd-next" "$work/stock/3/quadhsmd"
run chmod -R a+rX "$work"/stock/{1,3}
run packages_make 2 "$format"
run packages_make 2.1 "$format"
run packages_make 3
describe alpha:east beta:west omega:north
run sed -i 's/name: omega,/& role: witness,/; /^approvals:/d' "$file"
run cluster_deploy
run signer_start

check "a plan says that an upgrade would close the way back" \
    prints "way back closes.*from format 15 to $format" deploy plan --packages "$work/packages-2"
check "--hold keeps it open" prints 'way back stays open' deploy upgrade --packages "$work/packages-2" --hold
check "the upgrade has made a backup" "$released/quadhsm" backup verify "$work/before-2.qhbackup" "${recovery[@]}"
check "the format is held" has_format 15 true
run key_make later
check "all nodes go back" deploy upgrade --back "$work/packages"
check "to the released build" hosts_have 1
check "which has the later key" prints later key list
check "no signature has failed" signer_is_content

check "the next upgrade says that the older nodes may hide a hold" \
    prints 'hold of an earlier upgrade' deploy upgrade --packages "$work/packages-2"
check "a second backup leaves the first" ls "$work"/before-2{,_2}.qhbackup
check "the hold outlasts that" has_format 15 true
run officer cluster format --auto --yes
stops=$(node_stops "${nodes[@]}")
check_refused "after the move, the hosts know that the way back is closed" 1 '1 reads only format 15' \
    deploy upgrade --back "$work/packages"
check "no node has stopped for it" test "$(node_stops "${nodes[@]}")" = "$stops"

run host_wipe beta
run node_await_missed beta
check_refused "a rebuilt host does not get the build from before the upgrade" 1 'name the packages of the other nodes' \
    deploy replace beta --yes
check "nothing was installed there" remote beta 'test ! -e /usr/sbin/quadhsmd'
run remote beta 'apt-get install quadhsm_1_all.deb quadhsm-node_1_all.deb'
check "a host that has that build gets the right one" deploy replace beta --yes --packages "$work/packages-2"
check "and joins" soon voters 3

check "packages that state no format may close the way back" prints 'way back closes.* if 3 has' \
    deploy upgrade --packages "$work/packages-3"
check "they have" soon has_format $((format + 1)) false
check_refused "a build that never ran is judged by what it states" 1 "2.1 reads only format $format" \
    deploy upgrade --back "$work/packages-2.1"
check "still no signature has failed" signer_is_content
signer_stop

for name in "${nodes[@]}"; do
    run remote "$name" 'systemctl stop quadhsmd && mkdir /var/backups/old && mv /var/lib/quadhsm/* /var/backups/old'
done
restore=(restore "$work/before-3.qhbackup" "${recovery[@]}" --yes)
check_refused "a restore refuses packages that cannot read the backup" 1 "the backup has format $format" \
    deploy "${restore[@]}" --packages "$work/packages"
check "with fitting ones, it is the last way back" deploy "${restore[@]}" --packages "$work/packages-2"
check "the hosts have them" hosts_have 2
check "and the cluster keeps the backup's format" has_format "$format" false

run sed -i 's/^packages: packages$/packages: packages-2\nhold_format: true/' "$file"
check "the file holds the format" prints '^done: cluster: hold the format' deploy apply
check "for good" has_format "$format" true
check "and nothing else is left" soon is_whole

run host_wipe "${nodes[@]}"
run remote alpha 'mkdir /var/lib/quadhsm' # as a disk of its own, which belongs to root
run deploy restore "$work/before-2.qhbackup" "${recovery[@]}" --yes
check "the file also holds a cluster that a newer build restores" has_format 15 true
finish
