# The caches of the tests. Sourced by bash, not run. All checkouts of a user share them, and an empty cache changes only the
# time. Builds for users have none. In $QH_CACHE are:
#
#   ccache/      compiled objects, by the content of the source and its headers, the flags and the compiler
#   verdicts/    files in which a linter found nothing, by their includes, its settings and its version (tests/checks/verdicts.py)
#   mypy/ go/    the caches of these programs
#   systems/     Debian systems, by their recipe
#   libraries/   the libraries that the packages bring, by their source, recipe and compiler (scripts/packaging/sources.sh)
#   released/    the programs of the releases, by their recipe, compiler and libraries (tests/lib/released-build.sh)
#   history/     the records of all jobs, in a journal for each day (history.py)
#   failures/    the log and the files of each job that has failed
#   .quadhsm     marks a folder that holds nothing else; only such a folder is trimmed
#
# tests/checks/caches.sh shows that a changed header, flag or option is never served from a cache. doc/testing.md has the gaps.
# shellcheck shell=bash
# shellcheck source=scripts/mirrors.sh
. "$(dirname "${BASH_SOURCE[0]}")/../mirrors.sh"

cache_objects_max=5G
cache_verdicts_max=50000
cache_program_mib_max=1024 # for each of mypy and Go
cache_systems_max=9
cache_libraries_max=30
cache_releases_max=20
cache_history_days_max=90
cache_failures_max=50
cache_system_days_max=7 # so that the tests meet Debian's updates
cache_compilers=(cc gcc clang {x86_64,aarch64}-linux-gnu-gcc x86_64-w64-mingw32-gcc-win32)

# Give the caches to this process and its children. Paths below TREE do not count, so another checkout finds the same objects.
cache_open() { # TREE
    local wanted=${QH_CACHE:-${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/quadhsm} links=$1/build/compilers
    local named=${QH_CACHE-} ccache compiler

    QH_CACHE=$(realpath -m "$wanted")
    if ! mkdir -p "$QH_CACHE" 2>/dev/null || ! touch "$QH_CACHE/lock" 2>/dev/null; then
        echo "$wanted cannot be written, so the caches are in build/cache: to share them, name a folder in QH_CACHE" >&2
        QH_CACHE=$1/build/cache named=
        mkdir -p "$QH_CACHE" || return
    fi
    # A folder that a person has named may have a go/ or a systems/ of its own.
    [[ -n $named && $(ls -A "$QH_CACHE") != lock ]] || touch "$QH_CACHE/.quadhsm"
    exec {cache_lock}>>"$QH_CACHE/lock"
    if [ ! -e "$QH_CACHE/.quadhsm" ]; then
        echo "$QH_CACHE was not empty, so it is never trimmed: if it holds only these caches, create the file .quadhsm in it" >&2
    elif flock --nonblock --exclusive "$cache_lock"; then # no other run uses the caches
        cache_trim
    fi
    flock --shared "$cache_lock"

    # A person's own settings could let ccache overlook a change.
    unset "${!CCACHE_@}"
    export QH_CACHE CCACHE_DIR=$QH_CACHE/ccache CCACHE_MAXSIZE=$cache_objects_max CCACHE_CONFIGPATH=/dev/null
    export CCACHE_BASEDIR=$1 CCACHE_DEPEND=1
    # Debian's folder of such links lacks the compiler for Windows.
    ccache=$(command -v ccache) && rm -rf "$links" && mkdir -p "$links" || return
    for compiler in "${cache_compilers[@]}"; do
        ! command -v "$compiler" >/dev/null || ln -s "$ccache" "$links/$compiler" || return
    done
    PATH=$links:$PATH
}

# Print the entries of a folder, except the COUNT that were changed last.
cache_oldest() { # FOLDER COUNT
    [ ! -d "$1" ] || find "$1" -mindepth 1 -maxdepth 1 -printf '%T@ %p\n' | sort -rn | tail -n +$(($2 + 1)) | cut -d ' ' -f 2-
}

# ccache keeps its own limit.
cache_trim() {
    local folder systems=$QH_CACHE/systems

    cache_oldest "$QH_CACHE/verdicts" "$cache_verdicts_max" | xargs -r -d '\n' rm -f
    {
        cache_oldest "$QH_CACHE/libraries" "$cache_libraries_max"
        cache_oldest "$QH_CACHE/released" "$cache_releases_max"
        cache_oldest "$QH_CACHE/history" "$cache_history_days_max"
        cache_oldest "$QH_CACHE/failures" "$cache_failures_max"
    } | xargs -r -d '\n' rm -rf --one-file-system
    for folder in "$QH_CACHE"/{go,mypy}; do
        [ ! -d "$folder" ] || [ "$(du -sm "$folder" | cut -f 1)" -le "$cache_program_mib_max" ] || rm -rf "$folder"
    done
    [ -d "$systems" ] || return 0
    {
        find "$systems" -mindepth 1 -maxdepth 1 \( -name '*.new' -o -mmin +$((cache_system_days_max * 24 * 60)) \)
        cache_oldest "$systems" "$cache_systems_max"
    } | while read -r folder; do
        # A system whose removal is interrupted must not look complete.
        [ ! -e "$folder" ] || { mv -T "$folder" "$folder.old.new" && rm -rf --one-file-system "$folder.old.new"; }
    done
}

# Print a folder in the cache KIND. If there is none for this RECIPE, a text, COMMAND gets a new path to make it at.
# Without QH_CACHE, the folders stay in TREE/build/.
cache_folder() { # KIND TREE NAME RECIPE COMMAND...
    local parent=${QH_CACHE:-$2/build}/$1 folder

    folder=$parent/$3-$(sha256sum <<<"$4 ${QH_DEBIAN_MIRROR-}" | cut -c 1-12)
    mkdir -p "$parent" || return
    [ -d "$folder" ] || (
        flock 9 || exit
        [ ! -d "$folder" ] || exit 0
        rm -rf --one-file-system "$folder.new" && mkdir "$folder.new" && "${@:5}" "$folder.new/root" >&2 9<&- &&
            date +%s%N >"$folder.new/made" && mv "$folder.new" "$folder"
    ) 9<"$parent" || return
    printf '%s\n' "$folder/root"
}

cache_system() { # TREE NAME RECIPE COMMAND...
    cache_folder systems "$@"
}

# The recipe of a system that is made from this one, and is of no use with its successor.
cache_system_identity() { # FOLDER
    cat "$1/../made"
}

# dpkg writes without fsync(), because nobody needs these systems after a crash.
cache_debootstrap() { # SUITE PACKAGES FOLDER
    local mirror

    mirror=$(suite_mirror "$1") && debootstrap --foreign --variant=minbase --include="$2" "$1" "$3" "$mirror" &&
        mkdir -p "$3/etc/dpkg/dpkg.cfg.d" && echo force-unsafe-io >"$3/etc/dpkg/dpkg.cfg.d/quadhsm" &&
        chroot "$3" /debootstrap/debootstrap --second-stage && rm -f "$3"/var/cache/apt/archives/*.deb
}
