#!/bin/bash
# Both nodes of a pair die, and one comes back alone, several times: every change that it had applied is
# there, keys sign, and changes are refused with a reason. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
module=$bin/.libs/libquadhsm-pkcs11.so

sign() { # LABEL [PIN-FILE]
    printf 'twenty bytes or so..' >"$work/data"
    timeout 120 pkcs11-tool --module "$module" --token-label apps --login --pin "$(cat "${2:-$pins/co}")" \
        --sign --mechanism ECDSA-SHA256 --label "$1" --input-file "$work/data" --output-file "$work/sig"
}

# One change of each kind. Each has an answer when the next one begins.
change_all() { # ROUND
    cp "$pins/co" "$pins/old" &&
        printf 'co-pin-of-round-%s' "$1" >"$pins/new" &&
        "$quadhsm" role passwd --partition apps --role co --pin-file "$pins/co" --new-pin-file "$pins/new" &&
        mv "$pins/new" "$pins/co" &&
        "$quadhsm" client revoke "leaver$1" --yes --password-file "$so_password" &&
        key destroy "doomed$1" --yes &&
        key generate --type ec:P-256 --label "last$1"
}

as_leaver() { # ROUND COMMAND...
    QUADHSM_CONFIG=$work/leaver$1/client.yaml "${@:2}"
}

# A call that waited for its time-out would outlast the limit in sign().
endlessly() { # COMMAND...
    local config=${QUADHSM_CONFIG%/*}/endless.yaml

    { sed '/^timeout_ms:/d' "$QUADHSM_CONFIG" && echo "timeout_ms: 600000"; } >"$config" && QUADHSM_CONFIG=$config "$@"
}

is_alone() { # NAME
    prints '"alone": *true' node_status "$1"
}

die() {
    node_kill alpha beta
}

run cluster_pair
run partition_make apps
for round in 1 2 3; do
    run client_make "leaver$round" apps
    run key generate --type ec:P-256 --label "doomed$round"
    check "round $round: a client that is to leave signs" as_leaver "$round" sign "doomed$round"
done

run officer backup secret --out "$work/recovery"
run key generate --type aes:256 --name known
run key generate --type aes:256 --label other
for name in known other; do
    run key encrypt "$name" --in "$pins/po" --out "$work/$name.cms"
done
run key rotate known
survivor=alpha
for round in 1 2 3; do
    run change_all "$round"
    run nodes_catch_up alpha beta
    die
    check "round $round: $survivor comes back alone, and is ready" node_restart "$survivor"
    node_kill "$survivor"
    check "round $round: and once more" node_restart "$survivor"
    check "round $round: the last key signs, with the new PIN" sign "last$round"
    check "round $round: it says that it is alone" wait_for 10 is_alone "$survivor"
    check_refused "round $round: the old PIN is refused" 1 "the PIN is wrong, which no majority can record" \
        with_reasons hastily sign "last$round" "$pins/old"
    check_refused "round $round: as a wrong PIN, long before the time-out" 1 CKR_PIN_INCORRECT \
        endlessly sign "last$round" "$pins/old"
    check_refused "round $round: the destroyed key is gone" 5 "not found" key show "doomed$round"
    check_refused "round $round: the revoked client is refused" 1 "the client was revoked" \
        as_leaver "$round" with_reasons hastily sign "last$round"
    check_refused "round $round: changes are refused with a reason" 5 majority \
        hastily key generate --type ec:P-256 --label lonely
    if [ "$round" -eq 1 ]; then
        check_refused "a key to destroy is not chosen from old data" 5 "opening partition" hastily key destroy last1
        check_refused "nor is a partition to initialize" 5 "asking for partition" \
            hastily "$quadhsm" partition init apps --yes --pin-file "$pins/po"
        check_refused "old data does not decide that there is nothing to do" 5 majority \
            hastily officer client grant leaver2 --partition apps --yes
        check "an older version that the node has decrypts" key decrypt known --in "$work/known.cms" --out "$work/plain"
        check_refused "a message for a version that it may lack is not called damaged" 5 majority \
            hastily key decrypt known --in "$work/other.cms"
        check_refused "nor for a key that may have got its name since" 5 majority hastily key decrypt other --in "$work/known.cms"
        check "a command that can also set the rules shows them" officer partition rules apps
        check "and so does that for the limits" officer cluster limits
    fi
    check "round $round: a backup is made" "$quadhsm" backup create "$work/alone$round.qhbackup"
    case $survivor in alpha) survivor=beta ;; *) survivor=alpha ;; esac
    run node_restart "$survivor"
    check "round $round: with the peer back a change is made" wait_for 30 \
        key generate --type ec:P-256 --label "both$round"
done
for node in alpha beta; do
    check "the trail has the backup at $node" prints "^ *$node .* backup_read" officer audit list --operation backup_read
    check "and the wrong PIN" prints "^ *$node .*\\(co\\) +login .*wrong PIN" officer audit list --refused
done
finish
