#!/bin/bash
# Each procedure of doc/guides/disasters.md: the thing is lost, and the guide's commands bring it back. A procedure fails if
# it has no function here, or if that function does not run each of its commands. After each one, an application signs and an
# officer makes a change that needs an approval. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # try_procedure calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"

backup=$work/latest.qhbackup
nodes=(alpha beta gamma delta omega)
passphrase=$work/passphrase

guide_value=([P]=apps [ROLE]=cu [LABEL]=key [BACKUP]=$backup [SECRET]=$recovery_secret)

with_approval() { # ARGUMENT...
    approved "$quadhsm" "$@"
}

new_secret() { # FILE
    openssl rand -hex 8 >"$1"
}

backup_make() {
    rm -f "$backup" && "$quadhsm" backup create "$backup"
}

# The officers have no client, and sign on the machine of a node.
signing_at() ( # NODE COMMAND...
    control=$(socket "$1")
    approval_sign() { "$quadhsm" approval sign "$2" --yes --key "$officers/$1.pem" --control "$control"; }
    "${@:2}"
)

# ---- commands that several procedures have

on_node() { # NODE WORDS [WORD=VALUE...] [OPTION...]
    guide "$quadhsm" "${@:2}" --config "$work/$1.yaml"
}

administrator_make() { # NODE CLIENT
    rm -rf "$work/admin" &&
        signing_at "$1" guide officer 'client enroll' NEW="$2" DIR="$work/admin" /run/quadhsm/control.sock="$(socket "$1")" &&
        echo "timeout_ms: 60000" >>"$work/admin/client.yaml"
}

shares_pass() { # NODE
    on_node "$1" 'node unlock' SHARE="$unlock_shares/share-1.txt" &&
        on_node "$1" 'node unlock' SHARE="$unlock_shares/share-3.txt" && wait_for 30 node_is_ready "$1"
}

alpha_recover() {
    on_node alpha 'cluster recover' --yes --daemon "$bin/quadhsmd"
}

machine_lose() { # NODE
    disk_lose "$1"
    rm -f "$work/$1.tls-key" "$work/$1.counters"
}

# An empty machine takes the place of each of these lost nodes.
nodes_replace() { # NODE...
    local name

    for name in "$@"; do
        rm -f "$work/$name.token"
        soon guide officer 'node replace' NODE="$name" TOKEN="$name.token" --yes || return 1
    done
    for name in "$@"; do
        node_start "$name" && on_node "$name" 'node join' TOKEN="$name.token" || return 1
    done
}

# All nodes are gone, and alpha becomes the cluster of the backup.
alpha_restore() {
    local name

    for name in "${nodes[@]}"; do
        machine_lose "$name"
    done
    node_unlock_configure alpha member
    on_node alpha 'backup restore' --yes --daemon "$bin/quadhsmd" && node_start alpha && shares_pass alpha
}

# ---- the procedures

lost_the_pin_of_co_or_cu() {
    new_secret "$pins/cu" && guide with_approval 'role init' --pin-file "$pins/po" --new-pin-file "$pins/cu" --overlap 1h
}

lost_the_password_of_a_named_user_of_a_partition() {
    local -a answers=(--pin-file "$pins/po" --new-password-file "$pins/carol")

    new_secret "$pins/carol" && approved "$quadhsm" user add carol --role co --partition apps "${answers[@]}" &&
        new_secret "$pins/carol" && guide with_approval 'user reset' NAME=carol ROLE=co "${answers[@]}" &&
        "$quadhsm" key list --partition apps --user carol --pin-file "$pins/carol"
}

lost_the_pin_of_po() {
    new_secret "$pins/po" && guide officer 'role init' --new-pin-file "$pins/po" &&
        "$quadhsm" role unlock --partition apps --role cu --pin-file "$pins/po"
}

lost_the_password_or_key_of_an_officer() {
    local acting_officer=ben

    officer_key_make anna && guide officer 'user reset' NAME=anna NEW.pub="$officers/anna.pub"
}

lost_the_password_of_the_only_officer() {
    new_secret "$so_password" &&
        signing_at alpha guide with_approval 'role reset' --new-password-file "$so_password" --config alpha.yaml &&
        "$quadhsm" user list --password-file "$so_password" && officer user remove --role so --yes
}

lost_the_folder_of_an_application() {
    rm -r "$work/shop" && guide officer 'client revoke' NAME=shop --yes &&
        guide officer 'client enroll' NAME=shop DIR=shop && guide officer 'client grant' NAME=shop --yes
}

lost_a_gateway() {
    local -a po=(--pin-file "$pins/po")

    officer client enroll gw --gateway --partition apps --out "$work/lost-gw" &&
        with_approval user add till --role cu --partition apps --gateway gw "${po[@]}" &&
        guide officer 'client revoke' NAME=gw --yes && guide officer 'client enroll' NAME=gw DIR=gw &&
        guide with_approval 'gateway reassign' NAME=gw "${po[@]}" &&
        prints '^till .*gateways: gw$' "$quadhsm" user list --partition apps "${po[@]}"
}

lost_the_folder_of_the_last_administrator() {
    administrator_make beta second && guide officer 'client revoke' OLD=admin --yes
}

lost_a_share_that_unlocks_nodes() {
    rm -r "$unlock_shares" && guide officer unlock-shares DIR="$unlock_shares" &&
        nodes_catch_up "${nodes[@]}"
}

lost_the_passphrase_of_a_node() {
    new_secret "$passphrase" && node_control rekey delta --method passphrase --new-passphrase-file "$passphrase" &&
        node_stop delta && node_unlock_configure delta passphrase && node_start delta &&
        node_control unlock delta --passphrase-file "$passphrase" || return 1
    new_secret "$passphrase" && node_stop delta && node_start delta && shares_pass delta &&
        on_node delta 'node rekey' --new-passphrase-file "$passphrase" &&
        node_stop delta && node_start delta && node_control unlock delta --passphrase-file "$passphrase" &&
        node_control rekey delta --method member && node_stop delta && node_unlock_configure delta member &&
        node_restart delta
}

lost_the_recovery_secret() {
    rm -f "$recovery_secret" "$backup" && guide officer 'backup secret' && guide "$quadhsm" 'backup create' &&
        "$quadhsm" backup verify "$backup" --recovery "$recovery_secret"
}

lost_a_key() {
    officer backup keep 1d && key destroy key --yes &&
        guide with_approval 'trash restore' --pin-file "$pins/po"
}

lost_a_key_that_is_not_in_the_trash() {
    backup_make && key destroy key --yes &&
        approved "$quadhsm" key purge key --partition apps --pin-file "$pins/po" --yes &&
        guide officer restore-key
}

lost_a_partition() {
    officer partition delete apps --force --yes && guide officer 'trash restore-partition'
}

lost_a_partition_that_is_not_in_the_trash() {
    backup_make && officer partition delete apps --force --yes && officer partition purge apps --yes &&
        guide officer restore-partition --yes
}

lost_the_power_everywhere() {
    local name

    power_cut "${nodes[@]}" && shares_pass gamma || return 1
    for name in alpha beta delta; do
        wait_for 30 node_is_ready "$name" || return 1
    done
}

lost_a_node() {
    machine_lose beta
    nodes_replace beta && soon voters 5
}

lost_a_region_while_a_majority_is_left() {
    machine_lose gamma
    machine_lose delta
    nodes_replace gamma delta && soon voters 5
}

lost_a_region_and_with_it_the_majority() {
    officer node remove omega --yes && soon voters 4 && nodes_catch_up alpha beta || return 1
    machine_lose omega
    machine_lose gamma
    machine_lose delta
    node_stop alpha && alpha_recover || return 1
    machine_lose beta
    node_start alpha && shares_pass alpha && nodes_replace beta gamma delta && soon voters 4
}

lost_the_majority_and_the_shares() {
    machine_lose beta
    machine_lose gamma
    machine_lose delta
    rm -r "$unlock_shares" && on_node alpha 'node rekey' /etc/quadhsm/node-keys/unlock.key="$(node_key_file alpha)" &&
        node_stop alpha && node_unlock_configure alpha file && alpha_recover && node_restart alpha &&
        soon officer_alone user list && guide officer unlock-shares DIR="$unlock_shares"
}

# The restore loses a renewal of the application's certificate.
lost_everything() {
    backup_make && signing_at alpha officer client renew shop --dir "$work/shop" --control "$(socket alpha)" &&
        alpha_restore && administrator_make alpha third && node_start beta &&
        guide officer 'cluster token' TOKEN=last.token && on_node beta 'node join' TOKEN=last.token && soon voters 2
}

# ---- running the procedures

losses() {
    sed -n 's/^### Lost: //p' "$top_srcdir/$guide_file"
}

application_signs() {
    "$bin/tests/integration/qh-client" --config "$work/shop/client.yaml" --partition apps --pin-file "$pins/cu" \
        --label key --once
}

# The next procedure begins with all nodes at the same state.
all_catch_up() {
    local name
    local -a running=()

    for name in "${nodes[@]}"; do
        ! process_runs "$name" || running+=("$name")
    done
    nodes_catch_up "${running[@]}"
}

officers_approve() {
    fails_with 1 "must approve" officer_alone cluster token && officer cluster token
}

try_procedure() { # LOST
    local function=lost_${1//[^[:alpha:]]/_}

    function=${function//__/_}
    guide_place="Lost: $1"
    check "lost: $1" "${function,,}"
    check "    by the commands of the guide" guide_is_done
    check "    all nodes catch up" all_catch_up
    check "    the key signs" soon application_signs
    check "    an officer logs in" soon officer_alone user list
    check "    the officers approve" officers_approve
    [ "$failed" -eq 0 ] || finish
}

run cluster_quad --witness
run app_prepare
run client_make shop apps
run all_catch_up
guide_open doc/guides/disasters.md Logins Clients Secrets 'Keys and partitions' Machines
mapfile -t procedures < <(losses)
check "the guide has a procedure for each function" test "${#procedures[@]}" = "$(declare -F | grep -c ' lost_')"
for procedure in "${procedures[@]}"; do
    try_procedure "$procedure"
done
guide_close
finish
