#!/bin/bash
# From the released build to this one and back, node by node: a cluster that the release has made works
# with nodes of both builds, under signatures and new keys, and every key is there at each step. Clients
# of either build work with nodes of the other. When all nodes run this build, their TLS keys are sealed.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
released_find || skip "$released"
current=$bin
nodes='omega beta alpha'

# --- either build
runs() { # NODE BUILD
    node_daemon[$1]=$2/quadhsmd
    node_command[$1]=$2/quadhsm
}
by_release() { # COMMAND...: functions of cluster.sh with the released command
    local quadhsm=$released/quadhsm

    "$@"
}
healthy() { "$quadhsm" cluster status --json | grep -q '"health": *"healthy"'; }
move() { # NODE BUILD: the node goes on with that build
    node_stop "$1"
    runs "$1" "$2"
    node_start "$1" 7>&- 8>&- && wait_for 30 healthy
}

# --- what is kept
# Uses that give the same bytes each time, so that the first result is the measure of all others.
use_keys() { # BUILD
    local tool=(pkcs11-tool --module "$1/.libs/libquadhsm-pkcs11.so" --token-label apps --login --pin "$(cat "$pins/co")")

    rm -f "$work"/used.*
    "${tool[@]}" --sign -m SHA256-RSA-PKCS --id 01 -i "$so_password" -o "$work/used.rsa" &&
        "${tool[@]}" --sign -m EDDSA --id 02 -i "$so_password" -o "$work/used.ed" &&
        "${tool[@]}" --encrypt -m AES-CBC-PAD --iv 000102030405060708090a0b0c0d0e0f --id 05 \
            -i "$so_password" -o "$work/used.aes" &&
        cat "$work/used.rsa" "$work/used.ed" "$work/used.aes" >"$work/used"
}
keys_work() { use_keys "$1" && cmp "$work/used" "$work/used-first"; } # BUILD
set_id() { # OLD NEW: of the AES key
    pkcs11-tool --module "$current/.libs/libquadhsm-pkcs11.so" --token-label apps --login --pin "$(cat "$pins/co")" \
        --type secrkey --id "$1" --set-id "$2" && nodes_catch_up alpha beta
}
list_keys() { key list --json; }
nothing_changed() { list_keys >"$work/list" && diff "$work/list" "$work/list-first"; }
has_snapshot() { find "$work/$1/raft" -name 'snapshot-*.meta' | grep -q .; } # NODE
all_have_snapshots() { has_snapshot alpha && has_snapshot beta && has_snapshot omega; }

# --- work that goes on while nodes change their build. Descriptors 7 and 8 lead to the applications,
# which end when nobody has them open any more.
sign_on() { # BUILD DESCRIPTOR NAME: until the descriptor is closed
    mkfifo "$work/$3"
    nice "$1/tests/integration/qh-client" --partition apps --pin-file "$pins/cu" --label ec --threads 1 \
        <"$work/$3" >"$work/$3.out" 2>&1 7>&- 8>&- &
    eval "exec $2>'$work/$3'"
}
# The commands of both builds make keys in turn. What was acknowledged is noted.
make_keys() {
    local number=0 command

    until [ -e "$work/enough" ]; do
        number=$((number + 1))
        command=$released/quadhsm
        [ $((number % 2)) -eq 0 ] || command=$current/quadhsm
        if "$command" key generate --partition apps --pin-file "$pins/co" --type ec:P-256 \
            --label "during-$number" >"$work/made" 2>&1; then
            echo "during-$number" >>"$work/acknowledged"
        else
            cat "$work/made" >>"$work/refused"
        fi
        sleep 0.1 # leaves the processors to other scenarios
    done
}
load_runs() {
    echo >&7
    echo >&8
    grep -q '^made [1-9]' "$work/old-app.out" && grep -q '^made [1-9]' "$work/new-app.out" && [ -s "$work/acknowledged" ]
}
load_start() {
    rm -f "$work/enough" "$work"/{old,new}-app{,.out}
    sign_on "$released" 7 old-app
    old_app=$!
    sign_on "$current" 8 new-app
    new_app=$!
    make_keys 7>&- 8>&- &
    maker=$!
    run soon load_runs
}
load_end() { # Sets signed_old, signed_new: exit status 0 if no signature failed.
    echo >&7
    echo >&8
    touch "$work/enough"
    exec 7>&- 8>&-
    wait "$old_app"
    signed_old=$?
    wait "$new_app"
    signed_new=$?
    wait "$maker"
}
signed() { # STATUS NAME
    cat "$work/$2.out"
    [ "$1" -eq 0 ]
}
none_refused() { [ ! -s "$work/refused" ] || { cat "$work/refused"; return 1; }; }
acknowledged_are_there() {
    nodes_catch_up alpha beta || return 1
    list_keys >"$work/list"
    wc -l <"$work/acknowledged"
    while read -r label; do
        grep -q "\"$label\"" "$work/list" || { echo "$label is lost"; return 1; }
    done <"$work/acknowledged"
}
check_load() { # WHEN
    load_end
    check "$1 the released application signed without a failure" signed "$signed_old" old-app
    check "$1 this build's application did, too" signed "$signed_new" new-app
    check "$1 no new key was refused" none_refused
    check "$1 every acknowledged key is there" acknowledged_are_there
}

# --- a cluster that the release has made
node_config alpha east hsm
node_config beta west hsm
node_config omega north witness
runs alpha "$released"
runs beta "$current"
runs omega "$released"
check "the release makes a node" by_release node_init alpha
echo "timeout_ms: 60000" >>"$work/admin/client.yaml" # a busy disk is no failure
check "a node of this build joins it" by_release node_join beta
check "and goes on with the release" move beta "$released"
check "the release makes a witness" by_release node_join omega
check "and a partition" by_release partition_make apps
check "this build's command makes an EC key there" key generate --type ec:P-256 --label ec
check "an RSA key" key generate --type rsa:2048 --label rsa --id 01
check "an Ed25519 key" key generate --type ed25519 --label ed --id 02
check "and as much data as makes snapshots" "$current/tests/integration/qh-keys" --partition apps \
    --pin-file "$pins/co" --count 300 --data 32768
check "all nodes have one" wait_for 30 all_have_snapshots
check "an AES key comes after them" by_release key generate --type aes:256 --label aes --id 05
check "an application is enrolled" "$released/quadhsm" client enroll web --partition apps \
    --out "$work/web" --password-file "$so_password"
run nodes_catch_up alpha beta
check "the released module uses the keys" use_keys "$released"
cp "$work/used" "$work/used-first"
check "a call with many items works with the released nodes" prints "^0 to 69: signed" \
    "$current/tests/integration/qh-bulk" apps "$(cat "$pins/cu")" sign ec 70
check "this build's module does, too" keys_work "$current"

# --- to this build, the witness first. alpha stays, so all nodes can still go back.
load_start
for node in omega beta; do
    check "$node goes on with this build" move "$node" "$current"
done
check_load "meanwhile"
list_keys >"$work/list-first"
check "the released module works with nodes of both builds" keys_work "$released"
check "and this build's module" keys_work "$current"

# --- what the release does not know
limit() { # DURATION: asks beta, which is in region west, unless that is slow to answer
    QUADHSM_CONFIG=$work/admin/west.yaml "$current/quadhsm" partition policy apps --max-staleness "$1" \
        --password-file "$so_password"
}
{ cat "$work/admin/client.yaml" && echo "region: west"; } >"$work/admin/west.yaml"
check "a partition gets a maximum staleness" wait_for 60 limit 1h

# --- one node goes back, then all
load_start
check "beta goes back to the release" move beta "$released"
check "and comes again" move beta "$current"
for node in omega beta; do
    check "$node goes back to the release" move "$node" "$released"
done
check_load "meanwhile"
check "the released module uses the keys" keys_work "$released"
check_refused "the release's nodes set no other limit, which is told" 1 "older build" limit 2h
check "the release writes the partition's record" "$released/quadhsm" partition policy apps --export never \
    --password-file "$so_password"
run nodes_catch_up alpha beta
list_keys >"$work/list-first"

# --- all at once, without a peer of the other build. Then the TLS keys need not be in clear any more.
for node in $nodes; do
    check "the release has the TLS key of $node in clear" has_private_key "$work/$node"
done
for node in $nodes; do
    node_stop "$node"
    runs "$node" "$current"
done
for node in $nodes; do
    check "this build opens what $node has" node_start "$node"
done
check "all nodes are well" wait_for 30 healthy
check "they write the newer format" wait_for 30 prints "format $(format_current), which all nodes read" "$quadhsm" cluster status
for node in $nodes; do
    check "the TLS key of $node is sealed" wait_for 30 tls_key_is_sealed "$node"
    check "$node has got the pins of all nodes" soon node_has_pins "$node" alpha beta omega
    check "no file of its directory has the key in clear" not has_private_key "$work/$node"
    check "$node opens it" move "$node" "$current"
done
check "nothing changed" nothing_changed
check "the partition has its limit, and the policy of the release" \
    prints 'export never, max staleness 1 hour,' "$quadhsm" partition show apps
check "the keys can be used" keys_work "$current"
check "a key of the release gets another id, which makes its record compact" set_id 05 06
check "and its own id again" set_id 06 05
for node in alpha beta; do
    check "$node opens records of both forms" move "$node" "$current"
done
check "the keys give the same results" keys_work "$current"
check "also through the released module" keys_work "$released"
check "the enrolled application works" env QUADHSM_CONFIG="$work/web/client.yaml" \
    "$released/quadhsm" key list --partition apps --pin-file "$pins/co"
check "and PINs can be changed" "$quadhsm" role passwd --partition apps --role cu --pin-file "$pins/cu" \
    --new-pin-file "$pins/po"
finish
