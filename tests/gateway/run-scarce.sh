#!/bin/bash
# Each allocation of a request fails in turn, in the gateway, the client library and the libraries that these use. The caller gets
# the right answer, a server's error or no answer, and the gateway goes on. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/gateway/doors.sh
. "$(dirname "$0")/doors.sh"

[ "${QH_SANITIZE:-no}" = no ] || skip "a sanitizer has an allocator of its own"
run cluster_single
run partition_make apps
run officer partition rules apps --hand-out on
run doors_prepare
run gateway_credential add shop --role co --authority web.crt --common-name newcomer
run key generate --type aes:256 --name data
doors_count scarce.py "$bin"
finish
