#!/bin/bash
# The ext4 disks of all nodes fill while an application signs: by objects, by a foreign file, and by files that take all
# inodes. Then they are read-only. No signature fails, the nodes start in each state, and the owner gets out of it.
# Needs root, for loop devices. The cluster is a pair, or with FULL_LAYOUT=quad a quad. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
need mkfs.ext4 fallocate curl

nodes=(alpha beta)
production_without audit authority names approvals # rules and approvals follow when the disks are full
if [ "${FULL_LAYOUT:-pair}" = quad ]; then
    nodes+=(gamma delta)
    production_without shares # the pair has them
fi

# ---- disks

disks_end() {
    local name

    for name in "${nodes[@]}"; do
        process_stop "$name" KILL
        ! mountpoint -q "$work/$name" || umount -l "$work/$name"
        rm -f "$work/$name.img"
    done
}
at_end disks_end
for name in "${nodes[@]}"; do
    mkdir "$work/$name"
    run truncate -s 400M "$work/$name.img"
    run mkfs.ext4 -q -b 4096 -m 0 -N 256 -E lazy_journal_init=1 "$work/$name.img"
    mount -o loop "$work/$name.img" "$work/$name" 2>/dev/null || skip "no loop device can be mounted here (needs root)"
    run chmod 700 "$work/$name"
done

each() { # COMMAND... with each node as its last argument
    local name

    for name in "${nodes[@]}"; do
        "$@" "$name" || return 1
    done
}
free_kib() { df -k --output=avail "$work/$1" | tail -n 1 | tr -d ' '; } # NODE
leave() {                                                               # MIB NODE
    local more=$(($(free_kib "$2") - ($1 << 10)))

    [ "$more" -le 0 ] || fallocate -l "${more}K" "$(mktemp "$work/$2/filler.XXXXXX")"
}
take_free_bytes() { # NODE
    leave 1 "$1"
    sync -f "$work/$1"
    dd if=/dev/zero of="$work/$1/filler.$RANDOM" bs=4k oflag=append,sync conv=notrunc status=none
    [ "$(free_kib "$1")" -eq 0 ]
}
take_free_inodes() { # NODE
    touch "$work/$1/filler.$RANDOM".{1..256}
    [ "$(df --output=iavail "$work/$1" | tail -n 1)" -eq 0 ]
}
# A running node may delete a file at any moment.
take_bytes() { soon take_free_bytes "$1"; }   # NODE
take_inodes() { soon take_free_inodes "$1"; } # NODE
give_back() { rm -f "$work/$1"/filler.*; }       # NODE
is_locked() { # FILE
    fails_with 1 BlockingIOError python3 -c 'import fcntl, sys; fcntl.lockf(open(sys.argv[1], "a"), fcntl.LOCK_EX | fcntl.LOCK_NB)' "$1"
}
remount() { mount -o "remount,$1" "$work/$2"; } # ro|rw NODE

# ---- nodes and programs

socket() { printf '%s/%s.sock' "$work" "$1"; } # NODE
probe() { curl -fsS "http://$net.${node_number[$2]}:7603/$1"; } # PATH NODE
# The disk is as bad as before, whatever the node has released at its end.
restart() { # STEP... NODE
    node_stop "${*: -1}" && "$@" && node_restart_apart "${*: -1}"
}
objects() { "$bin/tests/integration/qh-keys" --partition bulk --pin-file "$pins/co" "$@"; }
as_po() { approved "$quadhsm" "$@" --pin-file "$pins/po"; }
sign() { "$bin/tests/integration/qh-client" --config "$work/admin/app.yaml" --partition "${1:-apps}" --pin-file "$pins/cu" --label key --once; }
status_says() { "$quadhsm" cluster status 2>&1 | tee "$work/status" | grep -E "$1"; } # PATTERN
acknowledged=(key)
key_make() { key generate --type ec:P-256 --label "$1" && acknowledged+=("$1"); } # LABEL
all_is_well() {
    local label

    prints ' healthy: ' "$quadhsm" cluster status || return 1
    for label in "${acknowledged[@]}"; do
        key show "$label" || return 1
    done
}
# The command would look for the label first, and this program does not.
change() { hastily objects --threads 1 --count 1; }
refused_for() { fails_with 1 "$1" change; } # PATTERN
have_left() { each leave "$1" && refused_for "alpha has [0-$1] MiB, beta has [0-$1] MiB"; } # MIB, below 10
has_withdrawn() { prints "^$1 cannot store changes" node_control status "$1"; } # NODE
# A node frees its unused segments and its older snapshot, and may then write again. It has none left after a few starts. One
# node that cannot write already stops changes, but the other one then waits for a leader, and is not ready.
cannot_write() { # STEP REFUSAL STATUS
    { refused_for "$2" && status_says "no quorum.*$3" && each has_withdrawn; } || { each restart "$1" && false; }
}

for name in "${nodes[@]}"; do
    region=east
    [[ $name == alpha || $name == beta ]] || region=west
    node_number[$name]=$((${#node_number[@]} + 1))
    node_config "$name" "$region" hsm "control: $(socket "$name")" "probe:" "  listen: $net.${node_number[$name]}:7603"
done
run cluster_make "${nodes[@]}"
run app_prepare
run partition_make bulk
run officer backup keep 7d
run key generate --type ec:P-256 --label old
run client_make shop apps
app_start

# ---- a program stores objects

stored=0
store_more() {
    stored=$((stored + 100))
    objects --data 30000 --first $((stored - 100)) --count "$stored" >"$work/stored" 2>&1
    grep -m 1 'almost full' "$work/stored"
}
# Each snapshot frees some of the log, so a refusal does not last.
when_filled() { store_more && "$@"; } # COMMAND...
new_client() { client_make "other$stored" apps; }
run each leave 56
check "objects are refused in the end" soon store_more
check "the refusal names nodes, figures and the way out" soon when_filled fails_with 1 \
    'refuses changes that grow the store: .* needs [0-9]+ MiB .* [a-z]+ has [0-9]+ MiB.*quadhsm trash purge' \
    key generate --type ec:P-256 --label refused
check "a client is refused too" soon when_filled fails_with 1 'grow the store' new_client
check "each node starts again" each restart true
check "the application signs" soon app_signs_more
check "a key is destroyed" key destroy old --yes
check "it is undeleted" as_po key undelete old --partition apps
check "all objects are destroyed" objects --destroy
given refused_for 'grow the store' -- each leave 36
check "the trash is emptied" as_po key purge --all --partition bulk --yes
check "then keys are made" soon key_make after-objects
run each give_back
check "without the foreign file the cluster is healthy" soon all_is_well
app_tell "objects have filled the disks"

# ---- the trash would take the room of the purge

copies_are_refused() {
    each give_back && soon objects --data 30000 --count 200 && soon have_left 6 &&
        fails_with 1 'copies for the trash.*quadhsm zeroize' objects --destroy
}
check "its copies are refused in the end" soon copies_are_refused
check "zeroizing still works" officer zeroize partition bulk --confirm bulk
run each give_back
run soon partition_make bulk

# ---- only the reserve is left

run production_approvals
run soon have_left 4
before=$(node_revision alpha)
check "a program searches for missing keys" objects --missing 2000
check "which writes next to nothing" test $(($(node_revision alpha) - before)) -lt 300
check "a wrong PIN is counted" fails_with 4 'more wrong' "$quadhsm" key list --partition apps --pin-file "$pins/cu"
check "a key is disabled" key disable old
check "destroyed" key destroy old --yes
check "and purged, with an approval" as_po key purge old --partition apps --yes
check "a client is revoked" officer client revoke shop --yes
app_tell "only the reserve is left"

# ---- nothing can be written

run each take_bytes
check "without a free byte each node starts again" each restart take_bytes
check "a change and the status name the full disk" soon cannot_write take_bytes 'its disk is full: free some space' 'full disk'
check "the status advises no recovery" not grep -E 'network|cluster recover' "$work/status"
check "a new program signs" sign
check "the nodes stay in their load balancer" each probe readyz
check "and are not killed" each probe livez
run each give_back
check "without the foreign file keys are made" soon key_make after-bytes
check "and the cluster is healthy" soon all_is_well
app_tell "a foreign file has filled the disks"

run each take_inodes
check "without a free inode each node starts again" each restart take_inodes
check "a change is refused for that" soon cannot_write take_inodes 'no free inodes' 'cannot write'
run each give_back
check "with inodes keys are made" soon key_make after-inodes
app_tell "no inode was free"

check "on a read-only file system each node starts again" each restart remount ro
check "a change is refused for that" soon refused_for 'read-only'
check "the application signs" soon app_signs_more
# The control socket is in the data directory unless the configuration says otherwise.
run node_stop alpha
sed '/^control:/d' "$work/alpha.yaml" >"$work/inside.yaml"
process_start alpha "$bin/quadhsmd" --config "$work/inside.yaml"
check "a node starts without its control socket" process_soon alpha probe readyz alpha
run each remount rw
check "and makes it later" soon "$quadhsm" node status --control "$work/alpha/control.sock"
run restart true alpha
check "once it is writable keys are made" soon key_make after-read-only
check "and the cluster is healthy" soon all_is_well
app_tell "the disks were read-only"
app_finish

# ---- a restored machine starts on a read-only disk, at another address

run node_stop beta
run sync -f "$work/beta"
run mkdir "$work/backup"
run cp -a --sparse=always "$work/beta.img" "$work/beta.counters" "$work/backup"
run node_restart beta
run key_make forgotten
run nodes_catch_up "${nodes[@]}"
node_kill beta
run umount "$work/beta"
run mv "$work"/backup/* "$work"
run mount -o loop "$work/beta.img" "$work/beta"
run remount ro beta
run sed -i 's/:7601$/:7611/' "$work/beta.yaml"
run node_start beta
check "it learns of its rollback" process_soon beta grep "this node's disk was rolled back" "$work/beta.log"
check "and leaves its load balancer" soon fails_with 22 503 probe readyz beta

# ---- its file system is mounted anew

run cp --sparse=always "$work/beta.img" "$work/backup"
run umount -l "$work/beta"
run mv "$work/backup/beta.img" "$work"
run mount -o loop "$work/beta.img" "$work/beta"
check "it catches up" soon all_is_well
check "and has the lock of its directory" is_locked "$work/beta/lock"

# ---- all nodes start at once, and the rules still bind them

limited() { # PARTITION RULE...
    partition_make "$1" && partition=$1 key generate --type ec:P-256 --label key && officer partition rules "$@"
}
run limited patient --max-staleness 1h
run limited hasty --max-staleness 10s
run limited recorded --audit all --audit-required on
run nodes_catch_up "${nodes[@]}"
run node_kill "${nodes[@]}"
run each remount ro
run each node_start
! production_has shares || check "shares unlock the cluster" node_unlock alpha
check "all nodes are ready" each node_await_ready
check "and sign" sign
check "also within a partition's staleness" sign patient
check "but not beyond it" soon fails_with 1 'max-staleness' sign hasty
check_refused "nor without a record that is required" 1 'cannot be recorded' sign recorded
run each remount rw
check "all partitions sign again" soon sign hasty
check "also with a record" soon sign recorded
check "the cluster is healthy" soon all_is_well
finish
