#!/bin/bash
# scripts/release signs with a key in a file or in Quadhsm, the guide's commands verify that, and `quadhsm deploy` refuses other
# packages before it contacts a host. Then what scripts/release refuses before it builds. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
need git openssl
cd "$work" || exit 1
PATH=$bin:$PATH
packages=1.0.0/debian-12
node=$packages/quadhsm-node_1.0.0_amd64.deb

release() { "$top_srcdir/scripts/release" "$@"; }
key_file() { openssl genpkey -algorithm EC -pkeyopt "ec_paramgen_curve:$2" -out "$1"; } # FILE CURVE

release_write() {
    local package

    rm -rf 1.0.0 && mkdir -p 1.0.0/debian-1{2,3} || return
    for package in 1.0.0/debian-1{2,3}/quadhsm{,-node}_1.0.0_amd64.deb; do
        echo "$package" >"$package"
    done
    (cd 1.0.0 && sha256sum debian-*/* >SHA256SUMS)
}

release_renew() { release_write && rm -f 1.0.0.pem && release --sign 1.0.0 --key owner.key && mv 1.0.0.pem release.pem; }

# Nothing listens at the host's address, so a plan that accepts the packages goes on to fail there.
plan() { "$quadhsm" deploy plan pair.yaml "$@"; }
is_accepted() { ! plan "$@" >said 2>&1 && grep alpha said && ! grep 'packages' said; }

check_refusal() { # WHAT PATTERN
    check_refused "$1" 1 "$2" plan
    run release_renew
}

guide_open doc/guides/verify.md 'Check the signature' 'Let deploy check it'
guide_text release_key >pair.yaml
printf '%s\n' 'cluster: example' 'regions: [east]' 'ssh: {config: /dev/null, port: 2222}' \
    "hosts: [{name: alpha, region: east, address: $net.9}]" >>pair.yaml
run key_file owner.key P-256
run key_file other.key P-256
run key_file large.key P-384

# ---- signing

run release_write
check_refused "a key on another curve is refused" 1 'not on the curve P-256' release --sign 1.0.0 --key large.key
check_refused "and so is a missing key" 1 'cannot be read' release --sign 1.0.0 --key none.key
check_refused "and a folder that is no release" 1 'has no SHA256SUMS' release --sign . --key owner.key
check_refused "--sign needs a key" 2 'needs --key' release --sign 1.0.0
run byte_invert "$node" 3
check_refused "damaged files are not signed" 1 'differ from their checksums' release --sign 1.0.0 --key owner.key
run release_write
run cp owner.key 1.0.0/debian-12
check_refused "nor is a folder with other files" 1 '^debian-12/owner.key' release --sign 1.0.0 --key owner.key
run release_write
run cp owner.key 1.0.0.pem
check_refused "the public key replaces no other file" 1 'move that file aside' release --sign 1.0.0 --key 1.0.0.pem
check "so the private key stays" cmp owner.key 1.0.0.pem
run rm 1.0.0.pem
check "no refusal leaves a signature" test "$(echo 1.0.0/SHA*)" = 1.0.0/SHA256SUMS

node_config alpha east hsm
run cluster_make alpha
run partition_make apps
run key generate release
run release_write
check "a key in Quadhsm signs" env QUADHSM_PARTITION=apps QUADHSM_PIN_FILE="$pins/co" "$top_srcdir/scripts/release" --sign 1.0.0/ --hsm-key release
run key public release --out release.pem
check "its public key is beside the release" cmp release.pem 1.0.0.pem
check "deploy accepts that signature" is_accepted
check "a key in a file signs" release_renew
check "deploy accepts that one too" is_accepted

check "the guide's command verifies the signature" prints '^Verified OK$' guide_sh 'openssl dgst'
run rm -r 1.0.0/debian-13
check "and the files that were downloaded" prints 'quadhsm-node.*: OK$' guide_sh 'sha256sum'
guide_close

# ---- what deploy refuses

run cp -r "$packages" mixed
run cp 1.0.0/SHA256SUMS{,.sig} mixed
check "the checksums may be in the folder of the packages" is_accepted --packages mixed
run byte_invert "$node" 3
check_refused "an upgrade refuses a changed byte" 1 'quadhsm-node_1.0.0_amd64.deb was changed' \
    "$quadhsm" deploy upgrade pair.yaml --config "$QUADHSM_CONFIG"
check_refused "so does the way back" 1 'was changed' "$quadhsm" deploy upgrade pair.yaml --back "$packages" --config "$QUADHSM_CONFIG"
check_refused "and apply" 1 'was changed' "$quadhsm" deploy apply pair.yaml
check_refusal "and a plan" 'was changed'
run cp "$packages/quadhsm_1.0.0_amd64.deb" "$node"
check_refusal "a signed file under another name is refused" 'quadhsm-node_.* was changed'
echo more >"$packages/quadhsm-gateway_1.0.0_amd64.deb"
check_refusal "a package that is not listed" 'quadhsm-gateway_.* not among the files'
run byte_invert "$node" 3
(cd 1.0.0 && sha256sum debian-*/* >SHA256SUMS)
check_refusal "checksums that were made again" 'SHA256SUMS was changed'
run release --sign 1.0.0 --key other.key
run rm 1.0.0.pem
check_refusal "the signature of another key" 'not signed by the P-256 key'
: >1.0.0/SHA256SUMS.sig
check_refusal "an empty signature" 'not signed by'
run rm 1.0.0/SHA256SUMS.sig
check_refusal "a missing signature" 'SHA256SUMS.sig is missing'
run rm 1.0.0/SHA256SUMS
check_refusal "missing checksums" 'SHA256SUMS is missing'
echo junk >release.pem
check_refusal "a file that has no key" 'release.pem, which is not one public key'
run cp owner.key release.pem
check_refusal "the private key" 'release.pem, which is not one public key'
run rm release.pem
check "an offline plan notes a missing key" prints '^note: packages: release_key names .*release.pem' plan --offline
check_refused "a recovery names the way on" 1 'release_key names .*remove the line packages:' \
    "$quadhsm" deploy recover pair.yaml --keep alpha --config "$QUADHSM_CONFIG"
run release_renew
check "with all files, the offline plan has no such note" prints_no 'packages:' plan --offline
printf '#%*s\n' $((1048576 - 2 - $(stat -c %s 1.0.0/SHA256SUMS))) '' >>1.0.0/SHA256SUMS
run release --sign 1.0.0 --key owner.key
check "the checksums may have 1 MiB" is_accepted
echo >>1.0.0/SHA256SUMS
check_refusal "but not more" 'more than 1048576 bytes'

# ---- before a build

commit() { git -C tree add -A && git -C tree -c user.name=test -c user.email=test@example.org commit -q -m "$1"; }
number_set() { sed -i "s/^AC_INIT(\[quadhsm\], \[[^]]*/AC_INIT([quadhsm], [$1/" tree/configure.ac; }

mkdir tree
run env -C "$top_srcdir" cp -r --parents scripts configure.ac NEWS.md SECURITY.md doc/releases.md packaging/chart/Chart.yaml "$work/tree"
check_refused "a release needs a clone" 1 'run this in a clone' tree/scripts/release
run git init -q tree
echo build >tree/.gitignore
run commit first
run number_set 9.0.0
check_refused "a changed tree is refused" 1 'the tree has changes' tree/scripts/release
run commit number
check_refused "the chart must have the number" 1 'Chart.yaml does not have the version 9.0.0' tree/scripts/release
run sed -i 's/^version: .*/version: 9.0.0/' tree/packaging/chart/Chart.yaml
run commit chart
check_refused "NEWS must have its date" 1 'NEWS.md has no heading' tree/scripts/release
echo '## 9.0.0 (2030-01-01)' >>tree/NEWS.md
run commit news
released=$(git -C tree rev-parse HEAD)
echo "| 9.0.0 | 2030-01-01 | ${released:0:8} | 17 | 9.0.0 |" >>tree/doc/releases.md
run commit table
run mv 1.0.0 finished
run install -D pair.yaml inputs/debian-12/gcc.deb
{ echo "# The inputs of quadhsm 9.0.0, which is commit $released." && env -C inputs sha256sum debian-12/gcc.deb; } >finished/INPUTS
env -C finished sha256sum INPUTS >>finished/SHA256SUMS
run cp finished/INPUTS inputs
run rm finished/SHA256SUMS.sig
run mkdir -p tree/build/release
run mv finished tree/build/release/9.0.0
check "a later commit goes on with the release's own" prints "is commit ${released:0:8}" tree/scripts/release
run cp printed said
for missing in 'signing key' licence 'security reports' 'home page' "git tag v9.0.0 ${released:0:8}"; do
    check "it names what only the owner can supply: $missing" grep "^  \* .*$missing" said
done
run git -C tree tag rc1 "$released"
check "another tag does not count" prints 'git tag v9.0.0' tree/scripts/release
run git -C tree tag v9.0.0 "$released"
check "with a key and a tag, neither is missing" prints_no 'signing key|git tag' tree/scripts/release --key owner.key --inputs inputs
check "and OpenSSL verifies the signature" openssl dgst -sha256 -prverify owner.key -signature tree/build/release/9.0.0/SHA256SUMS{.sig,}
run ln -s gcc.deb inputs/debian-12/other.deb
check_refused "a link among the inputs is refused" 1 'must be plain files' tree/scripts/release --inputs inputs
run cp --remove-destination pair.yaml inputs/debian-12/other.deb
check_refused "and so is a file that INPUTS lacks" 1 'differ from the list INPUTS' tree/scripts/release --inputs inputs
check_refused "and the inputs of another commit" 1 "inputs of commit $released" tree/scripts/release --snapshot --inputs inputs
run rm -r tree/build/release/9.0.0/debian-12
check_refused "a damaged release does not count as finished" 1 'differ from their checksums' tree/scripts/release
run sed -i "s/${released:0:8}/$(git -C tree rev-parse --short HEAD)/" tree/doc/releases.md
run commit changed
check_refused "a row cannot lead to a commit that has another" 1 'remove the row' tree/scripts/release
run git clone -q --depth 1 "file://$work/tree" shallow
check_refused "a shallow clone gets its advice" 1 'git fetch --unshallow' shallow/scripts/release
run sed -i '/^| 9.0.0/d' tree/doc/releases.md
run commit corrected
echo "| 9.0.0 | 2030-01-01 | $(git -C tree rev-parse --short HEAD) | 17 | 9.0.0 |" >>tree/doc/releases.md
run commit table
check_refused "nor does that of a commit which the table no longer names" 1 'is of another commit' tree/scripts/release
finish
