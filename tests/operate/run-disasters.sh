#!/bin/bash
# Each row of the table in doc/guides/disasters.md: the thing is lost, and the commands of the row bring it back. A row
# fails if it has no function here, or if that function does not run every command that the row names. After each row an
# application signs and an officer makes a change that needs an approval. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # the rows call the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

guide=$top_srcdir/doc/guides/disasters.md
backup=$work/latest.qhbackup
nodes=(alpha beta gamma delta omega)
passphrase=$work/passphrase

# Notes each command that succeeds.
noting_quadhsm() {
    "$bin/quadhsm" "$@" && echo "quadhsm $1 $2" >>"$work/ran"
}
quadhsm=noting_quadhsm

new_secret() { # FILE
    openssl rand -hex 8 >"$1"
}

backup_make() {
    rm -f "$backup" && "$quadhsm" cluster backup "$backup"
}

# The officers have no client, and sign on the machine of a node.
at_node() { # NODE COMMAND...
    local control

    control=$(socket "$1")
    shift
    (
        approval_sign() { "$quadhsm" approval sign "$2" --yes --key "$officers/$1.pem" --control "$control"; }
        "$@" --control "$control"
    )
}

administrator_make() { # NODE CLIENT
    rm -rf "$work/admin" && at_node "$1" officer client enroll "$2" --admin --out "$work/admin" &&
        echo "timeout_ms: 60000" >>"$work/admin/client.yaml"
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
        soon officer node replace "$name" --yes --out "$work/$name.token" || return 1
    done
    for name in "$@"; do
        node_start "$name" && node_control join "$name" --token-file "$work/$name.token" || return 1
    done
}

# All nodes are gone, and alpha becomes the cluster of the backup.
alpha_restore() {
    local name

    for name in "${nodes[@]}"; do
        machine_lose "$name"
    done
    node_unlock_configure alpha member
    "$quadhsm" cluster restore "$backup" --recovery "$recovery_secret" --yes --config "$work/alpha.yaml" \
        --daemon "$bin/quadhsmd" && node_start alpha && node_unlock alpha
}

# ---- the rows

lost_the_pin_of_co_or_cu() {
    new_secret "$pins/cu" && approved "$quadhsm" role init --partition apps --role cu --pin-file "$pins/po" \
        --new-pin-file "$pins/cu" --overlap 1h
}

lost_the_password_of_a_named_user_of_a_partition() {
    local -a carol=(carol --role co --partition apps --pin-file "$pins/po" --new-password-file "$pins/carol")

    new_secret "$pins/carol" && approved "$quadhsm" user add "${carol[@]}" &&
        new_secret "$pins/carol" && approved "$quadhsm" user reset "${carol[@]}" &&
        "$quadhsm" key list --partition apps --user carol --pin-file "$pins/carol"
}

lost_the_pin_of_po() {
    new_secret "$pins/po" && officer role init --partition apps --role po --new-pin-file "$pins/po" &&
        "$quadhsm" role unlock --partition apps --role cu --pin-file "$pins/po"
}

lost_the_password_or_key_of_an_officer() {
    local acting_officer=ben

    officer_key_make anna && officer user reset anna --role so --key "$officers/anna.pub"
}

lost_the_password_of_the_only_officer() {
    new_secret "$so_password" &&
        at_node alpha approved "$quadhsm" role reset --recovery "$recovery_secret" --new-pin-file "$so_password" &&
        "$quadhsm" user list --password-file "$so_password" && officer user remove --role so --yes
}

lost_the_folder_of_an_application() {
    rm -r "$work/shop" && officer client revoke shop --yes && officer client enroll shop --partition apps --out "$work/shop" &&
        officer client grant shop --partition apps --role cu --yes
}

lost_the_folder_of_the_last_administrator() {
    administrator_make beta second && officer client revoke admin --yes
}

lost_a_share_that_unlocks_nodes() {
    rm -r "$unlock_shares" && officer cluster unlock-shares --need 2 --of 3 --out "$unlock_shares" --replace &&
        nodes_catch_up "${nodes[@]}"
}

lost_the_passphrase_of_a_node() {
    new_secret "$passphrase" && node_control rekey delta --method passphrase --new-passphrase-file "$passphrase" &&
        node_stop delta && node_unlock_configure delta passphrase && node_start delta &&
        node_control unlock delta --passphrase-file "$passphrase" || return 1
    new_secret "$passphrase" && node_stop delta && node_start delta && node_unlock delta &&
        node_control rekey delta --new-passphrase-file "$passphrase" &&
        node_stop delta && node_start delta && node_control unlock delta --passphrase-file "$passphrase" &&
        node_control rekey delta --method member && node_stop delta && node_unlock_configure delta member &&
        node_restart delta
}

lost_the_recovery_secret() {
    rm "$recovery_secret" && officer backup key --out "$recovery_secret" --replace && backup_make &&
        "$quadhsm" backup verify "$backup" --recovery "$recovery_secret"
}

lost_a_key() {
    officer backup keep 1d && key destroy key --yes &&
        approved "$quadhsm" key undelete key --partition apps --pin-file "$pins/po"
}

lost_a_key_after_that_period() {
    backup_make && key destroy key --yes &&
        approved "$quadhsm" key purge key --partition apps --pin-file "$pins/po" --yes &&
        officer backup restore-key "$backup" key --partition apps --recovery "$recovery_secret"
}

lost_a_partition() {
    officer partition delete apps --force --yes && officer partition undelete apps
}

lost_a_partition_after_that_period() {
    backup_make && officer partition delete apps --force --yes && officer partition purge apps --yes &&
        officer backup restore-partition "$backup" apps --recovery "$recovery_secret" --yes
}

lost_the_power_everywhere() {
    power_cut "${nodes[@]}" && cluster_unlock gamma alpha beta delta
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
    node_stop alpha && "$quadhsm" cluster recover --yes --config "$work/alpha.yaml" --daemon "$bin/quadhsmd" || return 1
    machine_lose beta
    node_start alpha && node_unlock alpha && nodes_replace beta gamma delta && soon voters 4
}

lost_the_majority_and_the_shares() {
    machine_lose beta
    machine_lose gamma
    machine_lose delta
    rm -r "$unlock_shares" && node_control rekey alpha --method file --file "$(node_key_file alpha)" && node_stop alpha &&
        node_unlock_configure alpha file &&
        "$quadhsm" cluster recover --yes --config "$work/alpha.yaml" --daemon "$bin/quadhsmd" && node_restart alpha &&
        soon officer_alone user list && officer cluster unlock-shares --need 2 --of 3 --out "$unlock_shares" --replace
}

lost_everything() {
    backup_make && alpha_restore && administrator_make alpha third && node_join beta && soon voters 2
}

# ---- running the table

rows() { # prints "LOST|COMMANDS" of each row
    awk -F ' [|] ' '/^[|] lost [|]/ { on = 1; next } !/^[|]/ { on = 0 } on && !/^[|] ---/ { print substr($1, 3) "|" $3 }' "$guide"
}

ran_all() { # COMMANDS
    local command

    while read -r command; do
        grep -qxF "$command" "$work/ran" || { echo "the test has not run $command" && return 1; }
    done < <(grep -oE 'quadhsm [a-z]+ [a-z-]+' <<<"$1")
}

application_signs() {
    "$bin/tests/integration/qh-client" --config "$work/shop/client.yaml" --partition apps --pin-file "$pins/cu" \
        --label key --once
}

owner_is_in_control() {
    soon application_signs && soon officer_alone user list && not officer_alone cluster token && officer cluster token
}

try_row() { # LOST COMMANDS
    local function=lost_${1//[^[:alpha:]]/_}

    function=${function//__/_}
    : >"$work/ran"
    check "lost: $1" "${function,,}"
    check "    by the commands of the guide" ran_all "$2"
    check "    the key signs, and the officers approve" owner_is_in_control
    [ "$failed" -eq 0 ] || finish
}

run cluster_quad --witness
run app_prepare
run client_make shop apps
mapfile -t table < <(rows)
check "the guide has a row for each function" test "${#table[@]}" = "$(declare -F | grep -c ' lost_')"
for row in "${table[@]}"; do
    try_row "${row%%|*}" "${row#*|}"
done
finish
