# Environments with packages of conda-forge, for cross builds and their tests. Sourced by bash, not run.
#
#   conda_environment sysroot linux-64 sysroot_linux-64=2.28
#   ls "$conda/sysroot"
#
# Downloads and environments stay in build/ports/, so only the first call needs the network. With QH_CONDA_FOLDER, an
# environment is made of the files in the folder of its name there, and nothing is downloaded.
# shellcheck shell=bash
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

ports=$top/build/ports
conda=$ports/conda

# Make the folder $conda/NAME unless it has these packages. Without micromamba, exit with 77, which a test counts as
# skipped. Exit with 1 on any other failure.
conda_environment() { # NAME PLATFORM PACKAGE...
    local folder=$conda/$1
    local -a wanted=("${@:3}")

    [ -z "${QH_CONDA_FOLDER-}" ] || wanted=(--offline "$QH_CONDA_FOLDER/$1"/*)
    mkdir -p "$conda" || exit 1
    (
        flock 9
        [ "$(cat "$folder/.packages" 2>/dev/null)" != "${*:2}" ] || exit 0
        if ! command -v micromamba >/dev/null; then
            say "micromamba is not installed, and ${*:3} must come from conda-forge: put micromamba into your PATH" >&2
            exit 77
        fi
        rm -rf "$folder"
        # With CONDA_PKGS_DIRS, micromamba uses no cache in the home folder.
        if ! CONDA_PKGS_DIRS=$ports/mamba/pkgs micromamba create --yes --quiet --root-prefix "$ports/mamba" \
            --prefix "$folder" --platform "$2" --override-channels --channel conda-forge "${wanted[@]}" \
            >"$folder.log" 2>&1 </dev/null; then
            tail -n 20 "$folder.log" >&2
            die "micromamba could not install ${*:3}: see $folder.log, and run this again"
        fi
        say "${*:2}" >"$folder/.packages"
    ) 9>"$conda/.lock" || exit
}
