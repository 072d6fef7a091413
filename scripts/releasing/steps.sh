# The steps of scripts/release, in their order. Sourced by bash at the top of the tree, not run. Reads $version, $commit,
# $previous and $inputs. Beside the release's FOLDER are:
#
#   FOLDER.inputs/   the inputs, which stay for --inputs
#   FOLDER.work/     until the release is finished: the systems, the two builds, a log for each step, and a mark for each that is done
# shellcheck shell=bash disable=SC2154
# shellcheck source=scripts/packaging/cross.sh
. scripts/packaging/cross.sh
# shellcheck source=scripts/releasing/inputs.sh
. scripts/releasing/inputs.sh
# shellcheck source=scripts/releasing/systems.sh
. scripts/releasing/systems.sh

# The Debian release that builds each artifact, and the arguments of scripts/releasing/artifact.
artifacts=(
    '12 source'
    '12 debian 12'
    '13 debian 13'
    '12 client x86_64'
    '12 client aarch64'
    '12 server x86_64'
    '12 server aarch64'
    '12 windows'
    '13 image'
    '13 documents'
    '13 sboms'
)
previous_artifacts=('12 packages 12' '13 packages 13' '12 library')

step() { # NAME COMMAND...
    local start=$SECONDS log=$work/log/${1// /-}.log

    [ ! -e "$log.done" ] || return 0
    printf '%s ... ' "$1"
    if ! ("${@:2}") >"$log" 2>&1 </dev/null; then
        say failed
        tail -n 40 "$log" >&2
        die "the step \"$1\" failed: see $log. Run this command again to repeat it."
    fi
    touch "$log.done"
    say "$(((SECONDS - start + 30) / 60)) min"
}

# A build of one commit must not go on with the files of another, nor with other inputs.
work_open() {
    local subject

    subject="$commit $(inputs_listed "$inputs" | sha256sum)"
    [ "$(cat "$work/subject" 2>/dev/null)" = "$subject" ] || rm -rf --one-file-system "$work"
    mkdir -p "$work/log" && say "$subject" >"$work/subject" || exit 1
}

commit_export() { # COMMIT VERSION FOLDER
    rm -rf "$3" && mkdir -p "$3/commit" && tree_git -c tar.umask=022 archive "$1" | tar -x -C "$3/commit" &&
        say "$2" >"$3/commit/.version" && cp -a scripts/releasing/artifact "$3"
}

# The systems have no micromamba, so the portable builds find their environments ready.
artifact_make() { # FOLDER first|second RELEASE ARGUMENT...
    local ports=$1/source/build/ports conda=$1/source/build/ports/conda

    [[ $4 != client && $4 != server ]] || QH_CONDA_FOLDER=$inputs/conda sysroots_make
    system_run "$work/debian-$3" "$inputs" "$1" "$2" ./artifact "${@:4}"
}

build_all() { # NAME first|second COMMIT VERSION ARTIFACT...
    local artifact

    step "$1 build" commit_export "$3" "$4" "$work/$1"
    for artifact in "${@:5}"; do
        # shellcheck disable=SC2086 # the artifact is words
        step "$1 ${artifact#* }" artifact_make "$work/$1" "$2" $artifact
    done
}

builds_compare() {
    local differences

    differences=$(diff -r -q "$work"/{first,second}/files) && return
    packages_install diffoscope-minimal
    diffoscope --exclude-directory-metadata=yes --max-text-report-size 100000 "$work"/{first,second}/files
    say "$differences"
    say "Mend the cause in a new commit. To build this commit twice again, remove $work."
    return 1
}

files_list() {
    local files=$work/first/files

    rm -rf "$files/sources" && cp -r "$inputs/sources" "$files" &&
        { say "# The inputs of quadhsm $version, which is commit $commit." && inputs_listed "$inputs"; } >"$files/INPUTS" &&
        (cd "$files" && find . -type f ! -name SHA256SUMS -printf '%P\n' | LC_ALL=C sort | xargs -d '\n' sha256sum >SHA256SUMS) &&
        chmod -R u=rwX,go=rX "$files"
}

files_test() {
    [[ $(tree_git rev-parse HEAD) == "$commit" && -z $(tree_git status --porcelain) ]] ||
        die "the tree has changed since this command began, so its tests are not those of the release"
    CI=true QH_RELEASE=$work/first/files QH_RELEASE_PREVIOUS=$work/previous/files scripts/test release
}

machine_check() {
    [ "$EUID" -eq 0 ] || die "the systems that build and test a release need root: run this as root"
    [[ $system == debian\ 1[23] && $(uname -m) == x86_64 ]] || die "a release is built and tested on Debian 12 or 13 for x86_64: run this there"
    [[ $top$work$inputs != *[[:space:]]* ]] || die "Autotools and APT cannot work in a path with blanks: move the clone and the inputs"
    command -v micromamba >/dev/null || die "the portable packages need glibc from conda-forge: put micromamba into your PATH"
    tree_git cat-file -e "$previous^{commit}" 2>/dev/null || die "the tests need the earlier releases: run git fetch --unshallow"
    unshare --mount --net --uts --pid --fork true || die "this machine allows no namespaces: run this outside of a container"
    packages_install "${release_packages[@]}"
}

inputs_open() { # FOLDER
    if [[ -z $inputs && ! -e $1.inputs/INPUTS ]]; then
        rm -rf --one-file-system "$work" && mkdir -p "$work/log" || exit 1
        step 'downloading the inputs' inputs_fetch "$1.inputs" "$work/downloads"
    fi
    if [ -z "$inputs" ]; then
        inputs=$1.inputs
        inputs_check "$inputs" "$commit"
    fi
}

release_make() { # FOLDER
    local work=$1.work build release release_lock

    [ -z "$inputs" ] || inputs_check "$inputs" "$commit"
    if [ -e "$1" ]; then
        [[ $(head -n 1 "$1/INPUTS") == *" $commit." && $(inputs_listed "$1") == "$(inputs_listed "${inputs:-$1}")" ]] ||
            die "$1 exists, and is of another commit or other inputs: move it aside"
        checksums_check "$1"
        return
    fi
    machine_check
    umask 022
    mkdir -p "${1%/*}" && exec {release_lock}>"$1.lock" || exit 1
    flock --nonblock "$release_lock" || die "this release is being built already: wait for that command"
    say "Building release $version from commit ${commit:0:8}. The logs are in $work/log."
    inputs_open "$1"
    work_open
    for release in 12 13; do
        step "installing Debian $release" system_make "$inputs/debian-$release" "$work/debian-$release"
    done
    for build in first second; do
        build_all "$build" "$build" "$commit" "$version" "${artifacts[@]}"
    done
    step 'comparing the builds' builds_compare
    step 'writing the checksums' files_list
    build_all previous first "$previous" "$(scripts/version "$previous")" "${previous_artifacts[@]}"
    step 'testing the files' files_test
    tail -n 1 "$work/log/testing-the-files.log"
    checksums_check "$work/first/files"
    mv "$work/first/files" "$1" && rm -rf --one-file-system "$work" "$1.lock" || exit 1
}
