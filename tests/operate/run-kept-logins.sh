#!/bin/bash
# `quadhsm login` and `logout`, and the defaults for the partition and the password files. No command has a terminal, so
# one that would ask for a password fails. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
need openssl python3
production_without officers shares authority names audit # the scenario makes the officers

export XDG_RUNTIME_DIR="$work/run time"
logins=$XDG_RUNTIME_DIR/quadhsm-logins
mkdir "$XDG_RUNTIME_DIR"
secret=$work/secret
printf 'the password of everybody' >"$secret"

q() { setsid --wait "$quadhsm" "$@"; }
by() { QUADHSM_CONFIG=$work/$1/client.yaml q "${@:2}"; } # CLIENT ARGUMENT...
with() { (export "${1?}" && "${@:2}"); }                 # NAME=VALUE COMMAND...
asks() { check_refused "$1" 1 "no terminal" "${@:2}"; }  # SENTENCE COMMAND...
kept() { [ "$(find "$logins" -type f | wc -l)" = "$1" ]; }

run cluster_single
check_refused "a client without a partition is told so" 1 "may use no partition" q key list
run partition_make apps
run client_make shop apps

# ---- defaults

check "the only partition needs no name" q key generate --type ec:P-256 --label key --pin-file "$pins/co"
check "QUADHSM_PIN_FILE has the PIN of co" with QUADHSM_PIN_FILE="$pins/co" prints key q key list
asks "and not that of cu" with QUADHSM_PIN_FILE="$pins/cu" q key list --role cu
check_refused "a wrong PIN names the variable" 4 "with QUADHSM_PIN_FILE" with QUADHSM_PIN_FILE="$pins/cu" q key list
check "the option wins" with QUADHSM_PIN_FILE="$pins/cu" q key list --pin-file "$pins/co"
check_refused "a variable cannot take standard input" 2 "names standard input" with QUADHSM_PIN_FILE=- q key list
check_refused "a question names the partition that was not given" 2 "partition is apps .the only one" \
    q zeroize key key --pin-file "$pins/co"
mkdir -p "$work/dev/client" && cp "$secret" "$work/dev/secret" && cp "$work/admin/client.crt" "$work/dev/client/ca.crt"
in_dev() { # ARGUMENT...
    QUADHSM_DEV_HOME=$work/dev QUADHSM_PARTITION=dev QUADHSM_PIN_FILE=$work/dev/secret QUADHSM_PASSWORD_FILE=$work/dev/secret q "$@"
}
asks "the PIN and the partition of quadhsm dev are not for another cluster" in_dev key list
asks "nor is its password" in_dev user list
asks "also at a control socket" in_dev client enroll local --admin --out "$work/local" --control "$(socket alpha)"
cp "$work/admin/ca.crt" "$work/dev/client/ca.crt" && cp "$pins/co" "$work/dev/secret"
check "they are for each client of its own cluster" in_dev key list --partition apps --config "$work/shop/client.yaml"
check "QUADHSM_PASSWORD_FILE has the officer's password" with QUADHSM_PASSWORD_FILE="$so_password" \
    q partition create 'a second'
check "also where the partition's officer is the default" with QUADHSM_PASSWORD_FILE="$so_password" q credential list --partition apps
check_refused "several partitions are listed" 2 "2 partitions.*: a second, apps$" q key list --pin-file "$pins/co"
check "QUADHSM_PARTITION chooses" with QUADHSM_PARTITION=apps q key list --pin-file "$pins/co"
check "unless the option does" with QUADHSM_PARTITION=none q key list --partition apps --pin-file "$pins/co"
check "a client that may use one of them needs no name" prints '"partition": *"apps"' \
    by shop user add una --role cu --pin-file "$pins/po" --new-password-file "$secret" --json
check "a command finds the role of a user" prints key by shop key list --user una --pin-file "$secret"
check_refused "or names the roles that it has tried" 4 "may do this .co, cu." by shop key list --user eve --pin-file "$secret"
{ cat "$work/shop/client.yaml" && echo "user: una"; } >"$work/shop/una.yaml"
check "the same for the user of the configuration" prints key q key list --config "$work/shop/una.yaml" --pin-file "$secret"
run officer client enroll till --partition apps --out "$work/till"
run officer client grant till --partition apps --role cu --yes
check_refused "a client that is limited to cu is told the option" 1 "give --role cu" by till key list --pin-file "$pins/cu"
check "which its users do not need" prints key by till key list --user una --pin-file "$secret"

# ---- the security officer

check_refused "at first nobody is logged in" 4 "no kept login" q login --status
check "and no command has made the folder" not test -e "$logins"
check_refused "login asks for the user's partition" 4 "give --partition" q login --user una --password-file "$secret"
check_refused "a wrong password gives no login" 4 "wrong" q login --password-file "$secret"
check_refused "a login lasts at most 12 hours" 2 "1s to 12h" q login --ttl 12h1s
check_refused "and at least a second" 2 "1s to 12h" q login --ttl 0s
check_refused "a password is not tried as a PIN" 2 "give --pin-file" q login --role co --password-file "$so_password"
check "the longest login is accepted" q login --ttl 12h --password-file "$so_password"
check "the officer logs in for 15 minutes" prints "as security officer for 1[45] minutes" \
    q login --password-file "$so_password"
check "the file has no password" not grep -rqF "$(cat "$so_password")" "$logins"
check "commands need no password" q user add eve --role auditor --new-password-file "$secret"
check "another login only shows it" prints "logged in as security officer" q login
check_refused "a password on the command line wins" 4 "wrong" q user list --password-file "$secret"
check_refused "so does one in the environment" 4 "wrong" with QUADHSM_PASSWORD_FILE="$secret" q user list
asks "and another user" q user list --user eve
asks "the login is not that of co" q key list --partition apps
check_refused "nor that of another client" 1 "logging in as security officer: only for clients" by shop audit list
asks "nor one for the control socket" q client enroll local --admin --out "$work/local" --control "$(socket alpha)"
run q user add mia --role monitor --new-password-file "$secret"

# ---- other roles

check "an application's client logs in as co" with QUADHSM_PIN_FILE="$pins/co" prints "as co of apps" by shop login
check "and lists keys" prints key by shop key list
check "each client has a file" kept 2
check "an auditor logs in by name" prints "eve .auditor." by shop login --user eve --password-file "$secret"
check "and reads the trail" by shop audit list
check "a monitor logs in" by shop login --user mia --password-file "$secret"
check "and sees all partitions" prints "a second" by shop status --json
check "all logins are shown" prints "^eve mia apps $" eval \
    'by shop login --status --json | sed -nE "s/.*\"(user|partition)\": *\"([a-z]+)\".*/\2/p" | tr "\n" " "'
check "logout says what it cannot do" prints "cannot withdraw" by shop logout
asks "then the PIN is needed again" by shop key list
check "the other client is still logged in" q user list
check "a second logout does no harm" prints "nobody was" by shop logout
check "the user of the configuration is kept with its own role" prints "una .cu of apps." \
    q login --config "$work/shop/una.yaml" --pin-file "$secret"
check "and commands use that login" prints key q key list --config "$work/shop/una.yaml"
run q logout --config "$work/shop/una.yaml"
check "the role of a partition's user is found" prints "una .cu of apps." \
    by shop login --user una --password-file "$secret"
check_refused "the library does not use the ticket" 1 "logging in.*wrong" "$bin/tests/integration/qh-client" \
    --config "$work/shop/client.yaml" --partition apps --pin-file "$pins/co" --label key
check "commands then act as cu" prints key by shop key list
check "also with the user's name" by shop key list --role cu --user una
check_refused "and a refusal says so" 1 "has acted as cu" by shop key generate --type aes:256 --label no
asks "but not if they ask for co" by shop key list --role co

# ---- logins that end

run q login --role po --partition apps --pin-file "$pins/po"
run q user remove una --role cu --partition apps --yes
check_refused "the login of a removed user ends" 4 "no longer accepts the ticket" by shop key list
asks "and is gone" by shop key list
run by shop login --pin-file "$pins/co"
run q role init --role co --partition apps --new-pin-file "$pins/co" --yes
check_refused "a new PIN ends a login" 4 "login of co of apps has ended" by shop login --status
run by shop login --pin-file "$pins/co"
for _ in {1..10}; do
    by shop key list --pin-file "$secret" >/dev/null 2>&1
done
check_refused "so does a lockout" 4 "have locked the role" by shop key list
run q role unlock --role co --partition apps
run by shop login --pin-file "$pins/co"
check "the client and the officer have their files" kept 3
run q client revoke shop --yes
check_refused "a revoked client loses its logins" 1 "login of co of apps is removed" by shop key list
check "logout --all needs no configuration" with QUADHSM_CONFIG=/nonexistent q logout --all
check "no file is left" kept 0

# `role init` logs in, and then opens the file of the new PIN. That PIN comes only after the login has expired.
outlives_ticket() {
    local writer

    mkfifo "$work/pin.pipe" && q login --role po --partition apps --pin-file "$pins/po" --ttl 4s &&
        cp "$logins"/* "$work/ticket" && ticket_name=$(ls "$logins") || return 1
    { soon fails_with 4 "no kept login" q login --status >&2 && cat "$pins/cu"; } >"$work/pin.pipe" &
    writer=$!
    q role init --role cu --partition apps --new-pin-file "$work/pin.pipe" --yes && return 0
    kill "$writer"
    wait "$writer"
    return 1
}
# Puts the expired ticket back, in a file that says that it has minutes left.
ticket_prolong() {
    python3 -c 'import struct, sys, time
data = sys.stdin.buffer.read()
end = int(time.time() + 240) * 1000
sys.stdout.buffer.write(data[:37] + struct.pack("<QQ", end, end) + data[53:])' <"$work/ticket" >"$logins/$ticket_name"
}
check "a command may run longer than the ticket" outlives_ticket
cp "$work/ticket" "$logins/$ticket_name"
check_refused "an expired login is reported" 4 "it expired at" q key deleted --partition apps
check "and removed" kept 0
cp "$work/ticket" "$logins/$ticket_name"
check_refused "the advice repeats the login" 4 "login --role po --partition '?apps'? --config" \
    q key deleted --partition apps --config "$QUADHSM_CONFIG"
# The command counts the lifetime from its request, so the cluster's end is a little later.
cluster_refuses() { ticket_prolong && fails_with 4 "no longer accepts" q key deleted --partition apps; }
check "the ticket has also expired at the cluster" soon cluster_refuses

# ---- the folder

run q login --password-file "$so_password"
chmod 750 "$logins"
check_refused "a folder that is too open is ignored" 1 "ignored: other users have access" q user list
check_refused "and gets no login" 1 "cannot hold logins" q login --password-file "$so_password"
chmod 700 "$logins"
bare() { (unset XDG_RUNTIME_DIR && TMPDIR=$work q "$@"); }
check "without a runtime directory, login says where the ticket is" prints "ticket is in $work/quadhsm-logins-" \
    bare login --password-file "$so_password"
check "and commands find it" bare user list

# ---- officers with keys, approvals, and a failover

run production_officers
run production_approvals
check "an officer logs in with a key" q login --user ben --user-key "$officers/ben.pem"
check_refused "and still needs an approval" 1 "must approve" q partition delete 'a second' --yes
check "which fits the next command" approved q partition delete 'a second' --yes
deleted_by_ben() { q audit list | grep -E 'ben.*partition_delete'; }
check "the trail names the officer" deleted_by_ben
run q login --pin-file "$pins/co"
run q backup create "$work/backup"
restore() { q backup restore-key "$work/backup" key --partition apps --recovery "$recovery_secret"; }
run q key destroy key --yes
check "an approval in one login serves one command" approved restore
run q key destroy key --yes
check_refused "and not the next one with the same ticket" 1 "must approve" restore

node_config beta east hsm
run node_join beta
run node_await_ready beta
run nodes_catch_up alpha beta
sed "s/$net\.1:7600/$net.2:7600/" "$QUADHSM_CONFIG" >"$work/admin/beta.yaml"
node_kill alpha
check "another node accepts the ticket" soon q key list --config "$work/admin/beta.yaml"
node_kill beta
{ sed '/^timeout_ms:/d' "$QUADHSM_CONFIG" && echo "timeout_ms: 100"; } >"$work/admin/hasty.yaml"
check_refused "without any node a command fails" 3 "logging in as ben" q audit list --config "$work/admin/hasty.yaml"
check "and the logins stay" kept 2
check "logout needs no node" prints "logged out ben" q logout
finish
