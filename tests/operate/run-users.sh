#!/bin/bash
# People with logins of their own, while an application signs all the time: officers, an auditor, a partition's
# officer and an application, with passwords and with keys. One officer leaves, and gets nothing any more with an
# old password, an old key, an old client folder or an old ticket. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
module=$bin/.libs/libquadhsm-pkcs11.so

# Each person's password is in a file of that name.
people=$work/people
mkdir "$people"
for person in ann bob eve mia pat shop; do
    printf 'the password of %s' "$person" >"$people/$person"
done
printf 'another password' >"$people/other"

as() { # PERSON COMMAND...: as a user of a role of the cluster
    "$quadhsm" "${@:2}" --user "$1" --password-file "$people/$1"
}
user_add() { # NAME ROLE [OPTION...]: by the officer who has no name
    "$quadhsm" user add "$1" --role "$2" --new-password-file "$people/$1" --password-file "$so_password" "${@:3}"
}
by_pat() { # COMMAND...: as officer of the partition apps
    "$quadhsm" "$@" --partition apps --user pat --pin-file "$people/pat"
}
as_shop() { # PASSWORD-FILE: a PKCS#11 application that only knows C_Login
    QUADHSM_CONFIG=$work/shop/client.yaml timeout 60 pkcs11-tool --module "$module" --login --pin "$(cat "$1")" \
        --list-objects
}
trail() { as eve audit list --json; } # the auditor's

need pkcs11-tool openssl
production_without officers # the scenario makes them
run cluster_pair
run app_prepare
run client_make shop apps
app_start
app_tell "the application runs"

# --- several officers
check "ann becomes a security officer" user_add ann so
check "so does bob" user_add bob so
check "ann makes a partition" as ann partition create more
check_refused "a wrong password is refused" 4 "wrong" \
    "$quadhsm" partition create other --user ann --password-file "$people/bob"
check_refused "and a name that nobody has" 4 "user list" \
    "$quadhsm" partition create other --user joe --password-file "$people/bob"
check "the shared password is removed" as ann user remove --role so --yes
check_refused "it opens nothing any more" 4 "share no password" officer partition create other
check "the list names who is left" prints '"name": *"bob"' as ann user list --json
cat "$work/check.out"
app_tell "officers have names"

# --- a partition's officer and an application
check "pat becomes officer of the partition" as ann user add pat --role po --partition apps \
    --new-password-file "$people/pat"
check "pat adds the shop's application" by_pat user add shop --role cu --new-password-file "$people/shop"
echo "user: shop" >>"$work/shop/client.yaml"
check "it logs in with a password of its own" as_shop "$people/shop"
check_refused "the PIN of the role is not its password" 1 CKR_PIN_INCORRECT as_shop "$pins/cu"
check "pat gives it another password" by_pat user reset shop --role cu --new-password-file "$people/other"
check_refused "the old one ends" 1 CKR_PIN_INCORRECT as_shop "$people/shop"
check "the new one is valid" as_shop "$people/other"
wrong_until_locked() {
    local try

    for try in 1 2 3 4 5 6 7 8 9 10; do
        as_shop "$people/shop" >"$work/try" 2>&1
    done
    cat "$work/try"
    grep -q CKR_PIN_LOCKED "$work/try"
}
check "wrong passwords lock it" wrong_until_locked
check_refused "then the right one is refused" 1 CKR_PIN_LOCKED as_shop "$people/other"
check "pat unlocks it" by_pat user unlock shop --role cu
check "it logs in again" as_shop "$people/other"
app_tell "an application has a name"

# --- the auditor
check "eve becomes auditor" as ann user add eve --role auditor --new-password-file "$people/eve"
check "eve reads who did what" prints '"user": *"ann"' trail
check "from any client" env QUADHSM_CONFIG="$work/shop/client.yaml" "$quadhsm" audit list --user eve \
    --password-file "$people/eve"
check_refused "and can change nothing" 1 "another role" as eve partition create other
check "but list who has access" prints shop as eve user list --partition apps
app_tell "an auditor reads the trail"

# --- a key instead of a password
openssl genpkey -algorithm ED25519 -out "$people/cleo.key" 2>/dev/null
openssl pkey -in "$people/cleo.key" -pubout -out "$people/cleo.pub"
openssl genpkey -algorithm ED25519 -out "$people/wrong.key" 2>/dev/null
with_key() { # KEY COMMAND...
    "$quadhsm" "${@:2}" --user cleo --user-key "$people/$1.key"
}
check "cleo becomes an officer with a key" as ann user add cleo --role so --key "$people/cleo.pub"
check "who signs to log in" with_key cleo partition create cleo
check_refused "another key is refused" 4 "signature" with_key wrong partition create other
check "a new password says that the key stays" prints "key of cleo stays valid, also for approvals" \
    as ann user reset cleo --role so --new-password-file "$people/other"
check "and a new key that the password stays" prints "password of cleo stays valid.*--new-password-file" \
    as ann user reset cleo --role so --key "$people/cleo.pub"
app_tell "an officer logs in with a key"

# --- the monitor
status_of() { # CLIENT COMMAND...
    QUADHSM_CONFIG=$work/$1/client.yaml "$quadhsm" "${@:2}"
}
check "a client is enrolled that only monitors" as ann client enroll screen --monitor --out "$work/screen"
check "it sees the health of the cluster" soon prints '"health": *"healthy"' status_of screen cluster status --json
check_refused "and no key" 1 "only monitors" status_of screen key list --partition apps --pin-file "$pins/co"
check_refused "nor who has access" 1 "only monitors" status_of screen client list
check "mia becomes monitor" as ann user add mia --role monitor --new-password-file "$people/mia"
sees_all() { # The shop's client may use one partition, and mia sees the others there, too.
    prints_no '"more"' status_of shop cluster status --json &&
        status_of shop cluster status --json --user mia --password-file "$people/mia" >"$work/status" &&
        grep -q '"more"' "$work/status"
}
check "she sees all partitions from any client" sees_all
check "ann switches monitoring off" as ann cluster monitor off
check_refused "then it sees nothing" 1 "switched the monitor role off" status_of screen cluster status
check_refused "nor does she" 1 "switched the monitor role off" status_of shop cluster status --user mia \
    --password-file "$people/mia"
check "and on again" as ann cluster monitor on
check "then it sees the cluster again" status_of screen cluster status
check "the trail has both" prints 'monitor_set' trail
app_tell "a screen monitors the cluster"

# --- bob leaves
check "bob has a client of his own" as bob client enroll bob --admin --out "$work/bob"
bob() { # COMMAND...: with all that he took along
    QUADHSM_CONFIG=$work/bob/client.yaml "$quadhsm" "$@" --user bob --password-file "$people/bob"
}
check "which works" bob partition create bob
# A login of his that goes on, and his application's.
check "his name is also that of a crypto user" by_pat user add bob --role cu --new-password-file "$people/bob"
cp -r "$work/bob" "$work/bob-app"
printf 'user: bob\ntimeout_ms: 5000\n' >>"$work/bob-app/client.yaml"
mkfifo "$work/bob.in" "$work/bob.out"
"$bin/tests/integration/qh-client" --config "$work/bob-app/client.yaml" --partition apps \
    --pin-file "$people/bob" --label key --threads 1 <"$work/bob.in" >"$work/bob.out" 2>>"$work/bob.log" &
bob_pid=$!
exec 8>"$work/bob.in" 9<"$work/bob.out"
bob_kill() { child_signal KILL "$bob_pid"; }
at_end bob_kill
bob_made() { # Sets made and lost: how often his application has signed, and failed to.
    echo >&8 && read -r -t 60 _ made _ lost _ <&9
}
bob_signs() { bob_made && [ "$made" -gt 0 ]; }
check "his application signs" soon bob_signs
check "his login as crypto user is removed" by_pat user remove bob --role cu --yes
bob_has_lost() { bob_made && [ "$lost" -ge "$1" ]; } # COUNT
bob_is_out() { # Nothing more is signed with the ticket that he has.
    local before

    nodes_catch_up alpha beta && bob_made && soon bob_has_lost $((lost + 1)) || return 1 # a call was under way
    before=$made
    soon bob_has_lost $((lost + 3)) || return 1
    echo "signatures: $before, $made"
    [ "$made" = "$before" ]
}
check "his application's ticket is worth nothing" bob_is_out
check "he is no officer any more" as ann user remove bob --role so --yes
check_refused "his password opens nothing" 4 "user list" bob partition create other
check "his client is revoked" as ann client revoke bob --yes
check_refused "his folder opens nothing" 1 "not enrolled" bob partition create other
check_refused "not even with the password of ann" 1 "not enrolled" env QUADHSM_CONFIG="$work/bob/client.yaml" \
    "$quadhsm" partition create other --user ann --password-file "$people/ann"
check "ann can go while cleo stays" with_key cleo user remove ann --role so --yes
check_refused "the last officer stays" 1 "last security officer" with_key cleo user remove cleo --role so --yes
app_tell "officers leave"

check "the trail names who let ann go" prints '"user": *"cleo"' trail
app_finish
finish
