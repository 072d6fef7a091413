#!/bin/bash
# Running programs of each release sign through two reseals without a failed call, and with the files that they had at first.
# Meanwhile an old node serves beside the restored one, which is locked at first. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
declare -A build=([now]=$bin) input=()
for commit in f3f6a33 4bab16c f284199a ccef57a9; do
    released_find $commit || skip "$released"
    build[$commit]=$released
done
programs=(f3f6a33 f284199a ccef57a9 now) # the build of 4bab16c has only the command
passphrase=(--passphrase-file "$pins/po")

program_start() { # BUILD
    local fd

    client_make "$1" apps && nodes_catch_up alpha beta && mkfifo "$work/$1.in" || return 1
    exec {fd}<>"$work/$1.in"
    input[$1]=$fd
    # shellcheck disable=SC2016 # the inner shell expands them
    QUADHSM_CONFIG=$work/$1/client.yaml process_start "$1" sh -c 'exec "$@" <"$0"' "$work/$1.in" "$bin/tests/integration/qh-server" \
        --module "${build[$1]}/.libs/libquadhsm-pkcs11.so" --token apps --pin-file "$pins/co" --label key
    process_soon "$1" grep -qa beta "$work/$1/endpoints.cache"
}

has_reports() { # BUILD COUNT
    [ "$(grep -c ^made "$work/$1.log")" -gt "$2" ]
}

program_ask() { # BUILD [LINE]
    local count

    count=$(grep -c ^made "$work/$1.log")
    echo "${2-}" >&"${input[$1]}" && process_soon "$1" has_reports "$1" "$count" && grep ^made "$work/$1.log" | tail -n 1
}

# Each program makes a signature from now on, and none has ever failed.
all_sign() {
    local name made

    for name in "${programs[@]}"; do
        read -r _ made _ <<<"$(program_ask "$name")"
        soon prints_no "^made $made " program_ask "$name" && prints ' failed 0 ' program_ask "$name" || return 1
    done
}

all_have_moved() {
    local name

    for name in "${programs[@]}"; do
        not grep -a beta "$work/$name/endpoints.cache" || return 1
    done
}

restore_locked() {
    restored_node=alpha
    reseal_take_secrets && node_wipe alpha && node_config alpha east hsm 'unlock: {method: passphrase}' &&
        "$quadhsm" backup restore "$reseal/new/resealed.qhbackup" --recovery "$recovery_secret" --config "$work/alpha.yaml" \
            --daemon "$bin/quadhsmd" --yes "${passphrase[@]}" &&
        node_start alpha && soon node_is alpha locked && soon listens "$net.1" 7600
}

lists_key() { # BUILD
    QUADHSM_CONFIG=$work/command/client.yaml quadhsm=${build[$1]}/quadhsm prints ' key ' key list
}

run cluster_pair
run partition_make apps
run key generate --type ec:P-256 --label key
run client_make command apps
for name in "${programs[@]}"; do
    run program_start "$name"
done
check "the programs sign" all_sign

run reseal_freeze
run reseal_backup
run reseal_file
run restore_locked
sleep 6 # for their next pings; a slow machine only makes the check weaker
check "the old node serves them while the restored one is locked" all_sign
run node_control unlock alpha "${passphrase[@]}"
run soon node_leads alpha
check "they move to the restored node" soon all_have_moved
check "and sign there with their old logins" all_sign
run node_stop beta
check "the old node can restart beside the new one" node_restart beta
check "it stays in the old cluster" prints '"reseals": *0' node_status beta
run reseal_rejoin beta
run reseal_thaw
check "they sign after the reseal" all_sign

node_config alpha east hsm
check "the second reseal is after a theft" reseal_by_hand "beta alpha" --stolen --grace 1h
check "they sign after that one" all_sign
for name in "${programs[@]}"; do
    check "the program of $name makes a key" prints 'node 0x0$' program_ask "$name" make
done
for name in "${!build[@]}"; do
    check "the command of $name works with the first ca.crt" lists_key "$name"
done
run reseal_trust command
for name in "${!build[@]}"; do
    check "the command of $name works with the newest ca.crt" lists_key "$name"
done
finish
