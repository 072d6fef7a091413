#!/bin/bash
# A new format version comes into a cluster: it is not written while one node does not read it, and
# until then a node can go back to the older build. Afterwards older builds are refused, and the refusal says
# what to do. The newer build is this one compiled for one more version; the older one is the release,
# or this build where the release cannot be made. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
next=$bin/tests/integration/quadhsmd-next
format=$(format_current)
next_format=$((format + 1))
if ! released_find; then
    skip_part "the release, whose place this build takes" "$released"
    released=$bin
fi

move() { # NODE DAEMON
    node_stop "$1"
    node_daemon[$1]=$2
    node_start "$1"
}
status_says() { prints "$1" "$quadhsm" cluster status; } # PATTERN
status_has() { "$quadhsm" cluster status --json | tr -d ' \n' | grep -E "$1"; } # PATTERN
# The release does not keep the records of formats, so beta must not lead while it runs that build.
follows() { # PATTERN
    ! node_leads beta || { node_stop beta && node_start beta; }
    status_says "$1"
}
# Starts and must end by itself with this text in its log.
refuses() { # NODE DAEMON PATTERN
    timeout 60 "$2" --config "$work/$1.yaml" >"$work/refusal" 2>&1
    [ $? -ne 124 ] && grep -E "$3" "$work/refusal"
}

node_config alpha east hsm
node_config beta west hsm
node_config omega north witness
node_config gamma north hsm
for node in alpha beta omega; do
    node_daemon[$node]=$released/quadhsmd
done
check "the older build makes a node" node_init alpha
check "a second one" node_join beta
check "a witness" node_join omega
check "and a partition" partition_make apps

check "alpha gets the newer build" move alpha "$next"
check "beta does, too" move beta "$next"
check "the witness holds the new format back, and status names it" \
    wait_for 30 status_says "format [1-$format]; format $next_format waits for omega .reads [1-$format].$"
check "as JSON, too" soon status_has "\"format\":[1-$format],\"format_waits_for\":\[\"omega\"\]"
check "beta goes back to the older build" move beta "$released/quadhsmd"
check "its record follows" wait_for 30 follows "format $next_format waits for beta .reads [1-$format]., omega .reads [1-$format].$"
check "and it works there" wait_for 30 key generate --type ec:P-256 --label between
check "the witness gets the newer build" move omega "$next"
check "its record follows, without a key of its own" wait_for 30 follows "format $next_format waits for beta .reads [1-$format].$"
node_stop beta
cp -a "$work/beta" "$work/beta.before"
check "a node that is away holds it back as well" soon status_says "format $next_format waits for beta .not connected.$"
check "the last one gets the newer build" move beta "$next"
check "now the cluster writes the new format" wait_for 30 status_says "format $next_format, which all nodes read"
check "and works" wait_for 30 key generate --type ec:P-256 --label after

for node in alpha omega; do
    node_stop "$node"
    check "the older build refuses to start on $node" refuses "$node" "$released/quadhsmd" 'version'
    check "this build says what to do" refuses "$node" "$bin/quadhsmd" "format version $next_format, and this build reads $format.*install"
    check "the newer one starts" node_start "$node"
done
# A copy from before, with the older build: nothing in it says what the cluster stores now.
node_stop beta
mv "$work/beta" "$work/beta.whole"
mv "$work/beta.before" "$work/beta"
node_daemon[beta]=$released/quadhsmd
check "the older build starts on an old copy of a directory" node_start beta
check "and its peers refuse it" wait_for 30 grep -q 'refused by a peer: unsupported version' "$work/beta.log"
node_stop beta
rm -rf "$work/beta"
mv "$work/beta.whole" "$work/beta"
check "the node comes back with the newer build" move beta "$next"
check_refused "a new node with the older build is refused, and told what to do" 1 \
    'install the build that the other nodes run' node_join gamma
run nodes_catch_up alpha beta
check "a key from before is there" key show between
check "and one from after" key show after
finish
