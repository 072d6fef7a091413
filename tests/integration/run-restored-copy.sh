#!/bin/bash
# A backup is restored beside the running cluster, and a client's folder is copied with its cache. The copy reaches only the
# restored node, and commands that destroy something say where they do it.
# shellcheck source=tests/lib/cluster.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"

in_copy() { # COMMAND...
    QUADHSM_CONFIG=$work/copy/client.yaml "$@"
}

generation() {
    "$quadhsm" cluster status --json | sed -nE 's/^  "generation": *([0-9]+).*/\1/p'
}

run cluster_single
run partition_make apps
run client_make app apps
run key generate --type ec:P-256 --label first
run key generate --type ec:P-256 --label second
run officer backup secret --out "$work/recovery"
run "$quadhsm" backup create "$work/backup"
node_config drill east hsm
run "$quadhsm" backup restore "$work/backup" --recovery "$work/recovery" --config "$work/drill.yaml" --daemon "$bin/quadhsmd" --yes
run soon client_knows alpha
run cp -a "$work/admin" "$work/copy"
run sed -i "s/$net\.1:/$net.2:/" "$work/copy/client.yaml"

check_refused "the copy does not fall back to the original" 3 "$net.2" in_copy key destroy first --yes
check_refused "nor does its check" 3 "$net.2" in_copy "$quadhsm" client check
run node_restart drill
original="cluster test, generation $(generation)\$"
restored=$(in_copy generation)
check "a result names the generation" prints "cluster test, generation $restored\$" in_copy key destroy first --yes
check "so does JSON" prints "\"generation\": $restored\\b" in_copy key destroy second --yes --json
check "with the cluster" grep '"cluster": "test"' "$work/printed"
check "the original keeps its key" key show first

check_refused "a question names both" 2 "$original" setsid -w "$quadhsm" partition delete apps
rm "$work/admin/endpoints.cache"
check_refused "also before any other request, and without a cache" 2 "$original" setsid -w "$quadhsm" client revoke app
check_refused "also at a control socket" 2 "$original" setsid -w "$quadhsm" zeroize node --control "$(socket alpha)"
check "also when no node is left to ask" prints "$original" officer zeroize cluster --confirm test
finish
