#!/bin/bash
# Officers who have lost every administrator's client get a new one at a node's control socket, with each kind of
# login, and approve what needs it there. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
need openssl

shared=(--password-file "$so_password")
anna=(--user anna --user-key "$work/anna.pem")
dora=(--user dora --password-file "$work/dora.password")
printf 'the password of dora' >"$work/dora.password"
printf 'the password after the reset' >"$work/reset.password"

at() { # NODE COMMAND...
    "$quadhsm" "${@:2}" --control "$(socket "$1")"
}
add_officer() { # NAME
    openssl genpkey -algorithm ed25519 -out "$work/$1.pem" &&
        "$quadhsm" user add "$1" --role so --key "$work/$1.pem" "${shared[@]}"
}
administers() { # CLIENT LOGIN...
    "$quadhsm" user list --config "$work/$1/client.yaml" "${@:2}"
}
enrolls() { # NODE CLIENT LOGIN...
    at "$1" client enroll "$2" --admin --out "$work/$2" "${@:3}" && soon administers "$2" "${@:3}"
}
renews() { # CLIENT LOGIN...: with a new key
    rm "$work/$1/client.key" "$work/$1/client.crt" &&
        "$quadhsm" client request "$1" --dir "$work/$1" --out "$work/request.$RANDOM" &&
        at beta client renew "$1" --dir "$work/$1" "${@:2}" && soon administers "$1" "${@:2}"
}
reset() {
    at alpha role reset --recovery "$recovery_secret" --new-pin-file "$work/reset.password"
}
waiting() { # The id of the one approval that waits.
    at beta approval list | awk 'NR == 2 { print $1 }'
}

production_without officers # the scenario makes them, with each kind of login
run cluster_pair --witness
node_config gamma west hsm
run node_start gamma
check_refused "a node without a cluster enrolls nobody" 1 'node init' \
    at gamma client enroll nobody --admin --out "$work/nobody" "${shared[@]}"
check_refused "nor does a witness" 1 'ask another node' \
    at omega client enroll nobody --admin --out "$work/nobody" "${shared[@]}"
check "the shared password enrolls an administrator" enrolls alpha first "${shared[@]}"
check "and renews it" renews first "${shared[@]}"
for name in anna bob carl; do
    run add_officer "$name"
done
run openssl genpkey -algorithm ed25519 -out "$work/stranger.pem"
run "$quadhsm" user add dora --role so --new-password-file "$work/dora.password" "${shared[@]}"
run "$quadhsm" user add eve --role auditor --new-password-file "$work/dora.password" "${shared[@]}"
run nodes_catch_up alpha beta
run "$quadhsm" user remove --role so --yes "${anna[@]}"
run "$quadhsm" approval policy --needed 2 "${anna[@]}"
run "$quadhsm" node drain beta "${anna[@]}"
run nodes_catch_up alpha beta
rm -r "$work/admin" "$work/first"

# --- a new client
check "the socket names the clients" prints '^ *first .* admin' at alpha client list
check "a key enrolls an administrator" enrolls alpha second "${anna[@]}"
check "a user's password does so at a drained node" enrolls beta third "${dora[@]}"
check "a key renews a client" renews second "${anna[@]}"
check "a user's password renews a client" renews third "${dora[@]}"
run "$quadhsm" node undrain beta --config "$work/second/client.yaml" "${anna[@]}"
check "the audit trail names the officer" soon prints 'anna at node alpha \(so\) +client_enroll.*second' \
    "$quadhsm" audit list --config "$work/second/client.yaml" "${anna[@]}"
check_refused "a login without a name is told what to do" 4 'share no password.*--user NAME' \
    at alpha client enroll nobody --admin --out "$work/nobody" "${shared[@]}"
check_refused "another key is refused" 4 'logging in as bob' \
    at alpha client enroll nobody --admin --out "$work/nobody" --user bob --user-key "$work/stranger.pem"
run openssl genpkey -algorithm ed25519 -aes256 -pass pass:another -out "$work/sealed.pem"
check_refused "a wrong passphrase names the option of this command" 4 'give it with --password-file' \
    at alpha client enroll nobody --admin --out "$work/nobody" --user bob --user-key "$work/sealed.pem" "${shared[@]}"
check_refused "an auditor is refused" 1 'only a security officer' \
    at alpha client enroll nobody --admin --out "$work/nobody" --user eve --password-file "$work/dora.password"
check "the refusals leave no folder" test ! -e "$work/nobody"
check_refused "the folder of another client is not renewed" 1 'is the folder of client second' \
    at alpha client renew third --dir "$work/second" "${anna[@]}"
rm "$work/second/client.crt"
check_refused "an unknown client's name is told how to find it" 1 'client list --control' \
    at alpha client renew forgotten --dir "$work/second" "${anna[@]}"

# --- approvals
rm -r "$work/second" "$work/third"
check_refused "the recovery secret needs an approval" 1 'needs 2 more signatures.*--control SOCKET' reset
check "an officer cancels it" at beta approval cancel "$(waiting)" "${anna[@]}"
check_refused "the command asks again" 1 'needs 2 more signatures' reset
id=$(waiting)
check "the socket shows the approval" prints 'allows once: use the recovery secret to ' at beta approval show "$id"
check_refused "a stranger cannot sign" 1 'not made with the key of an officer' \
    at beta approval sign "$id" --key "$work/stranger.pem" --yes
check "an officer refuses" at alpha approval refuse "$id" --key "$work/carl.pem" --yes
check "one signs" prints '1 of 2' at alpha approval sign "$id" --key "$work/anna.pem" --yes
check_refused "one signature is not enough" 1 "approval $id needs 1 more signature" reset
check "another signs at the other node" prints '2 of 2' at beta approval sign "$id" --key "$work/bob.pem" --yes
check "the reset says that it adds a shared password" prints 'shared no password, and now have' reset
check "that password enrolls an administrator" enrolls beta fourth --password-file "$work/reset.password"
finish
