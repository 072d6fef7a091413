# shellcheck shell=sh
# Stops a node, and destroys its data and its key files. Unlike `quadhsm zeroize node`, this also works if the node no
# longer starts. The file "identity" goes last, so after a power failure the host still shows that it needs this.
: "${name?}" # of the node
: "${key?}"  # its key file, or empty
. ./lib/node.sh
. ./lib/job.sh

# The node has recorded uses of keys since the operator's export of the trail.
save_uses() {
    quadhsm node status --json 2>/dev/null | grep -Eq '"state": ?"(ready|drained)"' || return 0
    [ -d /var/backups/quadhsm ] || install -d -m 700 -o quadhsm -g quadhsm /var/backups/quadhsm
    as_node quadhsm audit export "/var/backups/quadhsm/$name-before-reseal-$(date -u +%Y%m%dT%H%M%SZ).audit" \
        --control /run/quadhsm/control.sock >/dev/null 2>&1 </dev/null || echo unsaved
}

# The node's user may have chosen these names, so only that user writes to them.
destroy_key() { # PATH
    [ -e "$1" ] || [ -L "$1" ] || return 0
    as_node shred -fn1 "$1" 2>/dev/null
    rm -f "$1" || exit
}

destroy_data() {
    as_node find -H "$data" -name lost+found -prune -o -type f ! -path "$data/identity" -exec shred -fn1 {} + || exit
    as_node find -H "$data" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name identity -exec rm -rf {} + || exit
    sync "$data" && as_node rm -f "$data/identity" && sync "$data" || exit
}

cd / || exit
make_lock
check_job
! mountpoint -q --nofollow "$data/raft" || fail "$data/raft is a mount point; run \`quadhsm zeroize node\` there"
save_uses
stop_node

case $key in
'' | /run/credentials/* | /run/secrets/*) ;; # The system provides this file at each boot.
*) destroy_key "$key" && destroy_key "${key%/*}/node-keys/${key##*/}" ;;
esac
for folder in /etc/quadhsm /etc/quadhsm/node-keys ${key:+"${key%/*}"}; do
    destroy_key "$folder/$name.tls-key"
    destroy_key "$folder/$name.counters"
done
destroy_key /etc/quadhsm/unlock.key
destroy_key /etc/quadhsm/node-keys/unlock.key
[ ! -d "$data" ] || destroy_data
