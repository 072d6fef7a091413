#!/bin/bash
# The Debian packages in a fresh Debian system without a compiler. First without systemd: install, make a
# node, sign through the PKCS#11 module, purge, install again. Then under systemd, with a network address that
# arrives 15 seconds late: the same node, a new node, an upgrade, a second node, a purge. The operator's commands are
# taken from doc/guides/install.md. Ends with "N passed, N failed".
#
# Needs root for debootstrap and for namespaces. Where systemd-nspawn cannot boot the system, the scenario says so
# and leaves out the part under systemd. QH_PACKAGES names a folder with the packages, if they are not to be built from
# this tree.
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
# shellcheck source=tests/package/system.sh
. "$(dirname "$0")/system.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
[ "$(id -u)" -eq 0 ] || skip "this needs root"
need debootstrap dpkg-buildpackage ip nsenter python3 systemd-nspawn unshare

root=$work/system/root
# Outside 127.0.0.0/8, so that it can be missing. It exists only in the namespaces of this scenario.
address=10.77.0.1
packages=${QH_PACKAGES:-$top_srcdir/build/package}
libraries=/usr/lib/$(dpkg-architecture -q DEB_HOST_MULTIARCH)
module=$libraries/pkcs11/libquadhsm-pkcs11.so
guide_open doc/guides/install.md

# ---- the system

system_leave() {
    ! mountpoint -q "$root" || umount --lazy "$root"
}

# A process of the system. The functions below run commands beside it.
leader=

leader_find() { # NAME
    leader=$(pgrep -P "${process_pid[$1]}") && [ -n "$leader" ]
}

# The system without systemd, in namespaces that end with this scenario.
system_enter() {
    process_start chroot unshare --mount --pid --net --fork --kill-child \
        chroot "$root" sh -c 'mount -t proc proc /proc && exec sleep infinity'
    soon leader_find chroot && soon inside test -e /proc/self && network_add lo
}

booted_find() {
    leader=$(system_leader systemd)
}

system_boot() {
    system_start systemd "$root" --private-network
    process_soon systemd booted_find && process_soon systemd inside systemctl is-active basic.target
}

enter() { # NAMESPACES COMMAND...
    # shellcheck disable=SC2086 # options are words
    nsenter --target "$leader" $1 --root --wdns=/ \
        env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 "${@:2}"
}

inside() { # COMMAND...
    enter "--mount --pid --net --ipc --uts" "$@"
}

# The packages in a folder of the system, as the system names them.
files_in() { # FOLDER
    (cd "$root/$1" && printf "/$1/%s\n" *.deb)
}

# With the network of this machine, for apt-get.
inside_online() { # COMMAND...
    enter "--mount --pid" "$@"
}

network_add() { # lo|ADDRESS
    if [ "$1" = lo ]; then
        nsenter --target "$leader" --net ip link set lo up
    else
        nsenter --target "$leader" --net ip address add "$1/32" dev lo
    fi
}

# ---- what an operator does

# Root's home is the clone of the guide.
root_shell() { # SCRIPT
    inside bash -c "cd || exit; $1"
}

online_shell() { # SCRIPT
    inside_online bash -c "cd || exit; $1"
}

# The command must report that something is lacking.
lacking_shell() { # SCRIPT
    root_shell "$1"
    [ $? -eq 1 ]
}

typed() { # WORDS [OPTION...]: runs the guide's command that contains the words
    guide_in root_shell "$@"
}

# shellcheck disable=SC2046 # the names are words
install_packages() {
    local quiet=(-q -y --no-install-recommends)

    inside_online apt-get -q -o Acquire::Languages=none update &&
        guide_in online_shell 'apt install ./build/package/quadhsm{' "${quiet[@]}" &&
        guide_in online_shell 'apt install ./build/package/libquadhsm' "${quiet[@]}" &&
        guide_in online_shell 'apt install ./build/package/quadhsm-gateway' "${quiet[@]}" &&
        typed 'install -d /etc/quadhsm' &&
        inside_online apt-get install "${quiet[@]}" $(files_in packages | grep -E '(-chaos|-dev|-doc)_') opensc gnutls-bin
}

# shellcheck disable=SC2046
install_offline() { # FOLDER
    inside apt-get -q install -y --no-install-recommends $(files_in "$1")
}

purge_packages() {
    inside apt-get -q purge -y quadhsm-gateway quadhsm-node quadhsm-chaos quadhsm-doc quadhsm libquadhsm0 libquadhsm-dev
}

configure_node() {
    printf '#!/bin/sh\nsed -i s/127.0.0.1/%s/ "$1"\n' "$address" | install /dev/stdin "$root/usr/sbin/editor" &&
        typed 'cp /usr/share' && typed editor
}

# Makes a cluster of the running node, a partition and the application's client.
make_cluster() {
    inside rm -rf /root/ops /root/www1
    typed 'node init' --password-file password && typed export && soon typed login --password-file password &&
        soon typed 'partition create' && typed --fixed-keys && typed '--role po' --new-pin-file pin &&
        typed '--role co' --pin-file pin --new-pin-file pin && typed 'client enroll'
}

pkcs11_tool() { # ARGUMENT...
    inside env QUADHSM_CONFIG=/root/www1/client.yaml \
        pkcs11-tool --module "$module" --token-label web --login --pin 12345678 "$@"
}

make_key() {
    pkcs11_tool --keypairgen --key-type EC:prime256v1 --label site --id 01
}

sign() {
    inside rm -f /root/signature
    pkcs11_tool --sign --mechanism ECDSA-SHA256 --id 01 --input-file /root/password --output-file /root/signature &&
        pkcs11_tool --verify --mechanism ECDSA-SHA256 --id 01 --input-file /root/password \
            --signature-file /root/signature
}

p11_kit_lists_token() {
    prints 'token=web' inside env QUADHSM_CONFIG=/root/www1/client.yaml p11tool --list-tokens
}

application_has_token() {
    inside useradd www && inside cp -r /root/www1 /srv/www1 && typed chown && prints 'token: web' typed 'p11-kit list-modules'
}

has_keys() {
    [ -s "$root/etc/quadhsm/node-keys/unlock.key" ] && [ -s "$root/etc/quadhsm/node.yaml" ] &&
        [ -s "$root/var/lib/quadhsm/identity" ]
}

# ---- what the packages say

only_daemon_uses_libraft() {
    (cd "$root" && readelf -d usr/sbin/quadhsmd usr/bin/quadhsm ".$libraries/libquadhsm.so.0" ".$module") >"$work/dynamic" &&
        [ "$(awk '/^File:/ { file = $2 } /NEEDED.*libraft/ { print file }' "$work/dynamic")" = usr/sbin/quadhsmd ]
}

owned_by_node() { # DIRECTORY MODE
    prints "^quadhsm:quadhsm $2\$" inside stat -c '%U:%G %a' "$1"
}

# The same packages with a higher version, as a later build would make them.
make_upgrade() {
    local package folder=$work/unpacked

    for package in "$root"/packages/*.deb; do
        rm -rf "$folder"
        dpkg-deb -R "$package" "$folder" &&
            sed -i "s/$version/$version.1/" "$folder/DEBIAN/control" &&
            dpkg-deb -Zgzip -b "$folder" "$root/upgrade/" || return
    done
}

# ---- without systemd

start_by_hand() { # NAME
    inside install -d -o quadhsm -g quadhsm /run/quadhsm
    process_start "$1" nsenter --target "$leader" --mount --pid --net --root --wdns=/ \
        setpriv --reuid=quadhsm --regid=quadhsm --clear-groups /usr/sbin/quadhsmd --config /etc/quadhsm/node.yaml
    process_soon "$1" inside quadhsm node status
}

# nsenter does not pass signals on to the daemon.
stop_by_hand() { # NAME
    pkill -TERM -P "${process_pid[$1]}"
    process_wait "$1"
}

check_without_systemd() {
    run install_packages
    check "apt installs the packages with their dependencies" true
    check "systemd finds no fault in the unit" inside systemd-analyze verify --man=no /lib/systemd/system/quadhsmd.service
    check "nor in that of the gateway" inside systemd-analyze verify --man=no /lib/systemd/system/quadhsm-gateway.service
    check "the gateway has a user and a folder of its own" \
        prints '^quadhsm-gateway 700$' inside stat -c '%U %a' /var/lib/quadhsm-gateway
    check "the node's data is private" owned_by_node /var/lib/quadhsm 700
    check "the node can write its unlock key" owned_by_node /etc/quadhsm/node-keys 700
    check "but not its configuration" prints '^root:root 755$' inside stat -c '%U:%G %a' /etc/quadhsm
    check "only the daemon uses libraft" only_daemon_uses_libraft
    check "quadhsm-chaos has a package of its own" prints '^quadhsm-chaos: ' inside dpkg-query -S /usr/bin/quadhsm-chaos
    check "quadhsm only suggests it" test "$(dpkg-deb -f "$root"/packages/quadhsm_*.deb | grep -i ':.*chaos')" = \
        'Suggests: quadhsm-chaos, quadhsm-doc, rclone'
    check "the node's SBOM lists libraft" prints 'pkg:deb/debian/raft@0\.15\.0' \
        python3 -m json.tool "$root/usr/share/quadhsm/sbom/quadhsm-node.cdx.json"
    check "the links to the library's man pages survive their compression" \
        prints 'Fo quadhsm_verify' inside zcat /usr/share/man/man3/quadhsm_verify.3.gz
    check "zsh has the completion in its path" inside test -s /usr/share/zsh/vendor-completions/_quadhsm
    check "the installed manual is complete" python3 "$top_srcdir/scripts/site/links.py" "$root/usr/share/doc/quadhsm/html"
    check "its search has an index with the commands" \
        inside grep -q quadhsm-key-sign /usr/share/doc/quadhsm/html/search/search_index.json
    run configure_node
    network_add "$address"
    check "the daemon runs" start_by_hand first
    check "a cluster, a partition and a client are made" make_cluster
    check "the PKCS#11 module makes a key" make_key
    check "the key signs" sign
    check "p11-kit knows the module" p11_kit_lists_token
    check "also for the application's user" application_has_token
    check "the doctor says what the new cluster lacks" prints 'quadhsm backup secret' guide_in lacking_shell doctor
    check "the node stops" stop_by_hand first
    printf 'another build\n' >"$root$libraries/libraft.so.2"
    check "with another libraft in the system the daemon runs" start_by_hand second
    check "the key signs again" sign
    check "the node stops again" stop_by_hand second
    check "the packages are purged" purge_packages
    check "the keys are still there" has_keys
    check "the packages are installed again" install_offline packages
}

# ---- under systemd

node_answers() {
    prints '"state": *"ready"' inside quadhsm node status --json
}

main_pid() {
    inside systemctl show --property=MainPID --value quadhsmd
}

upgrade() {
    local before

    before=$(main_pid)
    prints 'still runs the former build' install_offline upgrade &&
        [ "$(main_pid)" = "$before" ]
}

# Installing the same packages again runs the scripts of an upgrade.
# shellcheck disable=SC2046
upgrade_stopped() {
    inside systemctl stop quadhsmd && prints 'does not start it' inside dpkg --install $(files_in upgrade | grep node) &&
        prints '^inactive$' inside systemctl show --property=ActiveState --value quadhsmd
}

# needrestart evaluates its configuration as Perl. It leaves a service alone if a matching entry is 0.
needrestart_spares() { # UNIT
    # shellcheck disable=SC2016 # Perl expands it
    inside perl -e 'our %nrconf; do $_ for </etc/needrestart/conf.d/*.conf>;
        exit !grep { $ARGV[0] =~ /$_/ && $nrconf{override_rc}{$_} eq "0" } keys %{$nrconf{override_rc}}' "$1"
}

new_node() {
    inside systemctl stop quadhsmd &&
        inside sh -c 'rm -rf /var/lib/quadhsm/* /etc/quadhsm/node-keys/*' &&
        typed 'systemctl start' && soon inside quadhsm node status
}

# The second machine is the same one, with other ports and folders.
second_node_joins() {
    sed 's/^node: .*/node: beta/; s/:760/:761/; s,^data: .*,data: /root/beta,; /^control:/d; s,^  file: .*,  file: /root/beta.key,' \
        "$root/etc/quadhsm/node.yaml" >"$root/root/beta.yaml" &&
        inside systemd-run --unit=beta --property=LimitMEMLOCK=infinity /usr/sbin/quadhsmd --config /root/beta.yaml &&
        soon inside quadhsm node status --config /root/beta.yaml &&
        typed 'cluster token' && typed 'node join' --config /root/beta.yaml &&
        soon prints '2 of 2 voters' typed 'quadhsm status'
}

check_under_systemd() {
    sleep 15
    check "the daemon waits for its address" prints 'activating' inside systemctl show -p ActiveState quadhsmd
    network_add "$address"
    check "the node comes up by itself when the address arrives" soon node_answers
    check "its key signs" sign
    check "another node starts" new_node
    check "it becomes a cluster" make_cluster
    check "it makes a key" make_key
    check "this key signs" sign
    check "the unit lets the node read the boot id" soon inside test -s /var/lib/quadhsm/heard
    run inside systemctl kill --kill-whom=main --signal=HUP quadhsmd
    check "the service outlives SIGHUP" soon node_answers
    check_refused "the backup timer waits for the owner" 3 '^inactive$' inside systemctl is-active quadhsm-backup.timer
    run root_shell "$(guide_block "$top_srcdir/doc/guides/backup.md" 'Back up' | grep '^systemctl')"
    check "an upgrade does not stop the daemon" upgrade
    check "nor the backup timer" inside systemctl is-active quadhsm-backup.timer
    check "needrestart is told not to restart the node" needrestart_spares quadhsmd.service
    check "after a restart the node is ready" inside systemctl restart quadhsmd
    check "an upgrade does not start a node that was stopped" upgrade_stopped
    check "the operator can start it" inside systemctl start quadhsmd
    check "the key signs after the upgrade" soon sign
    check "a second node joins" second_node_joins
    run inside systemctl stop beta
    check "the commands for an installation without packages work" typed systemd-sysusers
    check "and enable the service" typed 'systemctl daemon-reload'
    guide_close inside quadhsm
    check "the packages are purged under systemd" purge_packages
    check "no daemon runs any more" not pgrep --ns "$leader" --nslist pid -x quadhsmd
    check "the keys are still there after the upgrade and the purge" has_keys
}

# ---- the scenario

[ -n "${QH_PACKAGES:-}" ] ||
    check "the packages are built, and lintian finds no error" "$top_srcdir/scripts/package" --check
run system_base_find
at_end system_leave
run system_mount "$work/system"
mkdir "$root/packages" "$root/upgrade" "$root/root/build"
ln -s /packages "$root/root/build/package"
run cp "$packages"/*.deb "$root/packages"
version=$(dpkg-deb -f "$root"/packages/quadhsm-node_*.deb Version)
printf 'the officer of these tests\n' >"$root/root/password"
printf 12345678 >"$root/root/pin"
run system_enter
check_without_systemd
process_stop chroot KILL
run make_upgrade
if system_boot >"$work/boot.out" 2>&1; then
    check_under_systemd
else
    printf 'skipped: the part under systemd, because systemd-nspawn cannot boot the system here:\n'
    tail -n 20 "$work/systemd.log" "$work/boot.out"
fi
finish
