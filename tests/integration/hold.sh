# The way back from an upgrade. A cluster of 3531b0ce goes wholly to this build under a hold, lives there, and goes back. Sourced
# by bash, not run. The scenario configures its nodes, and calls the steps at the end of this file.
# shellcheck shell=bash
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"
# shellcheck source=tests/lib/clock.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/clock.sh"
released_find 3531b0ce || skip "$released"
old_format=15
format=$(format_current)
recovery=(--recovery "$work/recovery.txt")
members=()
data_nodes=()

# ---- either build

by_release() { # COMMAND...: functions of the scenario with the released command
    local quadhsm=$released/quadhsm

    "$@"
}
run_command() { "$quadhsm" "$@"; }
as_po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }

runs() { # NODE BUILD
    node_daemon[$1]=$2/quadhsmd
    node_command[$1]=$2/quadhsm
}

move() { # NODE BUILD
    node_stop "$1" && runs "$1" "$2" && node_restart "$1"
}

mark() { # NODE
    install -d -m 700 "$work/$1" && install -m 600 /dev/null "$work/$1/hold-format"
}
is_marked() { [ -e "$work/$1/hold-format" ]; }           # NODE
status_says() { prints "$1" "$quadhsm" cluster status; } # PATTERN
is_held() { status_says "^format $old_format, held; $format is ready"; }
catch_up() { nodes_catch_up "${data_nodes[@]}"; }

all_restart() { # COMMAND... runs while they are stopped
    local node

    for node in "${members[@]}"; do
        process_stop "$node" || return
    done
    "$@" || return
    for node in "${members[@]}"; do
        node_start "$node" || return
    done
    for node in "${members[@]}"; do
        node_await_ready "$node" 30 || return
    done
    node_settle "${members[0]}"
}

# ---- a program that signs, and verifies each signature

signs_after() { tail -n "+$(($1 + 1))" "$work/signer.log" | grep -E ' [1-9][0-9]* signatures'; } # LINES

# The program sleeps until times of the monotonic clock, which libfaketime must therefore also move.
signer_start() {
    rm -f "$work/signer.log"
    process_start signer env -u FAKETIME_DONT_FAKE_MONOTONIC "$bin/tests/drill/qh-load" \
        --module "$released/.libs/libquadhsm-pkcs11.so" --token apps --pin-file "$pins/co" --seconds 0 --threads 1 --rate 5
    process_soon signer signs_after 0
}

signer_had_no_failure() {
    process_soon signer signs_after $(($(wc -l <"$work/signer.log") + 1)) || return
    process_stop signer
    not grep -E -A 3 ' [1-9][0-9]* (failed|wrong)' "$work/signer.log"
}

# ---- what the cluster has. The released command prints it, so that the form is always the same.

state() {
    local quadhsm=$released/quadhsm

    key list && key versions data && as_po key deleted && as_po user list && as_po rights list && as_po credential list &&
        as_po issuer list && "$quadhsm" partition rules apps && "$quadhsm" partition deleted &&
        "$quadhsm" client list --json | grep -E '"(name|fingerprint)"' &&
        key decrypt data --in "$work/sealed" && key sign ed --in "$so_password" | cksum
}

state_note() { catch_up && state >"$work/state" && grep -q "$(cat "$so_password")" "$work/state"; }
is_whole() { catch_up && state | diff "$work/state" -; }

# ---- life under the hold

change_keys() {
    key generate --type ed25519 --label ed &&
        key generate --type aes:256 --name data --purpose encrypt && key rotate data &&
        key encrypt data --in "$so_password" --out "$work/sealed" && key rotate data &&
        key generate --type ec:P-256 --label off && key tag off --set team=blue && key disable off &&
        openssl rand -out "$work/imported.key" 32 && key import "$work/imported.key" --secret aes --label imported &&
        key destroy imported --yes && key generate --type aes:256 --label back && key destroy back --yes && catch_up &&
        as_po key undelete back && key generate --type aes:256 --label moved && key set moved --folder db1
}

change_access() {
    officer client enroll gw --gateway --partition apps --out "$work/gw" &&
        as_po user add shop --role cu --gateway gw --allow 'encrypt:data' && as_po rights grant shop decrypt data &&
        (umask 077 && as_po credential add shop --role cu --token >"$work/shop.token") &&
        officer client enroll keys --monitor --out "$work/keys" &&
        as_po issuer add ci --url https://issuer.example --refresher keys &&
        client_make web apps && officer client grant web --partition apps --role cu --yes &&
        client_make gone apps && officer client revoke gone --yes &&
        "$quadhsm" role passwd --partition apps --role cu --pin-file "$pins/cu" --new-pin-file "$pins/po" &&
        officer user add dora --role so --new-password-file "$so_password" && officer user remove dora --role so --yes
}

change_settings() {
    officer partition create old && officer partition delete old --yes &&
        officer partition rules apps --audit all && officer partition policy apps --max-staleness 1h &&
        officer cluster limits --partitions 60 && officer cluster prefer east &&
        officer cluster freeze && officer cluster freeze --off &&
        officer backup keep 30d &&
        officer cluster unlock-shares --need 2 --of 3 --out "$work/shares"
}

# A zeroize makes each node write a snapshot and erase its older log, so the old build must read that snapshot.
snapshots_are_made() {
    local node

    key generate --type aes:256 --label burnt && "$quadhsm" zeroize key burnt --partition apps --pin-file "$pins/co" --yes || return
    for node in "${members[@]}"; do
        soon grep -q 'is gone from this node.s log and snapshots' "$work/$node.log" &&
            find "$work/$node/raft" -name 'snapshot-*.meta' | grep . || return
    done
}

# The node joins with this build, and later goes back with the others. A second one is drained and removed.
nodes_join() {
    local node

    for node in late brief; do
        node_config "$node" east replica
        runs "$node" "$bin"
        mark "$node" && node_join "$node" && node_await_ready "$node" 30 && node_settle "$node" &&
            soon not is_marked "$node" || return
    done
    members+=(late) data_nodes+=(late)
    officer node drain brief && officer node undrain brief && node_stop brief && officer node remove brief --yes
}

renew() {
    local node end

    end=$(certificate_end "$work/admin/client.crt")
    run all_restart clock +760d
    for node in "${members[@]}"; do
        check "$node renews its certificate" soon grep -q 'certificate.* is renewed' "$work/$node.log"
    done
    check "so does a client" soon ends_after "$end"
}
ends_after() { "$quadhsm" cluster status && [ "$(certificate_end "$work/admin/client.crt")" -gt "$1" ]; } # UNIX-SECONDS

trail_verifies() { # NAME: with the released command
    by_release officer audit export "$work/$1.qhaudit" &&
        by_release run_command audit verify "$work/$1.qhaudit" --public-key "$audit_key" --without brief
}

# Leaves only alpha, restored from the backup.
restore() { # BUILD FILE [COMMAND...], which runs before the restore
    local node

    for node in "${members[@]}"; do
        process_stop "$node" KILL
    done
    members=(alpha) data_nodes=(alpha)
    rm -rf "${work:?}/alpha" "$work"/alpha.key* "$work/admin/endpoints.cache"
    runs alpha "$1"
    [ $# -eq 2 ] || "${@:3}" || return
    "$1/quadhsm" backup restore "$2" "${recovery[@]}" --config "$work/alpha.yaml" --daemon "$1/quadhsmd" --yes
}

# ---- the steps

release_founds() { # NODE...
    local node

    members=("$@")
    for node in "$@"; do
        runs "$node" "$released"
        [ "${node_role[$node]}" = witness ] || data_nodes+=("$node")
    done
    run by_release cluster_make "$@"
    echo "timeout_ms: 60000" >>"$work/admin/client.yaml" # a single node serves nothing during its restart
    run by_release partition_make apps
    run by_release officer backup secret --out "$work/recovery.txt"
    audit_key=$(by_release officer audit key)
}

# Only these nodes get a marker. They go first, and the others follow.
upgrade() { # MARKED-NODE...
    local node

    run signer_start
    for node in "$@"; do
        mark "$node"
        check "$node goes on with this build" move "$node" "$bin"
    done
    for node in "${members[@]}"; do
        [[ " $* " == *" $node "* ]] || check "$node follows without a marker" move "$node" "$bin"
    done
    check "the format is held" soon is_held
    check "the cluster is healthy" soon status_says healthy
    for node in "$@"; do
        check "$node has removed its marker" soon not is_marked "$node"
    done
    check "no signature has failed in the upgrade" signer_had_no_failure
}

live() {
    renew
    run signer_start
    check "settings change" change_settings
    check "so do keys" change_keys
    check "events have the older form" prints_no '"(folder|name)":' officer audit list --key db1/moved --json
    check "which still tells the folder" prints set_attributes officer audit list --key db1/moved
    check "and users, credentials and clients" change_access
    check "each node writes a snapshot" snapshots_are_made
    check "nodes join and leave" nodes_join
    check_refused "a feature of the newer format names the command that frees it" 1 'cluster format --finalize' \
        officer cluster stolen --add thief=192.0.2.1
    run state_note
    check "a backup is made" "$quadhsm" backup create "$work/held.qhbackup"
    check "the format is still held" soon is_held
}

go_back() {
    local node

    for node in "${members[@]}"; do
        check "$node goes back to the release" move "$node" "$released"
    done
    check "no signature has failed under the hold or on the way back" signer_had_no_failure
    check "the cluster is healthy" soon by_release status_says healthy
    check "and has its old format" soon by_release status_says "^format $old_format, which all nodes read"
    check "nothing is lost" is_whole
    check "the release makes a key" by_release key generate --type ec:P-256 --label after
    check "it verifies the whole trail" trail_verifies back
    check "and shows the event of the hold" prints format_hold by_release officer audit list --operation format_hold
    run catch_up
    run all_restart nodes_agree
    check "the release restores the backup" restore "$released" "$work/held.qhbackup"
    run node_restart alpha
    check "which has everything" is_whole
}

nodes_agree() { "$released/quadhsm" node check "${data_nodes[@]/#/$work/}" --config "$work/alpha.yaml" --daemon "$released/quadhsmd"; }
