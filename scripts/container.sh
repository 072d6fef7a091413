# Decides whether this system can build Quadhsm, and runs scripts in a container where it cannot. Sourced, not run. This is
# POSIX shell, because macOS has only bash 3.2, which cannot read lib.sh.
#
#   QH_ENGINE       docker or podman; by default the first of them that answers
#   QH_BASE_IMAGE   an image of Debian 12 or 13, in place of the Containerfile's BASE
# shellcheck shell=sh

locked_kib=8192 # of memory, for keys: what Debian allows everybody

# ---- the system

# The scripts install with APT, and configure.ac asks for libraries that are as new as Debian 12's. Derived systems have
# version numbers of their own, so their glibc tells their age.
system_can_build() (
    # shellcheck disable=SC1091 # each system has its own
    [ "$(uname -s)" = Linux ] && [ -r /etc/os-release ] && . /etc/os-release && command -v dpkg-query >/dev/null || exit 1
    case "${ID-} ${ID_LIKE-}" in
    debian\ *) dpkg --compare-versions "${VERSION_ID:-12}" ge 12 ;; # testing and unstable have no number
    ubuntu\ *) dpkg --compare-versions "${VERSION_ID-}" ge 24.04 ;;
    *debian* | *ubuntu*) dpkg --compare-versions "$(getconf GNU_LIBC_VERSION | cut -d ' ' -f 2)" ge 2.36 ;;
    *) false ;;
    esac
)

system_explain() (
    # shellcheck disable=SC1091 # each system has its own
    [ ! -r /etc/os-release ] || . /etc/os-release
    echo "Quadhsm cannot be built on ${PRETTY_NAME:-$(uname -s | sed s/Darwin/macOS/)}: it needs Debian 12 or Ubuntu 24.04," \
        "or newer. No package is installed here." >&2
)

system_require() {
    system_can_build && return
    system_explain
    echo "Run this command in a container: put scripts/in-container before it." >&2
    exit 1
}

# Returns only if this system can build.
system_or_container() { # ARGUMENT... of the running script
    system_can_build && return
    system_explain
    exec "${top:-$(dirname "$0")/..}/scripts/in-container" "scripts/${0##*/}" "$@"
}

# ---- the engine

# Set $engine, its description $engine_info, and $engine_user, whose files belong to the caller outside of the container.
engine_find() {
    for engine in ${QH_ENGINE:-docker podman}; do
        command -v "$engine" >/dev/null || continue
        if engine_info=$("$engine" info 2>/dev/null </dev/null); then
            engine_user=$(id -u):$(id -g)
            if printf '%s\n' "$engine_info" | grep -Eqx ' *rootless(: true)?'; then
                engine_user=0:0
            fi
            return 0
        fi
        echo "$engine does not answer: \`$engine info\` says why." >&2
    done
    echo "No container engine works here. Install and start ${QH_ENGINE:-Docker or Podman}, and run this again." >&2
    exit 1
}

# Become a container that sees the current folder, and those exported variables whose names match PATTERN. Its output may have
# secrets, so the engine keeps no log. With SELinux, the folder would otherwise need new labels.
engine_exec() { # PATTERN [OPTION...] IMAGE [ARGUMENT...]
    engine_options=$(awk -v pattern="^($1)\$" 'BEGIN { for (name in ENVIRON) if (name ~ pattern) print "--env", name }')
    shift
    if [ -t 0 ] && [ -t 1 ]; then
        engine_options="$engine_options --tty"
    fi
    # shellcheck disable=SC2086 # the options are words
    exec "$engine" run --rm --init --interactive --log-driver none --security-opt label=disable --user "$engine_user" \
        --volume "$(pwd -P):$PWD" --workdir "$PWD" $engine_options "$@"
}
