#!/bin/bash
# The hosts of a cluster go from Debian 12 to Debian 13, one after the other, while an application signs.
# Post-quantum keys can be made as soon as the last host has OpenSSL 3.5. If a host goes back, its node
# leaves these keys to the others.
#
# Needs root, in QH_DEBIAN13 the folder of a Debian 13 system, and in QH_DEBIAN13_COPY a copy of this tree that was built
# there. `scripts/test debian13` makes both and runs this scenario. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
system=${QH_DEBIAN13:-}
[ -n "$system" ] || skip "QH_DEBIAN13 names no Debian 13 system: run scripts/test debian13"
[ -x "${QH_DEBIAN13_COPY-}/build/quickstart/quadhsmd" ] || give_up "no quadhsmd was built there: run scripts/test debian13"
! openssl list -signature-algorithms | grep -q ML-DSA || skip "this host has OpenSSL 3.5, too"

# The daemon in the other system, as the same process. It sees the files of this scenario.
cat >"$work/quadhsmd13" <<'END'
#!/bin/bash
exec unshare --mount --propagation private bash -c '
    mkdir -p "$0$1" && mount --bind "$1" "$0$1" && mount --rbind /dev "$0/dev" &&
        mount --bind "$QH_DEBIAN13_COPY" "$0/quadhsm" &&
        exec chroot "$0" /quadhsm/build/quickstart/quadhsmd "${@:2}"' \
    "$QH_DEBIAN13" "$(dirname "$0")" "$@"
END
chmod +x "$work/quadhsmd13"
remove_mount_point() { [ ! -d "$system$work" ] || rmdir "$system$work"; }
at_end remove_mount_point

healthy() { "$quadhsm" cluster status --json | grep -q '"health": *"healthy"'; }
move() { # NODE 12|13: the host gets that Debian
    node_stop "$1"
    node_daemon[$1]=$work/quadhsmd13
    [ "$2" = 13 ] || node_daemon[$1]=$bin/quadhsmd
    node_start "$1" 7>&- && wait_for 60 healthy
}
sign_start() { # LABEL
    rm -f "$work/app"
    mkfifo "$work/app"
    "$bin/tests/integration/qh-client" --partition apps --pin-file "$pins/cu" --label "$1" --threads 2 \
        <"$work/app" >"$work/app.out" 2>&1 7>&- &
    app=$!
    exec 7>"$work/app"
}
sign_end() { # Succeeds if signatures were made and none failed.
    local status

    echo >&7
    exec 7>&-
    wait "$app"
    status=$?
    cat "$work/app.out"
    [ "$status" -eq 0 ] && grep -q '^made [1-9]' "$work/app.out"
}
waits_for() { # NODES
    "$quadhsm" cluster status | grep "post-quantum keys wait for OpenSSL 3.5 on $1\$"
}
waits_for_none() {
    "$quadhsm" cluster status >"$work/said" && ! grep -q 'wait for OpenSSL' "$work/said"
}

run cluster_quad
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG" # a busy machine is no failure
run partition_make apps
run key generate --type ec:P-256 --label ec
check_refused "Debian 12 makes no post-quantum key" 1 "OpenSSL 3.5" key generate --type ml-dsa-65 --label pq

sign_start ec
check "delta's host gets Debian 13" move delta 13
check "gamma's host, too" move gamma 13
check "the status names the nodes on Debian 12" wait_for 30 waits_for "alpha, beta"
check_refused "two of four are not enough" 1 "OpenSSL 3.5" key generate --type ml-dsa-65 --label pq
check "beta's host gets Debian 13" move beta 13
check "alpha's host, too" move alpha 13
check "meanwhile no signature failed" sign_end
check "no node waits any more" wait_for 30 waits_for_none

check "a post-quantum key is made from Debian 12" key generate --type ml-dsa-65 --label pq
check "Debian 12 measures it, without a comparison" prints 'ML-DSA-65 signature +[1-9].* too old' \
    "$quadhsm" bench --partition apps --pin-file "$pins/co" --seconds 1 --operation ml-dsa-65
sign_start pq
check "delta's host goes back to Debian 12" move delta 12
check "and to Debian 13 again" move delta 13
check "meanwhile no post-quantum signature failed" sign_end
finish
