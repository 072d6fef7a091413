#!/bin/bash
# The portable node has OpenSSL 3.5. Its larger handshake passes the paths of tests/wan/run-narrow.sh. It works in a cluster with a
# node that has Debian 12's OpenSSL 3.0, and that cluster says why it refuses post-quantum keys. Needs root.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/ports/portable.sh
. "$(dirname "$0")/portable.sh"
unset LD_PRELOAD # All nodes must hash PINs alike.
hybrid=X25519MLKEM768

# The scenario finds the portable programs as in a build folder.
run_narrow() {
    mkdir "$work/build" && ln -s "$client"/{bin/quadhsm,sbin/quadhsmd} "$bin/tests" "$work/build" &&
        QH_TLS_GROUP=$hybrid top_builddir=$work/build tests/wan/run-narrow.sh
}

uses_group() { # NODE PEER PATTERN
    node_status "$1" | grep -E "\"$2\": \"$3\""
}

move() { # NODE DAEMON
    node_stop "$1" && node_daemon[$1]=$2 && node_restart "$1"
}

signs() { # LABEL
    rm -f "$work/signature" && key sign "$1" --in README.md --out "$work/signature" &&
        key verify "$1" --in README.md --signature "$work/signature"
}

check_mixed() {
    local portable=$client/sbin/quadhsmd

    node_daemon[beta]=$portable node_daemon[gamma]=$portable
    node_config alpha east hsm
    node_config beta east hsm
    node_config gamma west hsm
    check "portable nodes join a node with OpenSSL 3.0" cluster_make alpha beta gamma
    [ "$failed" -eq 0 ] || finish
    printf 'timeout_ms: 60000\nregion: east\n' >>"$QUADHSM_CONFIG"
    check "they use the hybrid group with each other" soon uses_group beta gamma "$hybrid"
    check "and a curve with that node, which its openssl.cnf chooses" soon uses_group beta alpha '(x25519|secp[0-9]+r1)'
    run partition_make interop
    check "the cluster makes a key" replicated key generate --type ec:P-384 --label ec
    check_refused "it says why it makes no post-quantum key" 1 'all data nodes need OpenSSL 3\.5' key generate --type ml-dsa-65 --label pq
    check "the status names the node" soon prints 'post-quantum keys wait for OpenSSL 3\.5 on alpha$' "$quadhsm" cluster status

    run move alpha "$portable"
    check "the key is made when that node is portable" soon replicated key generate --type ml-dsa-65 --label pq
    check "the node returns to OpenSSL 3.0" move alpha "$bin/quadhsmd"
    node_kill beta
    quadhsm=$client/bin/quadhsm
    check "a client of its region still signs with the post-quantum key" signs pq
    check_refused "no further one is made" 1 'all data nodes need OpenSSL 3\.5' key generate --type ml-dsa-65 --label second
    node_kill gamma
    check "alone, the node signs with the other key" signs ec
    check_refused "and says what it lacks" 1 'this node needs OpenSSL 3\.5' hastily signs pq
}

unshare --net --mount true 2>/dev/null || skip "the narrow path needs root and a network namespace"
make_packages server x86_64 '-O2 -Werror'
run_narrow | sed 's/^/    narrow: /' # A check would show only the end of its report.
check "the hybrid handshake passes narrow paths" test "${PIPESTATUS[0]}" -eq 0
if openssl list -signature-algorithms | grep -q ML-DSA; then
    skip_part "the mixed cluster" "this host has OpenSSL 3.5, too"
else
    check_mixed
fi
finish
