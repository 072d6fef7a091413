# Fresh systems for the scenarios of this folder, of the same Debian release as this machine, which builds the packages.
# One base system is made with debootstrap and kept in build/system/,
# and each scenario sees it through an overlay, so that nothing changes it. Sourced by bash after scenario.sh, not run.
# QH_DEBIAN_MIRROR names another mirror. Delete build/system to get a new base.
# shellcheck shell=bash disable=SC2034,SC2154
systems=$top_srcdir/build/system
# shellcheck disable=SC1091 # each system has its own
suite=$(. /etc/os-release && echo "${VERSION_CODENAME-}")

# dpkg writes without fsync(), because nobody needs these systems after a crash.
base_make() {
    rm -rf "$systems/base.new"
    debootstrap --foreign --variant=minbase --include=systemd,systemd-sysv,openssh-server,iproute2,ca-certificates \
        "$suite" "$systems/base.new" ${QH_DEBIAN_MIRROR:+"$QH_DEBIAN_MIRROR"} &&
        mkdir -p "$systems/base.new/etc/dpkg/dpkg.cfg.d" &&
        echo force-unsafe-io >"$systems/base.new/etc/dpkg/dpkg.cfg.d/scenario" &&
        chroot "$systems/base.new" /debootstrap/debootstrap --second-stage &&
        mv "$systems/base.new" "$systems/base"
}

# Two scenarios may ask at the same time.
system_base() {
    mkdir -p "$systems" &&
        (
            exec 9>"$systems/lock" && flock 9 || exit 1
            [ -d "$systems/base" ] || base_make >"$systems/log" 2>&1 9>&- || {
                tail -n 5 "$systems/log"
                exit 1
            }
        )
}

# A writable view of the base, and of more LAYERs above it, in FOLDER/root.
system_mount() { # FOLDER [LAYER...]
    local folder=$1 lower=$systems/base layer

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

layer_install() { # LAYER PACKAGE...
    local layer=$1

    shift
    system_mount "$layer.new" && mount -t proc proc "$layer.new/root/proc" || return
    chroot "$layer.new/root" env DEBIAN_FRONTEND=noninteractive \
        sh -c 'apt-get -q update && apt-get -q install -y --no-install-recommends "$@" && apt-get clean' sh "$@"
}

# A layer with these packages of Debian, for hosts without a way to a mirror. Prints its folder.
system_layer() { # PACKAGE...
    local layer

    layer=$systems/layer-$(printf '%s\n' "$@" | sha256sum | cut -c 1-12)
    (
        exec 9>"$systems/lock" && flock 9 || exit 1
        [ -d "$layer" ] && exit
        rm -rf "$layer.new"
        export -f layer_install system_mount
        export systems
        unshare --mount --propagation private bash -c 'layer_install "$@"' bash "$layer" "$@" \
            >"$systems/log" 2>&1 9>&- && mv "$layer.new/upper" "$layer" && rm -rf "$layer.new" || {
            tail -n 5 "$systems/log" >&2
            exit 1
        }
    ) && printf '%s\n' "$layer"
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
