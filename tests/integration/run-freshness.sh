#!/bin/bash
# A command writes at most one barrier, and a successful use of a key writes none. At a node that is cut off, a command
# warns of an old result, and ends with status 5 in place of a "no". Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
warning='warning: no majority'
data=$work/data

# The node also commits by itself, for example blocks of the audit trail, so callers try this until it holds.
commits() { # COUNT COMMAND...
    local before count

    before=$(node_revision alpha) && "${@:2}" >"$work/output" || return 1
    count=$(($(node_revision alpha) - before))
    echo "$count commits"
    [ "$count" -le "$1" ]
}
destroys() { key generate --type aes:256 --label doomed && commits 2 key destroy doomed --yes; }
as_user() { "$quadhsm" key "${@:2}" --partition apps --user "$1" --pin-file "$pins/cu"; } # NAME ACTION [ARGUMENT...]
user_add() { "$quadhsm" user add "$1" --role cu --partition apps --pin-file "$pins/po" --new-password-file "$pins/cu"; }
warns_once() { "$@" >"$work/output" 2>"$work/errors" && [ "$(grep -c "$warning" "$work/errors")" = 1 ]; }

has_looked_up() { grep -q 'request resolve:' "$work/trace"; }
# The reader has found the newest version, as at a node that lags, when the writer uses the next one.
overtaken() { # KEY WRITER READER OPTION...
    : >"$work/trace"
    { soon has_looked_up >&2 && key rotate "$1" >&2 && key "$2" "$1" --in "$data"; } |
        QUADHSM_LOG=stderr,trace key "$3" "$1" "${@:4}" 2>"$work/trace"
}

echo "a short message" >"$data"
run cluster_single
run partition_make apps
run user_add early
run key generate --type ec:P-256 --name release
run key generate --type rsa:2048 --name letters
run key generate --type aes:256 --name files
run key generate --type ec:P-256 --label plain

# --- with a majority
check "a signature commits nothing" soon commits 0 key sign plain --in "$data"
run cp "$work/output" "$work/plain.sig"
check "nor does its verification" soon commits 0 key verify plain --in "$data" --signature "$work/plain.sig"
check "nor does the guess of a user's role" soon commits 0 as_user early sign plain --in "$data"
check "the status commits nothing" soon commits 0 "$quadhsm" cluster status
check "a key is shown after one barrier" soon commits 1 key show plain
check "a missing key takes one barrier" soon commits 1 fails_with 1 'not found' key sign missing --in "$data"
check "the trail takes a login and one barrier" soon commits 2 officer audit list
check "a new key takes a barrier and its change" soon commits 2 key generate --type aes:256 --label new
check "so does a rotation" soon commits 2 key rotate release
check "and a destruction" soon destroys
check "a list has no warning" prints_no warning key list
check_refused "a wrong signature is invalid" 1 'is invalid' key verify release --in "$data" --signature "$work/plain.sig"
check "a signature of a version that was missed is valid" overtaken release sign verify --in "$data" --signature -
check "such a version of an RSA key decrypts" overtaken letters encrypt decrypt

# --- a replica misses changes, and is then alone
node_config rho west replica
run node_join rho
run node_await_ready rho
run soon client_knows rho
run nodes_catch_up alpha rho
run node_stop rho
for name in release letters files; do
    run key rotate "$name"
done
run key sign release --in "$data" --out "$work/release.sig"
run key encrypt letters --in "$data" --out "$work/letters"
run key encrypt files --in "$data" --out "$work/files"
run key generate --type ec:P-256 --label second
run user_add late
run officer partition create later
run node_stop alpha
run node_restart rho

check "a key still signs, with one warning" soon warns_once key sign plain --in "$data"
check "also for a user whose role is guessed" warns_once as_user early sign plain --in "$data"
check_refused "a good signature is not called invalid" 5 'no majority' \
    key verify release --in "$data" --signature "$work/release.sig"
for name in letters files; do
    check_refused "a good message for $name is not called damaged" 5 'no majority' key decrypt "$name" --in "$work/$name"
done
for action in show versions public; do
    check_refused "key $action does not deny a new key" 5 'no majority' key "$action" second
    check "key $action warns of an old version" warns_once key "$action" release
done
check_refused "nor does a use deny it" 5 '"exit_status": *5' key sign second --in "$data" --json
check_refused "a new user is not denied" 5 'no majority' as_user late sign plain --in "$data"
check_refused "nor is a new partition" 5 'no majority' "$quadhsm" partition show later
check_refused "nor its keys" 5 'no majority' "$quadhsm" key list --partition later --pin-file "$pins/co"
check "the list of keys has a warning, also with --json" warns_once key list --json
check "so has that of the clients" warns_once "$quadhsm" client list
check "and the trail" warns_once officer audit list
check "and its export" warns_once officer audit export "$work/trail"
check "and a setting" warns_once "$quadhsm" cluster limits
finish
