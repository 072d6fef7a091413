#!/bin/bash
# The limits of partitions, of the store and of the audit trail, on both sides. At the limit of the store the owner can
# still delete and administer. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

officer() { "$quadhsm" "$@" --password-file "$so_password"; }
as_po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }
limit() { # NAME used|limit
    nodes_catch_up alpha beta || return 1
    "$quadhsm" cluster limits --json | python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]][sys.argv[2]])' "$@"
}
data_make() { # COUNT [SIZE]: one object after the other
    "$bin/tests/integration/qh-keys" --partition bulk --pin-file "$pins/co" --threads 1 --data "${2:-8192}" --count "$1" &&
        nodes_catch_up alpha beta
}
store_below() { [ "$(limit store_bytes used)" -lt "$1" ]; } # BYTES
# With its answer and its audit event, an object of 8 KiB takes less than 18,000 bytes.
fill_to() { # KIB
    local missing

    while missing=$((($1 << 10) - $(limit store_bytes used))) && [ "$missing" -gt 0 ]; do
        data_make $((missing / 18000 + 1)) || return 1
    done
}

run cluster_pair --witness
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run partition_make apps
run partition_make bulk
run officer backup key --out "$work/secret"
run officer backup keep 7d

# ---- partitions

raises='quadhsm cluster limits --partitions'
check "the limits are shown without a login" prints '^partitions +2 +10 +64$' "$quadhsm" cluster limits
check_refused "a limit below the use is refused" 1 "more partitions than this" officer cluster limits --partitions 1
check_refused "a limit above the highest one is refused" 2 "64" officer cluster limits --partitions 65
check "the limit is lowered" prints '^partitions +2 +3 ' officer cluster limits --partitions 3
check "the last partition is made" officer partition create third
check_refused "one more is refused, and the message names the command" 1 "$raises" officer partition create fourth
run "$quadhsm" cluster backup "$work/backup"
run officer partition delete third --yes
check "the limit can be equal to the use" officer cluster limits --partitions 2
check_refused "an undelete names the command" 1 "$raises" officer partition undelete third
run officer partition purge third --yes
check_refused "a restore names the command" 1 "$raises" officer backup restore-partition "$work/backup" third \
    --recovery "$work/secret" --yes
check "the limit is raised to the highest one" officer cluster limits --partitions 64
check "then the partition is restored" officer backup restore-partition "$work/backup" third --recovery "$work/secret" --yes

# ---- the store

check "the store has a limit from the start" test "$(limit store_bytes limit)" = $((1536 << 20))
check_refused "it cannot be raised further" 2 "1536" officer cluster limits --store-mib 1537
run key generate --type ec:P-256 --label old
run key generate --type ec:P-256 --label older
check "it can be lowered" officer cluster limits --store-mib 2
check "the other limit stays" test "$(limit partitions limit)" = 64
check "the check has nothing to say about the store" prints_no "the store" "$quadhsm" cluster check
run fill_to 1700
check_refused "the check warns before the limit" 1 "the store has 8. % of its limit" "$quadhsm" cluster check
check "so does the status, although the cluster is healthy" prints "the store has 8. % of its limit" "$quadhsm" cluster status
check_refused "the limit cannot be lowered below the use" 1 "larger than this" officer cluster limits --store-mib 1
# The filling ends up to one object beyond its aim. The key fits into the rest in any case, and 32,000 bytes never do.
run fill_to 2024
check "keys are made just below the limit" key generate --type ec:P-256 --label below
check "so is the object that crosses it" data_make 1 32000
check "the store has reached the limit" not store_below $((2 << 20))
check_refused "the next object is refused" 1 "limit of size" data_make 1 1
check_refused "the refusal says what to do" 1 "limit of size, [0-9]* MiB: delete" key generate --type ec:P-256 --label above
check_refused "the check is critical" 2 "new objects are refused" "$quadhsm" cluster check

check "at the limit a key is destroyed" key destroy old --yes
check "it is undeleted" as_po key undelete old
check "another one is destroyed" key destroy older --yes
check "and purged" as_po key purge older --yes
check "a PIN is changed" as_po role init --role cu --new-pin-file "$pins/co"
check "a client is enrolled" client_make shop apps
check "and renewed" officer client renew shop --dir "$work/shop" --control "$(socket alpha)"
check "and revoked" officer client revoke shop --yes
check "a backup is made" "$quadhsm" cluster backup "$work/full"
check "a node is removed" officer node remove omega --yes
check "a partition is deleted" officer partition delete bulk --force --yes
check_refused "it takes its space while it is kept" 1 "purge" key generate --type ec:P-256 --label above
check "it is purged" officer partition purge bulk --yes
check "then keys are made again" soon key generate --type ec:P-256 --label again
run nodes_catch_up alpha beta
run pair_restart
check "the limits survive a restart" soon prints '^size of the store .* 2\.0 MiB ' "$quadhsm" cluster limits

# ---- the audit trail

trail_export() { officer audit export "$work/$1"; } # NAME
trail_quiet() { prints_no 'audit trail' "$quadhsm" cluster status; }

run officer cluster limits --store-mib 100
run nodes_catch_up alpha beta
run partition_make bulk
check "the trail has its limits from the start" \
    test "$(limit audit_events limit) $(limit audit_so_events limit)" = "200000 100000"
check "a young cluster is not warned" trail_quiet
check_refused "a limit below the lowest one is refused" 2 "100" officer cluster limits --audit-events 99
check_refused "so is one above the highest" 2 "1000000" officer cluster limits --audit-officer-events 1000001
check_refused "a limit that drops unexported events is refused" 1 "audit export" officer cluster limits --audit-events 100
run trail_export first
check "after an export it is accepted" officer cluster limits --audit-events 100 --audit-officer-events 1000
run data_make 80 1
check "the status warns before unexported events are dropped" \
    soon prints 'audit events were never exported' "$quadhsm" cluster status
run nodes_catch_up alpha beta
check_refused "the check names the command" 1 "quadhsm audit export" "$quadhsm" cluster check
run officer audit export "$work/filtered" --role so
check "an export with a filter leaves the warning" prints 'audit trail' "$quadhsm" cluster status
run data_make 80 1
check "the status says that events were dropped" soon prints 'never exported have left the audit trail' "$quadhsm" cluster status
run nodes_catch_up alpha beta
check "the application has not pushed out the officer's events" \
    prints 'partition_create .*name="apps"' officer audit list --operation partition_create
check "nor the export" prints '\(so\) +audit_exported' officer audit list --role so
run trail_export second
check "an export clears the warning" soon trail_quiet
check "it is verified, and says what it lacks" prints 'all of security officers: [1-9]' \
    "$quadhsm" audit verify "$work/second" --public-key "$(officer audit key)"
finish
