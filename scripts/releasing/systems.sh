# The clean Debian systems in which a release is built. Sourced by bash, not run.
#
#   system_make INPUTS/debian-12 SYSTEM
#   system_run SYSTEM INPUTS FOLDER first COMMAND...
# shellcheck shell=bash

# The two builds differ in all of these. In at least one of the time zones, the date is not that of UTC. libfaketime would not do for
# the clock, because utimes() without a time, which dpkg-source calls, then fails now and then.
declare -A build_path=([first]=/mnt/build [second]=/mnt/the/other/build)
declare -A build_umask=([first]=022 [second]=077)
declare -A build_clock=([first]='env TZ=UTC+12' [second]='env TZ=UTC-14 datefudge 400days')
declare -A build_jobs=([first]=$(nproc) [second]=$(($(nproc) + 1)))

# The system has exactly these packages. INPUTS vouches for them, so their index needs no signature.
system_make() { # PACKAGES SYSTEM
    local repository=$2.repository

    rm -rf --one-file-system "$2" "$repository" && cp -rs "$1" "$repository" &&
        env -C "$repository" dpkg-scanpackages . >"$repository/Packages" &&
        unshare --net mmdebstrap --variant=apt --dpkgopt=force-unsafe-io \
            --include="$(sed -n 's/^Package: //p' "$repository/Packages" | paste -s -d ,)" '' "$2" "deb [trusted=yes] copy://$repository ./" &&
        rm -rf "$repository"
}

# Run a command in FOLDER, which is all that it can write to. It has no network, and finds the inputs in /mnt/inputs.
system_run() { # SYSTEM INPUTS FOLDER first|second COMMAND...
    mkdir -p "$3/tmp" || return
    # shellcheck disable=SC2016,SC2086 # the inner shell expands it, and the clock is words
    unshare --mount --propagation private --net --uts --pid --fork --kill-child sh -ec '
        mount --bind -o ro "$0" "$0"
        mount -t proc proc "$0/proc"
        mount --rbind /dev "$0/dev"
        mount -t tmpfs tmpfs "$0/dev/shm"
        mount -t tmpfs tmpfs "$0/mnt"
        mkdir -p "$0/mnt/inputs" "$0$3"
        mount --bind -o ro "$1" "$0/mnt/inputs"
        mount --bind "$2" "$0$3"
        mount --bind "$2/tmp" "$0/tmp"
        umask "$4"
        hostname "$5"
        shift 5
        exec chroot "$0" "$@"' "$1" "$2" "$3" "${build_path[$4]}" "${build_umask[$4]}" "$4" \
        env -i -C "${build_path[$4]}" PATH=/usr/sbin:/usr/bin HOME=/tmp LC_ALL=C QH_JOBS="${build_jobs[$4]}" ${build_clock[$4]} "${@:5}"
}
