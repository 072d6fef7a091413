# Fresh systems for the scenarios of this folder, of the same Debian release as this machine, which builds the packages, or of
# the one that QH_DEBIAN_SUITE names.
# One base system is made with debootstrap and kept in the cache, and each scenario sees it through an overlay, so that
# nothing changes it. Sourced by bash after scenario.sh, not run.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=scripts/testing/cache.sh
. "$top_srcdir/scripts/testing/cache.sh"
# shellcheck disable=SC1091 # each system has its own
suite=${QH_DEBIAN_SUITE:-$(. /etc/os-release && echo "${VERSION_CODENAME-}")}

# Sets $system_base to the folder of the base.
system_base_find() {
    local packages=systemd,systemd-sysv,openssh-server,iproute2,ca-certificates

    system_base=$(cache_system "$top_srcdir" "$suite" "$packages $(declare -f cache_debootstrap)" \
        cache_debootstrap "$suite" "$packages")
}

# A writable view of the base, and of more LAYERs above it, in FOLDER/root.
system_mount() { # FOLDER [LAYER...]
    local folder=$1 lower=$system_base layer

    shift
    for layer in "$@"; do
        lower=$layer:$lower
    done
    mkdir -p "$folder/upper" "$folder/work" "$folder/root" &&
        mount -t overlay overlay -o "lowerdir=$lower,upperdir=$folder/upper,workdir=$folder/work" "$folder/root"
}

# What the packages in FOLDER depend on, without themselves.
packages_needed() { # FOLDER
    local package

    for package in "$1"/*.deb; do
        dpkg-deb -f "$package" Depends
    done | tr ',' '\n' | awk '$1 !~ /quadhsm/ { print $1 }' | sort -u
}

layer_install() { # PACKAGES FOLDER
    system_mount "$2.new" && mount -t proc proc "$2.new/root/proc" || return
    # shellcheck disable=SC2016 # the inner shell expands it
    chroot "$2.new/root" env DEBIAN_FRONTEND=noninteractive \
        sh -c 'apt-get -q update && apt-get -q install -y --no-install-recommends $0 && apt-get clean' "$1"
}

layer_make() { # PACKAGES FOLDER
    system_base=$system_base unshare --mount --propagation private \
        bash -c "$(declare -f layer_install system_mount)"'; layer_install "$@"' bash "$@" &&
        mv "$2.new/upper" "$2" && rm -rf "$2.new"
}

# Prints the folder of a layer with all that the packages in FOLDER need, for hosts without a way to a mirror.
system_layer() { # FOLDER
    local packages

    packages="rclone rpm sudo $(packages_needed "$1")"
    cache_system "$top_srcdir" "$suite-layer" "$packages $(cache_system_identity "$system_base"; declare -f layer_install)" \
        layer_make "$packages"
}

# Runs a command in a control group of its own. Two systems in one group would end each other's services. Groups are
# left behind. The next call removes those of its own name and those of scenarios that have ended.
in_own_group() { # NAME-PID COMMAND...
    local tree group

    for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
        [ -e "$tree/cgroup.procs" ] || continue
        for group in "$tree"/qh-scenario-*; do
            [ "$group" != "$tree/qh-scenario-$1" ] && [ -d "/proc/${group##*-}" ] ||
                find "$group" -depth -type d -exec rmdir {} + 2>/dev/null
        done
        mkdir -p "$tree/qh-scenario-$1" && echo "$BASHPID" >"$tree/qh-scenario-$1/cgroup.procs"
    done
    exec "${@:2}"
}
export -f in_own_group

# Boots the system in FOLDER. systemd-nspawn leaves its processes behind when it is killed. In a process namespace
# they end with the scenario, however that ends. Without CAP_SYS_RESOURCE the unit's limits would be those of this machine.
system_start() { # NAME FOLDER [OPTION...]
    # shellcheck disable=SC2016 # bash expands it
    process_start "$1" bash -c 'in_own_group "$@"' bash "$1-$$" \
        unshare --pid --fork --kill-child --mount-proc systemd-nspawn --quiet --directory="$2" --boot \
        --register=no --keep-unit --link-journal=no --resolv-conf=off --system-call-filter=@memlock \
        --capability=CAP_SYS_RESOURCE "${@:3}"
}

# Prints its first process. systemd-nspawn starts another one before, which ends again.
system_leader() { # NAME
    local nspawn

    nspawn=$(pgrep -P "${process_pid[$1]}") && pgrep -P "$nspawn"
}
