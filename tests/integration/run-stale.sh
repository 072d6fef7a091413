#!/bin/bash
# A partition with a maximum staleness: a node that is cut off stops serving it in time, with the reason,
# while other partitions go on. So a client that was revoked meanwhile gets nothing from a node that has not
# heard of it. The commands name such nodes. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
module=$bin/.libs/libquadhsm-pkcs11.so
too_stale='not heard from a majority.* allows 10s'

sign() { # PARTITION
    printf 'twenty bytes or so..' >"$work/data"
    pkcs11-tool --module "$module" --token-label "$1" --login --pin "$(cat "$pins/co")" \
        --sign --mechanism ECDSA-SHA256 --label ec --input-file "$work/data" --output-file "$work/sig"
}
as_leaver() { QUADHSM_CONFIG=$work/leaver/client.yaml "$@"; }
policy() { "$quadhsm" partition policy "$@" --password-file "$so_password"; }
new_key() { partition=$1 key generate --type ec:P-256 --label "$2"; }              # PARTITION LABEL
destroy() { partition=$1 key destroy "$2" --yes "${@:3}"; }                        # PARTITION LABEL
revoke() { "$quadhsm" client revoke leaver --yes --password-file "$so_password"; }
refuses() { # PARTITION: with the reason
    partition=$1 fails_with 1 "$too_stale" hastily key list
}

# --- the limit is set, shown and kept
node_config alpha east hsm
node_config beta west hsm
node_config omega north witness
run cluster_make alpha beta omega
for name in apps free; do
    run partition_make "$name"
    run new_key "$name" ec
    run new_key "$name" doomed
done
run client_make leaver apps free
run nodes_catch_up alpha beta
check "a partition has no limit at first" prints '"max_staleness_s": *null' "$quadhsm" partition show apps --json
check_refused "9 seconds are too short" 2 "10s to 365d" policy apps --max-staleness 9s
check_refused "a number needs a unit" 2 "with a unit" policy apps --max-staleness 10
check_refused "a policy without a change is refused" 2 "say what to change" policy apps
run policy apps --export never
check "10 seconds are allowed, and what may leave stays" prints 'export never, max staleness 10 seconds' \
    policy apps --max-staleness 10s
check "the limit is kept when only the export changes" prints 'export wrapped, max staleness 10 seconds' \
    policy apps --export wrapped
check "it is listed" prints 'apps .* 10 seconds *$' "$quadhsm" partition list
check "a new partition can have one" "$quadhsm" partition create short --max-staleness 1h30m \
    --password-file "$so_password"
check "it is shown" prints 'max staleness 1 hour 30 minutes' "$quadhsm" partition show short
check "both keys sign" eval 'sign apps && sign free'

# --- one node does not hear of changes
run client_make other apps
run client_make stayer apps
run nodes_catch_up alpha beta omega
check "a client is revoked" prints '^client .* revoked$' officer client revoke other --yes
check "nothing is said while all nodes have the change" not grep heard "$work/printed"
run nodes_catch_up alpha beta
node_kill beta
check "with beta away the officer reads until when it may serve the client" \
    prints 'beta has not heard of it yet, and may act on the old state for as long as it is cut off' revoke
check "and for a partition with a limit the time" \
    prints 'beta has not heard of it yet.* until [0-9: -]+ at the latest' destroy apps doomed
check "programs, too" prints '"node": *"beta"' destroy free doomed --json
check "a node that may still unlock members is named" prints 'beta may lack .* may unlock members' \
    officer cluster unlock-policy --members deny
check "with a majority both keys sign" eval 'sign apps && sign free'

# --- a node is alone
node_kill omega
check "alone, alpha refuses the limited partition after a while, with the reason" wait_for 20 refuses apps
check_refused "the status says so" 5 'max-staleness refuses some keys' "$quadhsm" cluster status
check_refused "and the client's check fails" 1 'apps: no key can be used' "$quadhsm" client check
check_refused "the doctor's cures have to wait" 1 'only when changes work again:$' "$quadhsm" doctor
check_refused "its key does not sign" 1 "$too_stale" with_reasons hastily sign apps
check "a key of the other partition signs" sign free
check_refused "a final step names the node that answers" 2 'alpha may lack the latest changes' \
    officer partition delete free --force
check_refused "zeroizing chooses no target without a majority" 5 'looking for the partition: no majority' \
    officer zeroize partition free
check_refused "one node does not say that a client has its access already" 5 'no majority' \
    hastily officer client grant stayer --partition apps --yes
check_refused "nor that a node has its vote already" 5 'no majority' hastily officer node promote alpha --yes
node_kill alpha
run node_restart alpha
check "after a restart it still refuses" refuses apps
check "and the other partition goes on" sign free
node_kill alpha
run node_restart beta
check "beta comes back alone, and does not know that the client was revoked" as_leaver sign free
check_refused "in the limited partition the client gets nothing" 1 "$too_stale" as_leaver with_reasons hastily sign apps

# --- the others return
run node_restart alpha
check "with the peer back the key signs" wait_for 30 sign apps
check "and the client is refused everywhere" wait_for 30 fails_with 1 "the client was revoked" as_leaver with_reasons hastily sign free

# --- a node that clients reach and the others do not: they dial a port where it does not listen any more
deaf() { prints '"heard_ms_ago": *[0-9]{5}' node_status beta; } # for at least 10 seconds
spares_free() {
    "$quadhsm" cluster status >"$work/status"
    grep beta "$work/status" && ! grep 'refuses.* free' "$work/status"
}
near_beta() {
    cp -r "$work/admin" "$work/near" && printf 'region: west\n' >>"$work/near/client.yaml"
    sed -i "s#$work/admin#$work/near#" "$work/near/client.yaml"
}
restore_half() { officer backup restore-partition "$work/backup" half --recovery "$work/recovery" --yes; }
check_from_beta() { # The check asks its seed before the other nodes.
    sed -E "/^  - /d; s/^endpoints:.*/&\n  - $net.${node_number[beta]}:7600/" "$work/near/client.yaml" >"$work/near/seed.yaml"
    "$quadhsm" client check --config "$work/near/seed.yaml" | grep 'half: '
}
sign_near_beta() {
    for _ in 1 2 3 4 5; do
        QUADHSM_CONFIG=$work/near/client.yaml sign apps || return 1
    done
}
run node_restart omega
run client_make second apps
run officer backup secret --out "$work/recovery"
run partition_make half
run new_key half ec
run officer partition rules half --objects 1
run "$quadhsm" backup create "$work/backup"
run officer partition delete half --force --yes
run fails_with 1 'cannot be used until' restore_half
run nodes_catch_up alpha beta
node_kill beta
cp "$work/beta.yaml" "$work/beta.before"
run sed -i -E 's/^( *)listen: (.*):7601$/\1listen: \2:7699\n\1advertise: \2:7601/' "$work/beta.yaml"
run node_restart_apart beta
run near_beta
check "beta hears nothing from the others for longer than the limit" wait_for 20 deaf
check "an application that prefers it signs without an error" sign_near_beta
check "a command that asks it learns that only beta has not heard of a change" \
    prints '^beta has not heard of it yet.* until' env QUADHSM_CONFIG="$work/near/client.yaml" \
    "$quadhsm" client revoke second --yes --password-file "$so_password"
run officer partition rules half --objects 10
run restore_half
check "a client's check does not take beta's word that a restore goes on" prints 'half: applications log in' check_from_beta
run policy free --max-staleness 10s
check "the status does not say that beta obeys a limit that it lacks" spares_free
node_kill beta
mv "$work/beta.before" "$work/beta.yaml"
run node_restart beta
node_kill omega

# --- a restart within the limit
run policy free --max-staleness 1h
run nodes_catch_up alpha beta
node_kill alpha beta
run node_restart beta
check "a node that restarts alone within the limit serves the partition" sign free
check "but not the one with the short limit, when its time is over" wait_for 20 refuses apps
finish
