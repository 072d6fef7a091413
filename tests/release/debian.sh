# A pair of fresh hosts with systemd runs the previous release. The signed packages of this one upgrade it, go back, and upgrade it
# for good. Then they, and the portable node, are installed on empty hosts. Sourced by bash with $debian, not run. Needs root.
# shellcheck shell=bash disable=SC2154,SC2317
set -u
# shellcheck source=tests/release/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
export QH_PACKAGES=$QH_RELEASE/debian-$debian
# shellcheck source=tests/package/hosts.sh
. "$(dirname "${BASH_SOURCE[0]}")/../package/hosts.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2)
previous=$QH_RELEASE_PREVIOUS/debian-$debian
signed=release/debian-$debian

describe() { # CLUSTER PACKAGES [LINE]...
    printf '%s\n' "cluster: $1" "packages: $2" "${@:3}" 'ssh: {config: ssh_config}' 'regions: [east]' 'hosts:' \
        "  - {name: alpha, region: east, address: ${address[alpha]}}" "  - {name: beta, region: east, address: ${address[beta]}}" >pair.yaml
    export QUADHSM_CONFIG=$work/$1/admin/client.yaml
}

release_sign() {
    cp -rs "$QH_RELEASE" release && openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out release.key &&
        "$top_srcdir/scripts/release" --sign release --key release.key
}

package_damage() {
    cp -a release damaged && cp --remove-destination "$QH_PACKAGES"/quadhsm-node_*.deb "damaged/debian-$debian" &&
        byte_invert "damaged/debian-$debian"/quadhsm-node_*.deb 100000
}

key_make() { # NAME
    key generate --type ec:P-256 --name "$1" && key public "$1" --out "$1.pem"
}

keys_sign() { # NAME...
    local name

    for name in "$@"; do
        rm -f signature && key sign "$name" --in pair.yaml --out signature &&
            openssl dgst -sha256 -verify "$name.pem" -signature signature pair.yaml || return
    done
}

check_fresh() { # PACKAGES
    run host_wipe alpha beta
    run mv known_hosts.later known_hosts
    run rm -f fresh.pem
    describe "fresh-${1##*/}" "$1" 'release_key: release.pem'
    check "$1 is installed on empty hosts" deploy_officer apply
    check "which run this release" soon all_run "$number"
    run partition_make apps
    check "and make a key" key_make fresh
    check "that signs" keys_sign fresh
}

hosts_make
run mv known_hosts.later known_hosts
check "the hosts have Debian $debian" remote alpha "grep -x 'VERSION_ID=\"$debian\"' /etc/os-release"
run release_sign
run package_damage
before=$(dpkg-deb -f "$previous"/quadhsm-node_*.deb Version)
# The operator's machine may have the other Debian, on which only these two commands run.
run dpkg-deb -x "$QH_RELEASE_PREVIOUS"/debian-12/quadhsm_*.deb old
run archive_unpack "$QH_RELEASE/client/quadhsm-client-$number-linux-x86_64.tar.gz" new
unset LD_PRELOAD

quadhsm=$work/old/usr/bin/quadhsm
describe example "$previous"
check "the previous release makes a pair" deploy_officer apply
run partition_make apps
run key_make old

quadhsm=$work/new/bin/quadhsm
describe example "$signed" 'release_key: release.pem'
check_refused "a changed byte in a package is refused" 1 'quadhsm-node_.* was changed' \
    deploy_officer upgrade --packages "damaged/debian-$debian" --hold
check "and no host has changed" all_run "$before"
check "the signed packages upgrade the pair" deploy_officer upgrade --hold
check "both nodes run this release" soon all_run "$number"
run key_make held
check_refused "the way back needs signed packages too" 1 'SHA256SUMS is missing' deploy_officer upgrade --back "$previous"
describe example "$signed"
check "without release_key, the pair goes back" deploy_officer upgrade --back "$previous"
check "to the previous release" soon all_run "$before"
check "which has both keys" keys_sign old held
describe example "$signed" 'release_key: release.pem'
check "the pair is upgraded again" deploy_officer upgrade
check "and moves to the newest format" officer cluster format --finalize --yes
check "which is this tree's" prints "\"format\": $(format_current)," "$quadhsm" cluster format --json
check "it has both keys" keys_sign old held

check_fresh "$signed"
check_fresh release/server
finish
