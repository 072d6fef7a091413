#!/bin/bash
# What a bad day does to a node's disk: the node refuses to start and says why and what to do, and
# nothing acknowledged is lost. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

# Starts and must end by itself with this text in its log.
refuses() { # NODE PATTERN
    timeout 60 "$bin/quadhsmd" --config "$work/$1.yaml" >"$work/refusal" 2>&1
    [ $? -ne 124 ] && grep -E "$2" "$work/refusal"
}

# A copy of the directory is damaged, tried and put back.
damage() { # WHAT PATTERN COMMAND...
    local what=$1 pattern=$2

    shift 2
    rm -rf "$work/whole"
    cp -a "$work/alpha" "$work/whole"
    "$@"
    check "$what" refuses alpha "$pattern"
    rm -rf "$work/alpha"
    mv "$work/whole" "$work/alpha"
}

closed_segment() { find "$work/alpha/raft" -name '0*-0*' | sort | tail -n 1; }
flip_segment() { byte_invert "$(closed_segment)" 40; }
cut_segment() { truncate -s -8 "$(closed_segment)"; }
flip_snapshot() { byte_invert "$(find "$work/alpha/raft" -name 'snapshot-*' ! -name '*.meta' | head -n 1)" 200; }
make_snapshot() { find "$work/alpha/raft" -name 'snapshot-*.meta' | grep -q .; }

node_config alpha east hsm
check "a node" node_init alpha
check "a partition" partition_make apps
check "a key" key generate --type ec:P-256 --label ec
node_stop alpha
cp -a "$work/alpha" "$work/old"
node_restart alpha
check "another key" key generate --type ec:P-256 --label ec2
node_stop alpha

damage "a changed log segment is refused" "segment|damage" flip_segment
damage "a cut log segment is refused" "refused: the file ends inside a batch" cut_segment
damage "a sealed cluster key that is cut is refused" "cluster key|unlock" truncate -s 20 "$work/alpha/cmk"
damage "a changed one, too" "cluster key|unlock" byte_invert "$work/alpha/cmk" 60
damage "a lost one, too" "cluster key" rm "$work/alpha/cmk"
damage "a lost list of nodes, too" "addresses" rm "$work/alpha/nodes"
damage "a lost certificate, too" "node.crt" rm "$work/alpha/tls/node.crt"
damage "a lost identity, too, and nothing is taken for a new node" "identity" rm "$work/alpha/identity"
damage "an empty log where there was one, too" "log|disk|identity" rm -rf "$work/alpha/raft"
mkdir -p "$work/alpha/raft"
log_of_before() { rm -r "$work/alpha/raft" && cp -a "$work/old/raft" "$work/alpha/raft"; }
all_of_before() { rm -r "$work/alpha" && cp -a "$work/old" "$work/alpha"; }
damage "a log from yesterday, too" "older than the node" log_of_before
damage "and a whole directory from yesterday" "older than the node.*alpha.counters" all_of_before

node_start alpha
check "what was put back starts" wait_for 10 node_is_ready alpha
check "and has every key" sh -c "'$quadhsm' key show ec --partition apps --pin-file '$pins/co' && '$quadhsm' key show ec2 --partition apps --pin-file '$pins/co'"

# The whole machine goes back, with the second copy of the counters. Nobody but a client can know.
went_back() { grep -q 'the cluster went back: a client has seen revision' "$work/alpha.log"; }
mkfifo "$work/lines" # without an end, which would be the application's
process_start holder bash -c 'exec "$@" <>"$0"' "$work/lines" "$bin/tests/integration/qh-client" \
    --config "$QUADHSM_CONFIG" --partition apps --pin-file "$pins/cu" --label ec --threads 1
holder_signs() { echo 1<>"$work/lines" && grep -q '^made [1-9]' "$work/holder.log"; }
check "an application signs" soon holder_signs
check "a third key" key generate --type ec:P-256 --label ec3
node_stop alpha
cp -a "$work/alpha" "$work/whole"
rm -r "$work/alpha" "$work/alpha.counters"
cp -a "$work/old" "$work/alpha"
node_start alpha
check "a cluster that went back is told by a client" wait_for 20 went_back
check "and cluster status says so" prints "went back" "$quadhsm" cluster status
node_stop alpha
process_stop holder
rm -r "$work/alpha"
mv "$work/whole" "$work/alpha"
rm "$work/alpha.counters"
node_start alpha
check "the newest directory starts again" wait_for 10 node_is_ready alpha

# A ticket that was made before the PIN changed is of no use: the module must log in again.
check "the PIN of co is changed" "$quadhsm" role passwd --partition apps --role co --pin-file "$pins/co" --new-pin-file "$pins/cu"
check_refused "the old PIN is refused" 4 "wrong" key list
check "the new one is not" "$quadhsm" key list --partition apps --pin-file "$pins/cu"
node_stop alpha

# A full disk: as root, on a small file system of its own.
if [ "$(id -u)" -eq 0 ] && mkdir -p "$work/small" && mount -t tmpfs -o size=96m none "$work/small" 2>/dev/null; then
    end_small() {
        node_kill gamma
        umount "$work/small" 2>/dev/null
    }
    at_end end_small
    node_config gamma east hsm
    sed -i "s#^data:.*#data: $work/small/gamma\ncontrol: $work/gamma.sock#" "$work/gamma.yaml"
    socket() { printf '%s/gamma.sock' "$work"; }
    export QUADHSM_CONFIG=$work/admin2/client.yaml
    check "a node on a small disk" node_init gamma admin2
    check "its partition" partition_make apps
    check "its key" key generate --type ec:P-256 --label ec
    head -c 200000000 /dev/zero >"$work/small/ballast" 2>/dev/null
    node_kill gamma
    check "with a full disk it starts" node_restart_apart gamma
    check "and has its key" key show ec
    rm -f "$work/small/ballast"
    check "with room again it makes keys" soon key generate --type ec:P-256 --label later
    node_stop gamma
    umount "$work/small"
else
    skip_part "a full disk" "no file system can be mounted here (needs root)"
fi
finish
