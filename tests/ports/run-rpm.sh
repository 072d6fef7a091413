#!/bin/bash
# The RPM for x86_64, installed into a root that has glibc 2.28 and nothing else. A user without privileges follows the guide
# for Red Hat systems there, and runs the conformance program, a failover and the calls of Oracle's TDE. Needs root.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/ports/portable.sh
. "$(dirname "$0")/portable.sh"
# shellcheck source=tests/lib/guide.sh
. "$top_srcdir/tests/lib/guide.sh"
redhat=$work/root
module=/usr/lib64/pkcs11/libquadhsm-pkcs11.so
oracle=54321 # the user and the group
# The mounts exist only for the command. The limit of locked memory is the default of Red Hat 8.
# shellcheck disable=SC2016 # the inner shell expands them
in_root=("${foreign[@]}" unshare --mount sh -c '
    mount --bind /dev "$0/dev" && mount --bind /proc "$0/proc" && mount --bind "$1" "$0$1" && user=$2 && shift 2 &&
        ulimit -l 64 && HOME=/home exec chroot --userspec="$user:$user" --groups="$user" "$0" "$@"' "$redhat" "$work" "$oracle")

make_root() {
    mkdir -p "$redhat"/{dev,proc,etc,usr/lib64,"$work"} && ln -s usr/lib64 "$redhat/lib64" &&
        cp -a "$sysroot"/lib64/*.so* "$redhat/usr/lib64" && test -e "$redhat/lib64/libc-2.28.so"
}

# The root has no database of packages that would name its glibc. check_files has compared the requirements.
rpm_in_root() { # ARGUMENT...
    rpm --root "$redhat" --dbpath /var/lib/rpm --nodeps "$@"
}

# The scenario's files belong to root.
give_to_oracle() {
    chmod 755 "$work" && chown -R "$oracle" "$pins" "$work"/{app,conform}
}

# The root has no shell, so this machine's `install` writes into it.
# shellcheck disable=SC2317 # the guide's commands call them
guide_shell() ( # SCRIPT
    install() {
        local -a words=("${@/#\//$redhat/}")

        words=("${words[@]/#oracle/$oracle}")
        command install "${words[@]/#oinstall/$oracle}"
    }
    runuser() { env -u QUADHSM_CONFIG "${in_root[@]}" "${@:4}"; }
    cd "$work" && eval "$1"
)

follow_guide() {
    run replicated as_officer client_make db1 interop
    printf 'region: east\n' >>"$work/db1/client.yaml"
    guide_open doc/guides/red-hat.md
    check "the client's folder is made" guide_in guide_shell 'install -d'
    check "its files are copied" guide_in guide_shell 'db1/*'
    check "the client's check passes with the default path" prints . guide_in guide_shell 'client check'
    check "it has no warning" not grep -E 'WARNING|CRITICAL' "$work/printed"
    check "the module is copied to Oracle's folder" guide_in guide_shell /opt/oracle/extapi
    guide_close
}

oracle_calls() {
    env -u QUADHSM_CONFIG "${in_root[@]}" "$work/qh-database" /opt/oracle/extapi/64/hsm/quadhsm/1.0.0/libquadhsm-pkcs11.so \
        "$partition" "$PIN_FILE"
}

configuration() {
    (cd "$redhat" && stat -c '%n %u:%g %a' etc/quadhsm etc/quadhsm/* && sha256sum etc/quadhsm/client.{yaml,key})
}

# The same files with a higher version.
make_next_rpm() {
    mkdir "$work/next" && cp -a "$redhat/usr" "$work/next" && : >"$work/next.provides" &&
        rpmbuild -bb packaging/rpm/quadhsm-client.spec --define "qh_version $(rpm_query --qf '%{VERSION}').1" \
            --define "qh_stage $work/next" --define "_topdir $work/rpm" --define "_dbpath $work/rpmdb" \
            --define '_unpackaged_files_terminate_build 0'
}

check_upgrade_and_removal() {
    local before

    before=$(configuration) || give_up "the root has no configuration"
    run make_next_rpm
    check "a newer RPM replaces it" rpm_in_root -U "$work"/rpm/RPMS/*/*.rpm
    check "the upgrade keeps the configuration, its owner and its modes" test "$(configuration)" = "$before"
    check "the client still works" guide_in guide_shell 'client check'
    check "the RPM is removed" rpm_in_root -e quadhsm-client
    check "none of its files stays" test -z "$(find "$redhat/usr" -name '*quadhsm*' 2>&1)"
    check "the removal keeps the configuration" test "$(configuration)" = "$before"
}

unshare --mount true 2>/dev/null || skip "a root of its own needs root and a mount namespace"
make_packages client x86_64 '-O2 -Werror'
check_files
compile_signers
compile_conform
compile qh-database "$top_srcdir/tests/interop/database.c" "$built/.libs/libqh-base.a"
run make_root
check "the RPM is installed" rpm_in_root -i "$rpm"
check "p11-kit is told where the module is" grep -x "module: $module" "$redhat/usr/share/p11-kit/modules/quadhsm.module"

start_nodes
make_conformance_client
run give_to_oracle
follow_guide
check "the calls of Oracle's TDE work through the copy of the module" oracle_calls
check_failover "${in_root[@]}" "$work/qh-signers" "$module"
check_conformance "${in_root[@]}" "$work/qh-conform" "$module"
check_upgrade_and_removal
finish
