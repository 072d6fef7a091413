# What the scenarios with containers share. Sourced by bash before anything else, because it starts the scenario again in
# mount, network and process namespaces of its own. They have no route out, and all containers end with them.
# A scenario that needs Debian's mirror sets $online first, and keeps this machine's network.
#
#   image_make       builds $image from the build directory, or from the Debian packages in $QH_PACKAGES, or takes that of $QH_RELEASE
#   machine_cover    hides what an engine would change on this machine
# shellcheck shell=bash disable=SC2034
if [ -z "${QH_OWN_NETWORK:-}" ]; then
    namespaces=(--mount --pid --fork --kill-child --mount-proc)
    [ -n "${online-}" ] || namespaces+=(--net)
    if ! unshare "${namespaces[@]}" true 2>/dev/null; then
        echo "skipped: this user may not make namespaces; run the scenario as root"
        exit 77
    fi
    # The image's libraries come from Debian's mirror. If that fails, only image_make does.
    QH_IMAGE_LIBRARIES=$(
        top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd) && fetch=$top/scripts/packaging/image-libraries.sh
        # shellcheck source=scripts/testing/cache.sh
        . "$top/scripts/testing/cache.sh" && [ -z "${online-}" ] && cache_system "$top" image-libraries "$(cat "$fetch")" "$fetch"
    ) && export QH_IMAGE_LIBRARIES
    QH_OWN_NETWORK=yes exec unshare "${namespaces[@]}" "$0" "$@"
fi
unset LD_PRELOAD
if [ -n "${online-}" ]; then
    name_servers=$(cat /etc/resolv.conf)
else
    name_servers='# no name server'
    ip link set lo up || exit 1
    unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
fi
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/scenario.sh"
image=$work/build/package/quadhsm-image.tar
PATH=$bin:$PATH
cd "$work" || exit 1

# make install links in the build directory, so scenarios take turns. The options of an outer make must not reach it.
image_make() {
    if [ -n "${QH_RELEASE-}" ]; then
        install -D "$QH_RELEASE"/quadhsm-image-*.tar "$image"
        return
    fi
    [ -n "${QH_PACKAGES:-}" ] ||
        flock "$top_builddir" env -u MAKEFLAGS -u MAKELEVEL make -s -C "$top_builddir" install DESTDIR="$work/installed" \
            prefix=/usr libdir="/usr/lib/$(gcc -print-multiarch)" || return
    QH_PACKAGE_OUTPUT=${image%/*} "$top_srcdir/scripts/package" --image "${QH_PACKAGES:-$work/installed}"
}

# Control groups become read-only, and $work/runc does without them. So no scenario proves limits of memory or processors.
machine_cover() {
    local path

    for path in /run /var/lib /var/log /var/tmp /dev/shm; do
        mount -t tmpfs tmpfs "$path" || return
    done
    for path in $(findmnt --noheadings --list --types cgroup,cgroup2 --output TARGET); do
        mount -o remount,bind,ro "$path" || return
    done
    install /dev/stdin "$work/runc" <<END && file_cover /etc/resolv.conf "$name_servers" && export HOME=$work
#!/bin/bash
# Only crun has the option with which podman turns control groups off.
while [ \$# -gt 0 ]; do
    if [ "\$1" = --cgroup-manager ]; then shift; else arguments+=("\$1"); fi
    shift
done
exec $(command -v runc) --rootless=true "\${arguments[@]}"
END
}

# The file may be a link into /run, which is empty by now.
file_cover() { # FILE TEXT
    local copy target

    target=$(realpath -m "$1")
    [[ $target != /run/* ]] || install -D /dev/null "$target"
    copy=$(mktemp -p /run) && chmod 644 "$copy" && printf '%s\n' "$2" >"$copy" && mount --bind "$copy" "$1"
}
