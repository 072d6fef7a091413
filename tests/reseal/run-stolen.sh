#!/bin/bash
# A stolen host joins under no name, port or spelling, whoever asks, after a reseal and after a restore. A later recovery outranks
# an earlier one, and two restores give two version numbers. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/clock.sh
. "$(dirname "$0")/../lib/clock.sh"

# Starts an empty node on the stolen host, with other ports, and lets it use a token for any node.
joins_as() { # NAME ADVERTISED-HOST
    node_stop "$1" && node_wipe "$1" && node_number[$1]=3 && node_config "$1" west hsm &&
        sed -i -E "s/^(  listen: .*):76(0[01])\$/\1:77\2\n  advertise: \"$2:77\2\"/" "$work/$1.yaml" && node_join "$1"
}

bans_gamma() { # FILE SECRET: by the plan of a reseal without a theft
    rm -rf "$work/again"
    prints "gamma is stolen, .* at $net.3\$" "$quadhsm" backup reseal "$1" --recovery "$2" --out "$work/again" --yes "${@:3}"
}

rotate() {
    soon key rotate data >&2 && key versions data --json | sed -n 's/.*"version": \([0-9]*\).*/\1/p' | tail -n 1
}

recover() { # NODE [OPTION...]
    "$quadhsm" cluster recover --config "$work/$1.yaml" --daemon "$bin/quadhsmd" --yes "${@:2}"
}

generation_of() { # NODE
    recover "$1" --json | sed -nE 's/.*"generation": ([0-9]+).*/\1/p'
}

a_day_ago() { # COMMAND...
    FAKETIME=-1d NO_FAKE_STAT=1 FAKETIME_DONT_FAKE_MONOTONIC=1 LD_PRELOAD=$clock_library "$@"
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm
run cluster_make alpha beta gamma
run partition_make apps
run key generate --type aes:256 --name data
run officer backup secret --out "$recovery_secret"
run "$quadhsm" backup create "$work/before.qhbackup"
run cp "$recovery_secret" "$work/before.txt"
run officer client enroll www --partition apps --role cu --out "$work/www"
check "a client is enrolled with its role" prints 'www .*apps: cu' "$quadhsm" client list

# ---- a reseal by hand

run node_kill gamma
run soon officer node remove gamma --yes
run reseal_freeze
run reseal_backup
check_refused "a host needs a theft" 2 'needs --stolen' reseal_file --stolen-host gamma
check_refused "a mistyped name is noticed" 1 'never had a node gama' reseal_file --stolen --grace 0 --stolen-host gama
check_refused "and a mistyped address" 2 'gamma=192' reseal_file --stolen --grace 0 --stolen-host gamma=10.1
check "a theft without a host bans none" prints '"stolen_hosts": \[\]' \
    "$quadhsm" backup reseal "$reseal/old.qhbackup" --recovery "$recovery_secret" --out "$work/none" --stolen --grace 0 --yes --json
check "the reseal knows the address of the removed node" prints "gamma is stolen, .* at $net.3\$" \
    reseal_file --stolen --grace 1h --stolen-host gamma --revoke www
run reseal_restore alpha
run reseal_trust admin
check "a sound node joins" reseal_rejoin beta
run reseal_thaw
check "a reseal by hand ends healthy" soon prints '"health": "healthy"' "$quadhsm" cluster status --json
check "the cluster remembers the removal" prints '^node +gamma' "$quadhsm" cluster removed
check "and what the reseal has revoked" grep -E '^grant +www +apps' "$work/printed"

check_refused "the name gets no token" 1 'gamma was stolen' officer cluster token --node gamma
check_refused "it cannot join from elsewhere" 1 'gamma was stolen' joins_as gamma "$net.33"
run node_stop gamma # Its ports are those of the next node.
check_refused "nor the host under another name and port" 1 'gamma was stolen' joins_as delta "$net.3"
check_refused "nor in another spelling" 1 'gamma was stolen' joins_as delta "[::ffff:$net.3]"
run node_stop delta
run node_wipe delta

run "$quadhsm" backup create "$work/after.qhbackup"
check "backups and later reseals keep the list" bans_gamma "$work/after.qhbackup" "$recovery_secret"
check "so does the conversion of an older backup" bans_gamma "$work/before.qhbackup" "$work/before.txt" \
    --like "$work/after.qhbackup" --like-recovery "$recovery_secret"

check "an officer marks a member" prints "beta is stolen, .* at $net.2\$" officer cluster stolen --add beta
check_refused "which the check reports" 2 'a stolen host is a member: beta' "$quadhsm" cluster check
check "and forgives it" prints 'beta was stolen, and is forgiven' officer cluster stolen --forgive beta
check_refused "only the present secret can be confirmed" 1 'neither' officer backup handed-out 7YQ2-M0FJ
check "by the id on its sheet" officer backup handed-out "$(awk 'NR == 1 { print $4 }' "$recovery_secret")"

# ---- recoveries

run nodes_catch_up alpha beta
node_kill alpha beta
check "a clock that is behind the data gets a warning" prints 'clock is (1 day|23 hours.*) behind the data' a_day_ago recover beta --show
check "a right one does not" prints_no clock recover beta --show
first=$(generation_of beta)
check "the later recovery outranks the earlier one" test "$(generation_of alpha)" -gt "$first"

# ---- restores

run node_restore alpha "$work/after.qhbackup"
check_refused "a restore keeps the list" 1 'gamma was stolen' officer cluster token --node gamma
run officer cluster stolen --forgive gamma
check "a forgiven host joins" joins_as gamma "$net.3"
check "and no longer counts as removed" prints_no gamma "$quadhsm" cluster removed
run node_kill gamma
run node_wipe alpha
check "a restore on the stolen host gets a warning" prints 'warning: .* stolen host gamma' \
    "$quadhsm" backup restore "$work/after.qhbackup" --recovery "$recovery_secret" --config "$work/delta.yaml" --daemon "$bin/quadhsmd" --yes
check "a restore warns of the clock" prints 'behind the data' a_day_ago \
    "$quadhsm" backup restore "$work/after.qhbackup" --recovery "$recovery_secret" --config "$work/alpha.yaml" --daemon "$bin/quadhsmd" --yes

# Two numbers are equal once in 12,500 runs, and three practically never.
numbers=()
for _ in 1 2 3; do
    run node_restore alpha "$work/after.qhbackup"
    numbers+=("$(rotate)")
done
check "restores of one backup skip to different versions" test "${numbers[0]}" != "${numbers[1]}" -o "${numbers[0]}" != "${numbers[2]}"
finish
