#!/bin/bash
# The usage log and the audit file leave the reserve for changes alone, and uses then follow the
# partition's rule. Needs root, for a small file system. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/gateway/lib.sh
. "$(dirname "$0")/../gateway/lib.sh"
need curl openssl

small=$work/alpha
mkdir "$small"
mount -t tmpfs -o size=128m,mode=700 tmpfs "$small" 2>/dev/null || skip "no file system can be mounted here (needs root)"
small_end() { umount -l "$small"; }
at_end small_end

reserve_kib=$((24 << 10)) # three segments, beside a snapshot of some KiB
officer() { "$quadhsm" "$@" --password-file "$so_password"; }
free_kib() { df -k --output=avail "$small" | tail -n 1 | tr -d ' '; }
sign() { "$bin/tests/integration/qh-client" --partition apps --pin-file "$pins/cu" --label key --once; }
leave() { # KIB
    local more=$(($(free_kib) - $1))

    [ "$more" -le 0 ] || head -c $((more << 10)) /dev/zero >>"$small/filler"
}
sizes() { stat -c %s "$small"/uses/* "$small/audit.json"; }
ready_is() { test "$(curl -s -o /dev/null -w '%{http_code}' "$gateway_metrics/ready${2:-}")" = "$1"; } # STATUS [QUERY]
status_has() { grep "$1" <<<"$("$quadhsm" cluster status)"; }
stops_alpha() {
    "$quadhsm" bench --partition apps --pin-file "$pins/co" --operation hmac --seconds 1
    status_has "alpha cannot record uses"
}
stopped_recording() {
    "$quadhsm" bench --partition apps --pin-file "$pins/co" --operation hmac --seconds 1 &&
        grep "cannot be recorded.*reserve" "$work/alpha.log"
}

node_config alpha east hsm "audit:" "  file: $small/audit.json"
run cluster_make alpha
run partition_make apps
run key generate --type ec:P-256 --label key
run officer partition rules apps --audit all --audit-required on
run gateway_make

leave $((reserve_kib + 600))
check "above the reserve a use is recorded" sign
check "the rule is switched off, and says so" prints 'audit-required +off' officer partition rules apps --audit-required off
check "at the reserve the record stops, and keys work" soon stopped_recording
check "so the gateway is ready" ready_is 200 '?partition=apps'
check "the reserve is untouched" test "$(free_kib)" -ge $((reserve_kib - 8))
check "the log says that the audit file misses events" soon grep "did not reach $small/audit.json" "$work/alpha.log"
leave $((reserve_kib - 64))
run officer partition rules apps --audit-required on
run node_stop alpha
check "the node starts again" node_restart alpha
leave $((reserve_kib - 64))
before=$(sizes)
check_refused "a use that must be recorded is refused" 1 "cannot be recorded" sign
check "so the gateway is not ready" soon ready_is 503
check "nor for this partition" ready_is 503 '?partition=apps'
check_refused "the client's check fails" 1 "no node can record them" "$quadhsm" client check
check "the status says why" soon status_has "alpha cannot record uses"
check "neither file has grown" test "$(sizes)" = "$before"

rm "$small/filler"
check "with space the gateway is ready, without a use" soon ready_is 200
check "with space the use works again" soon sign
check "the trail says that uses are missing" prints uses_gap officer audit list --operation uses_gap

node_config beta east hsm
run node_join beta
run node_await_ready beta
run soon officer node drain beta
leave $((reserve_kib - 64))
check "alpha cannot record again" soon stops_alpha
check "so the drained node serves" soon sign
finish
