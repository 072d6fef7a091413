# What the tests with other people's PKCS#11 clients share: a partition "interop" on a node or a pair,
# and a client that may use it. Sourced by bash, not run. tests/lib has the rest.
#
# After start_cluster (one node) or start_pair:
#   QUADHSM_CONFIG   the configuration of that client (exported)
#   MODULE           the PKCS#11 module
#   PIN_FILE, PIN    the user's PIN
#   SO_PIN           the PIN of the partition's officer, "" if it is not known
# With QUADHSM_CONFIG, MODULE and PIN_FILE set beforehand start_cluster uses that cluster instead.
# shellcheck shell=bash disable=SC2034
set -u
given_config=${QUADHSM_CONFIG:-}
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"
# shellcheck source=tests/lib/guide-keys.sh
. "$top_srcdir/tests/lib/guide-keys.sh"
MODULE=${MODULE:-$bin/.libs/libquadhsm-pkcs11.so}
partition=interop
gopath=/usr/share/gocode

# The programs that load the module are not sanitized.
refuse_sanitizers() {
    [ "${QH_SANITIZE:-no}" = no ] || skip "a sanitized build"
}

# Runs a command that may change records, and waits until both nodes of a pair have the change. The next process may
# read from either node, and a follower with a slow disk applies a change late.
replicated() { # COMMAND...
    "$@" && { [ -z "${node_number[beta]:-}" ] || nodes_catch_up alpha beta; }
}

make_partition() {
    run partition_make interop
    run replicated client_make app interop
    export QUADHSM_CONFIG=$work/app/client.yaml
    run guide_limit_client "$QUADHSM_CONFIG"
    PIN_FILE=$pins/co
    PIN=$(cat "$PIN_FILE") SO_PIN=$(cat "$pins/po")
}

# Runs a command as the cluster's security officer.
as_officer() { # COMMAND...
    QUADHSM_CONFIG=$work/admin/client.yaml "$@"
}

new_key() { # LABEL TYPE
    replicated key generate --label "$1" --type "$2"
}

# Puts a program of go-build.sh into $work.
go_build() { # PROGRAM
    top_builddir=$bin "$top_srcdir/tests/interop/go-build.sh" && cp "$bin/tests/interop/go/$1" "$work"
}

start_cluster() {
    refuse_sanitizers
    if [ -n "$given_config" ] && [ -n "${PIN_FILE:-}" ]; then
        export QUADHSM_CONFIG=$given_config
        cp "$PIN_FILE" "$pins/co"
        PIN=$(cat "$PIN_FILE") SO_PIN=
        return
    fi
    run cluster_single
    make_partition
}

start_pair() {
    refuse_sanitizers
    run cluster_pair
    make_partition
    # Both nodes may be gone for longer than the default, on a machine that starts them slowly.
    printf 'timeout_ms: 30000\n' >>"$QUADHSM_CONFIG"
}
