#!/bin/bash
# `quadhsm deploy` with one host for each format of packages: a quad with gateways is installed, upgraded and taken back while a
# program signs. All hosts are Debian underneath, and are changed in what the command's scripts can notice. The upgrades use the
# tarball's command, and no package manager. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/operator.sh
. "$(dirname "$0")/../deploy/operator.sh"
address=([plain]=10.77.0.1 [redhat]=10.77.0.2 [ubuntu]=10.77.0.3 [debian]=10.77.0.4 [store]=10.77.0.20)
portable=(plain redhat ubuntu)

# ---- packages

server_find() {
    local native

    packages_find && native=$(dpkg-deb -f "$packages"/quadhsm-node_*.deb Version) || return
    [ -e "$packages/server/quadhsm-server_${native}_amd64.deb" ] ||
        QH_PACKAGE_CFLAGS='-O2 -Werror' "$top_srcdir/scripts/package" --server x86_64
}

rpm_make() { # SPEC FOLDER [OPTION...]
    env -C "$top_srcdir" rpmbuild --quiet -bb "$1" --define "_topdir $work/rpm" --define "_dbpath $work/rpm/db" \
        --define "_rpmdir $work/$2" --define '_rpmfilename %{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm' "${@:3}"
}

# Like packages_copy, for the three formats of quadhsm-server.
server_copy() { # FOLDER VERSION
    local top=quadhsm-server-$2-linux-x86_64

    mkdir -p copy/{rpm,"$top"} && touch copy/rpm.provides &&
        dpkg-deb -R packages/quadhsm-server_*.deb copy/deb &&
        rpm2archive - <packages/quadhsm-server-"$version"-1.x86_64.rpm | tar -xzC copy/rpm &&
        tar -xzf packages/*.tar.gz -C "copy/$top" --strip-components=1 &&
        grep -rlaF "$version" copy | xargs sed -i "s/$version/$2/g" &&
        dpkg-deb -Znone -b copy/deb "$1/" && tar -czf "$1/$top.tar.gz" -C copy "$top" &&
        rpm_make packaging/rpm/quadhsm-server.spec "$1" --define "qh_version $2" --define 'qh_glibc 2.34' \
            --define "qh_stage $work/copy/rpm"
}

# ---- the systems

# Red Hat's /bin/sh is bash, and its sudo leaves /usr/local out. A hardened host also has this umask and this mount.
leave_debian() { # NAME ID
    remote "$1" "echo 'ID=\"$2\"' >/etc/os-release && ln -sf bash /bin/sh && rm /etc/debian_version /usr/bin/{apt*,dpkg*,cmp} &&
        echo 'Defaults secure_path=/sbin:/bin:/usr/sbin:/usr/bin, umask=077' >/etc/sudoers.d/path &&
        mount -t tmpfs -o noexec none /var/tmp"
}

# One empty package tells rpm what the system has.
become_redhat() {
    printf '%s\n' 'Name: rpm' 'Version: 4' 'Release: 1' 'Summary: none' 'License: none' \
        'Provides: libc.so.6(GLIBC_2.34)(64bit), systemd = 252, coreutils, grep, /bin/sh' %description %files >system.spec &&
        rpm_make "$work/system.spec" redhat/root/root && leave_debian redhat rhel && remote redhat 'rpm -i rpm-*.rpm && rm /usr/bin/tar'
}

answer_with() { # NAME PROGRAM TEXT
    printf '%s\n' '#!/bin/sh' "echo $3" | remote "$1" "install /dev/stdin /usr/sbin/$2"
}

operator_prepare() {
    mkdir own path && tar -xzf packages/*.tar.gz -C own --strip-components=1 && ln -s "$(command -v ssh)" path
}

deploy() { # ACTION [ARGUMENT...]
    PATH=$work/path own/bin/quadhsm deploy "$1" "$file" "${@:2}" "${login[@]}"
}

on_each() { # COMMAND NAME...
    local name

    for name in "${@:2}"; do
        remote "$name" "$1" || return
    done
}

# ---- the services

gateways_are_restarted() {
    on_each "readlink /proc/\$(systemctl show -P MainPID quadhsm-gateway)/exe | grep -v deleted" "${portable[@]}"
}

ready_answers() { # STATUS
    prints "^$1" curl -s --noproxy '*' -o /dev/null -w '%{http_code}' "http://${address[redhat]}:8202/ready"
}

# ---- the scenario

[ "$EUID" -eq 0 ] || skip "this needs root"
[ "$(uname -m)" = x86_64 ] || skip "the portable packages are built on x86_64"
need curl dpkg-deb openssl rpm2archive rpmbuild
run server_find
hosts_make
run ln -s known_hosts.later known_hosts
run cp "$QH_PACKAGES"/server/*{amd64.deb,x86_64.rpm,x86_64.tar.gz} packages
run operator_prepare
run store_prepare
run leave_debian plain other
run become_redhat
run remote ubuntu 'echo ID=ubuntu >/etc/os-release'
for name in "${portable[@]}"; do
    address[$name-gate]=${address[$name]}
done
describe plain:east redhat:east ubuntu:west debian:west "${portable[@]/%/-gate:gateway}"
# This drain is longer than the unit's TimeoutStopSec=.
run sed -i -e 's/^ssh: {/&user: helper, sudo: true, /' \
    -e "s/name: redhat-gate,/& drain_ms: 20000, metrics: {listen: \"${address[redhat]}:8202\"},/" "$file"
echo 'backups: {to: "store:backups", rclone_config: rclone.conf}' >>"$file"

run answer_with redhat uname aarch64
run answer_with ubuntu getconf 'glibc 2.31'
check "a processor without a file is refused" prints 'redhat: needs quadhsm-server-.*aarch64.rpm' not cluster_deploy
check "and so is an old glibc" grep 'ubuntu: has glibc 2.31' printed
check "no host has changed" on_each 'test ! -e /etc/quadhsm' "${nodes[@]}"
run on_each 'rm -f /usr/sbin/{uname,getconf}' redhat ubuntu

check "the plan names each host's file" prints 'plain .*install quadhsm-server-.*tar.gz' deploy plan
cat printed
run cluster_deploy
check "one host has the tarball" remote plain 'test -x /usr/local/sbin/quadhsmd'
check "one the RPM" remote redhat 'rpm -V quadhsm-server'
check "one the portable .deb" remote ubuntu 'dpkg -s quadhsm-server'
check "and one Debian's packages" remote debian 'dpkg -s quadhsm-node'
check "they are one cluster" soon is_whole
check "no gateway has replaced the files of its node" all_run "$version"
check "its backups are copied" remote store 'ls /home/helper/backups/*'
run shop_prepare
run signer_start

run soon ready_answers 200
run remote redhat 'systemctl stop --no-block quadhsm-gateway'
check "a gateway that systemd stops is not ready" soon ready_answers 503
check "and serves on" shop_decrypts redhat-gate
run remote redhat 'systemctl stop quadhsm-gateway'
check "systemd waits for the whole drain" prints '^success' remote redhat 'systemctl show -P Result quadhsm-gateway'
run remote redhat 'systemctl start quadhsm-gateway'

run with_officers officer client enroll keys1 --monitor --out keys1
for name in "${nodes[@]}"; do
    run cp -r keys1 "$name/root/var/lib/quadhsm-issuer"
    check "the timer for issuers loads on $name" remote "$name" 'systemctl enable --now quadhsm-issuer-refresh.timer'
done
for name in "${nodes[@]}"; do
    check "and its job asks the cluster on $name" \
        wait_for 180 grep -rqa 'refreshes no such issuer' "$name/root/var/log/journal"
done

newer=${version/git20/git21}
run packages_copy newer "$newer"
check_refused "an upgrade does not begin without all files" 1 'redhat: keeps its kind.*x86_64.rpm' deploy upgrade --packages newer
check "so all nodes run the first build" all_run "$version"
run server_copy newer "$newer"
check "with them, it upgrades all hosts" deploy upgrade --packages newer
cat check.out
check "all nodes run the newer build" soon all_run "$newer"
check "so do the gateways" gateways_are_restarted
check "the timers still run" on_each 'systemctl is-active quadhsm-backup.timer && systemctl is-active quadhsm-issuer-refresh.timer' \
    "${nodes[@]}"
check "a second run changes nothing" prints '^nothing was changed' deploy upgrade --packages newer
check_refused "older packages need --back" 1 'is newer than' deploy upgrade
check "which takes all hosts back" deploy upgrade --back packages
check "all nodes run the first build again" soon all_run "$version"
check "so do the gateways" gateways_are_restarted

run cp packages/quadhsm-server_*.deb debian/root/srv
run remote debian 'apt-get -qy --no-install-recommends install /srv/*.deb'
check "a node moves from Debian's packages to the portable one" deploy apply
check "and the cluster is whole" soon is_whole
check "no signature has failed" signer_is_content
check "all gateways serve" programs_work
finish
