#!/bin/bash
# The .deb, the RPM and the tarball of the portable node on a fresh Debian with systemd: each is installed, upgraded and removed, and
# takes over the keys from the one before. The .deb also replaces the native packages in QH_PACKAGES. Needs root.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/ports/portable.sh
. "$(dirname "$0")/portable.sh"
# shellcheck source=tests/package/system.sh
. "$top_srcdir/tests/package/system.sh"
# shellcheck source=tests/lib/guide.sh
. "$top_srcdir/tests/lib/guide.sh"
unset LD_PRELOAD
native=${QH_PACKAGES:-$top_srcdir/build/package}
guest=$work/system/root
# Debian's rpm knows no installed package, so it cannot check what ours requires.
declare -A installer=(
    [deb]='apt-get -qy install --allow-downgrades --no-install-recommends ./*.deb'
    [rpm]='rpm -U --oldpackage --nodeps ./*.rpm'
    [tarball]='umask 077 && tar -xf ./*.tar.gz --no-same-permissions && sh ./*/install'
)
declare -A remover=([deb]='dpkg -r quadhsm-server' [rpm]='rpm -e quadhsm-server' [tarball]='sh /usr/local/lib/quadhsm/uninstall')
declare -A prefix=([deb]=/usr [rpm]=/usr [tarball]=/usr/local)

# ---- the system

system_leave() {
    ! mountpoint -q "$guest" || umount --lazy "$guest"
}

system_make() {
    local layer packages

    packages="rpm $(packages_needed "$native")"
    system_base_find &&
        layer=$(cache_system "$top_srcdir" "$suite-layer" "$packages $(cache_system_identity "$system_base")" layer_make "$packages") &&
        system_mount "$work/system" "$layer" && mkdir "$guest/native" &&
        cp "$native"/{quadhsm{,-node,-gateway},libquadhsm0}_*.deb "$guest/native" && cp -p "$so_password" "$guest/root/secret" &&
        mv "$work"/{1,2} "$guest" && rm -rf "$guest"/var/lib/apt/lists/*
}

inside() { # SCRIPT
    nsenter --target "$(system_leader systemd)" --mount --pid --net --ipc --uts --root --wdns=/root \
        env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/root DEBIAN_FRONTEND=noninteractive \
        QUADHSM_CONFIG=/root/ops/client.yaml QUADHSM_PARTITION=web QUADHSM_{PIN,PASSWORD}_FILE=/root/secret bash -ec "$1"
}

command_inside() { inside "quadhsm ${*@Q}"; } # ARGUMENT...

package_install() { # KIND VERSION
    inside "cd /$2; ${installer[$1]}"
}

# ---- the services

make_cluster() {
    inside 'cp /usr/share/doc/quadhsm-node/examples/single.yaml /etc/quadhsm/node.yaml; systemctl start quadhsmd
        quadhsm node init --cluster test --admin ops --out ops --password-file secret; echo "timeout_ms: 60000" >>ops/client.yaml' &&
        soon inside 'quadhsm partition create web' &&
        inside 'quadhsm role init --role po --password-file secret --new-pin-file secret
            quadhsm role init --role co --pin-file secret --new-pin-file secret
            quadhsm key generate --type ec:P-256 --label site; quadhsm backup secret --out recovery
            quadhsm client enroll keys1 --monitor --out /var/lib/quadhsm-issuer
            quadhsm client enroll gateway --gateway --partition web --out gateway
            install -m 600 -o quadhsm-gateway gateway/* /var/lib/quadhsm-gateway' &&
        printf '%s\n' 'client: /var/lib/quadhsm-gateway/client.yaml' 'transit:' '  listen: 127.0.0.1:8200' \
            '  certificate: /var/lib/quadhsm-gateway/client.crt' '  key: /var/lib/quadhsm-gateway/client.key' |
        install -m 644 /dev/stdin "$guest/etc/quadhsm/gateway.yaml" &&
        inside 'systemctl start quadhsm-gateway; systemctl enable --now quadhsm-backup.timer'
}

restarts_and_signs() {
    inside 'systemctl restart quadhsmd' && soon inside 'rm -f signature; quadhsm key sign site --in secret --out signature'
}

pid_of() { # UNIT
    inside "systemctl show --value -p MainPID $1"
}

has_new_pid() { # UNIT OLD-PID
    prints_no "^(0|$2)\$" pid_of "$1"
}

units_are() { # is-active|is-enabled STATES: of the node, the gateway, the backup and the refresh
    prints "^$2\$" inside "systemctl $1 quadhsmd quadhsm-gateway quadhsm-{backup,issuer-refresh}.timer | xargs"
}

# No issuer names the client, so the cluster's refusal shows that the job has reached it.
refresh_runs() {
    inside 'journalctl --rotate --vacuum-time=1us; ! systemctl start quadhsm-issuer-refresh' &&
        soon prints 'refreshes no such issuer' inside journalctl
}

# The job's refusal of an unknown setting shows which folder it has read.
refresher_is_used() { # NAME
    inside "mkdir -m 700 keys1; echo '$1: 1' | install -m 600 /dev/stdin keys1/client.yaml" &&
        guide_in inside 'systemctl stop' && guide_in inside 'rm -rf' && guide_in inside 'mv keys1' &&
        guide_in inside 'systemctl enable' && inside '! systemctl start quadhsm-issuer-refresh' &&
        soon prints "$1" inside 'journalctl -u quadhsm-issuer-refresh'
}

check_life() { # KIND: version 1 is installed
    local node gateway

    check "$1: the node signs" restarts_and_signs
    check "$1: the services and the owner's timer start at boot" units_are is-enabled 'enabled enabled enabled disabled'
    check "$1: they run" units_are is-active 'active active active inactive'
    node=$(pid_of quadhsmd) gateway=$(pid_of quadhsm-gateway)
    check "$1: the node is in its sandbox" inside "grep -E '^CapBnd:\s+0+$' /proc/$node/status; grep ' / ro,' /proc/$node/mountinfo"
    check "$1: needrestart leaves it alone" inside 'grep quadhsmd /etc/needrestart/conf.d/quadhsm-server.conf'
    check "$1: a backup is made" inside 'systemctl start quadhsm-backup || journalctl -u quadhsm-backup; rm /var/backups/quadhsm/*'
    check "$1: the refresh of issuers runs" refresh_runs
    run chmod 751 "$guest/etc/quadhsm"
    check "$1: an upgrade asks for a restart" prints 'still runs the former build' package_install "$1" 2
    check "$1: it has the new version" grep -x 2 "$guest${prefix[$1]}/lib/quadhsm/version"
    check "$1: it leaves the node running" test "$(pid_of quadhsmd)" = "$node"
    check "$1: it restarts the gateway" has_new_pid quadhsm-gateway "$gateway"
    check "$1: it keeps the owner's modes" prints 751 stat -c %a "$guest/etc/quadhsm"
    check "$1: the new node signs" restarts_and_signs
    check "$1: the former version can return" package_install "$1" 1
    check "$1: the package is removed" inside "${remover[$1]}"
    check "$1: nothing runs" units_are is-active 'inactive inactive inactive inactive'
    check "$1: no file stays" prints_no . find "$guest"/{usr,etc/needrestart,etc/systemd/system/multi-user.target.wants} -name '*quadhsm*'
}

[ "$(id -u)" -eq 0 ] || skip "this needs root"
need debootstrap systemd-nspawn
compgen -G "$native/quadhsm-node_*.deb" >/dev/null || skip "$native has no packages: run scripts/package"
check "the native node states the newest format that it reads" deb_states_format "$native"/quadhsm-node_*.deb
for version in 1 2; do
    QH_PACKAGE_VERSION=$version make_packages server x86_64 '-O2 -Werror'
    run mv "${rpm%/*}" "$work/$version"
done
at_end system_leave
run system_make
system_start systemd "$guest" --private-network
run process_soon systemd inside 'systemctl is-active basic.target'

run rm -r "$guest/var/backups" # as on Red Hat
check "the RPM is installed on a fresh system" package_install rpm 1
check "its services wait for a configuration" units_are is-active 'inactive inactive inactive inactive'
check "it has made the users and their folders" prints '^root:755 quadhsm:700 quadhsm:700 quadhsm-gateway:700$' \
    inside 'stat -c %U:%a /etc/quadhsm{,/node-keys} /var/lib/quadhsm{,-gateway} | xargs'
run make_cluster
check_refused "the tarball refuses a system with a package" 1 'a package has installed' package_install tarball 1
check_life rpm

check "the tarball does not start a node that has data" prints 'does not start it' package_install tarball 1
check_refused "the RPM refuses a system with the tarball" 1 'the tarball .* is installed' package_install rpm 1
check_refused "so does the .deb" 100 'the tarball .* is installed' package_install deb 1
check_refused "the tarball refuses another processor" 1 'is for x86_64' inside 'setarch i686 sh /1/*/install'
check_refused "an incomplete tarball fails" 1 sbin/quadhsmd inside 'cp -a /1/*/ part; rm part/sbin/quadhsmd; : >part/bin/quadhsm; sh part/install'
check "and changes nothing" prints_no . find "$guest/usr/local" -name '*.new' -o -type f -empty
run inside 'cd /usr/local; touch lib/quadhsm/dropped.so; echo lib/quadhsm/dropped.so >>lib/quadhsm/files'
check_life tarball

run package_install deb native
check "the .deb replaces the native packages" package_install deb 1
check "they can be purged" inside 'dpkg --purge quadhsm quadhsm-node quadhsm-gateway libquadhsm0'
check "no file is lost" prints_no . inside 'dpkg --verify quadhsm-server'
check "p11-kit is told where the module is" inside 'sed -n "s/^module: //p" /usr/share/p11-kit/modules/quadhsm.module | xargs stat'
check_life deb
run package_install deb 1
check "the native packages replace the .deb" package_install deb native
check "their services start at boot" prints '^enabled enabled$' inside 'systemctl is-enabled quadhsmd quadhsm-gateway | xargs'

guide_open doc/guides/issuers.md 'Refresh the keys each minute'
check "the guide replaces the refresher" refresher_is_used second_refresher
check "and that one too" refresher_is_used third_refresher
guide_close command_inside
finish
