#!/bin/bash
# New processes: the round trips before the first signature, a fleet with one PIN at a node that has just started, and
# logins with different passwords that wait for longer than their time-out. Clients reach the node through a relay that
# counts.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need python3
module=$bin/.libs/libquadhsm-pkcs11.so
clients=30
users=14
hash_ms=400 # one after the other, these clients would take 12 s, and the users 5.6 s

node_port_section() { # NAME peer|client PORT
    printf '%s:\n  listen: %s.1:%s\n' "$2" "$net" "$3"
    [ "$2" = peer ] || printf '  advertise: %s:%s\n' "$host" "$3"
}

fleet() { # library|MODULE CONFIG...
    "$bin/tests/integration/qh-fleet" "$1" apps key "$(cat "$pins/co")" 0 "${@:2}"
}

relay_start() {
    process_stop relay
    : >"$work/relay.log"
    process_start relay python3 "$top_srcdir/tests/integration/count-trips.py" "$host" "$net.1" 7600
    process_soon relay grep -q listening "$work/relay.log"
}

# The relay would also count the client's second probe, which comes after a second.
signs_after_six() { # library|MODULE
    relay_start && fleet "$1" "$work/app1/client.yaml" && soon grep -q 'round trips' "$work/relay.log" &&
        prints '^round trips 6$' cat "$work/relay.log"
}

# Only quickhash.so counts them, and builds with gcc's address sanitizer run without it.
check_hashes() { # SENTENCE COUNT
    [[ ${LD_PRELOAD:-} != *quickhash* ]] || check "$1" prints "^$2\$" grep -c '^quickhash: a hash' "$work/alpha.log"
}

run relay_start
run cluster_single
run partition_make apps
run key generate --type ec:P-256 --label key
for number in $(seq "$clients"); do
    run client_make "app$number" apps
done
for number in $(seq "$users"); do
    run "$quadhsm" user add "user$number" --partition apps --role co --pin-file "$pins/po" --new-password-file "$pins/co"
    { cat "$work/app$number/client.yaml" && printf 'user: user%s\ntimeout_ms: 3000\n' "$number"; } >"$work/app$number/user.yaml"
done

# ---- the first signature

run soon eval 'fleet library "$work/app1/client.yaml" && test -s "$work/app1/endpoints.cache"'
check "the library signs after six round trips" signs_after_six library
check "and so does the module" signs_after_six "$module"

# ---- fleets

run node_stop alpha
QUICKHASH_SLEEP_MS=$hash_ms run node_restart alpha
check "a fleet with one PIN logs in at a node that has just started" fleet "$module" "$work"/app*/client.yaml
check_hashes "the node has run Argon2id once" 1
check "users whose queue is longer than their time-out all log in" fleet library "$work"/app*/user.yaml
check_hashes "the node has run Argon2id once for each user" $((1 + users))
finish
