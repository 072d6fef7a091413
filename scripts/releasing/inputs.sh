# The inputs of a release: all packages that its builds use. Sourced by bash after packaging/cross.sh, not run.
#
# They are downloaded once, and the builds have no network. In their folder are:
#   debian-12/ debian-13/   the packages of the two systems that build
#   libraries/              what the portable packages and the zip file link: Debian 12's packages, and Debian 13's sources
#   image/                  the libraries of the image
#   conda/                  the old releases of glibc that the portable packages are built for
#   sources/                the sources of the shared libraries in the portable node and the image, of which many have the LGPL
#   INPUTS                  the SHA-256 of each file; its name has its version
# shellcheck shell=bash disable=SC2154

declare -A suite_of=([12]=bookworm [13]=trixie)
inputs_parts=(debian_12 debian_13 libraries image conda sources)

# APT's cache puts a version's epoch into the name, and Debian's servers do not.
debs_move() { # FROM TO
    local deb name

    mkdir -p "$2" || return
    for deb in "$1"/*.deb; do
        name=${deb##*/}
        [[ $name != *%3a* ]] || name=${name%%_*}_${name#*%3a}
        mv "$deb" "$2/$name" || return
    done
}

system_fetch() { # FOLDER SCRATCH RELEASE PACKAGE...
    local suite=${suite_of[$3]}
    local -a packages

    mapfile -t packages < <(printf '%s\n' "${build_packages[@]}" "${debian_packages[@]}" "${@:4}" | grep -v '^libraft')
    bookworm_download "$2" amd64 libraft2 libraft-dev &&
        suite_apt deb "$2" amd64 "$suite $suite-security" install -y --download-only --no-install-recommends -o Debug::NoLocking=1 \
            '?essential' apt datefudge debian-archive-keyring "$2"/*.deb "${packages[@]}" &&
        debs_move "$2" "$1/debian-$3" && debs_move "$2/cache/archives" "$1/debian-$3"
}

fetch_debian_12() { # FOLDER SCRATCH
    system_fetch "$1" "$2" 12 "${portable_packages[@]}" "${arm64_packages[@]}" "${emulator_packages[@]}" "${windows_packages[@]}"
}

fetch_debian_13() { # FOLDER SCRATCH
    system_fetch "$1" "$2" 13
}

fetch_libraries() { # FOLDER SCRATCH
    local architecture

    for architecture in "${debian_architecture[@]}"; do
        bookworm_download "$2" "$architecture" "${bundled_packages[@]}" "${other_packages[@]}" "${shared_packages[@]}" \
            "${shared_headers[@]}" && debs_move "$2" "$1/libraries" || return
    done
    trixie_download_sources "$2" "${windows_sources[@]}" && mv "$2"/*_* "$1/libraries"
}

fetch_image() { # FOLDER SCRATCH
    scripts/packaging/image-libraries.sh "$2/root" "$2/debs" && debs_move "$2/debs" "$1/image"
}

fetch_conda() { # FOLDER SCRATCH
    local ports=$2 conda=$2/conda environment record

    sysroots_make || return
    for environment in "$conda"/*/; do
        mkdir -p "$1/conda/$(basename "$environment")" || return
        for record in "$environment"conda-meta/*.json; do
            find "$ports/mamba/pkgs" -type f -regex ".*/$(basename "$record" .json)\.\(conda\|tar\.bz2\)" \
                -exec cp -v {} "$1/conda/$(basename "$environment")" \; | grep . || return
        done
    done
}

sources_fetch() { # FOLDER SCRATCH RELEASE DEB...
    local deb suite=${suite_of[$3]}
    local -a sources

    # shellcheck disable=SC2016 # dpkg-deb expands them
    mapfile -t sources < <(for deb in "${@:4}"; do dpkg-deb -W --showformat '${source:Package}=${source:Version}\n' "$deb"; done | sort -u)
    suite_apt deb-src "$2" amd64 "$suite $suite-security" source --only-source --download-only "${sources[@]}" &&
        mkdir -p "$1/sources/debian-$3" && mv "$2"/*_* "$1/sources/debian-$3"
}

fetch_sources() { # FOLDER SCRATCH
    local package
    local -a shared=()

    for package in "${shared_packages[@]}"; do
        shared+=("$1/libraries/$package"_*_amd64.deb)
    done
    sources_fetch "$1" "$2" 12 "${shared[@]}" && sources_fetch "$1" "$2" 13 "$1"/image/*.deb
}

inputs_list() ( # FOLDER
    cd "$1" && find . -mindepth 2 -type f -printf '%P\n' | LC_ALL=C sort | xargs -r -d '\n' sha256sum
)

inputs_fetch() ( # FOLDER SCRATCH
    local part

    unset QH_DEBIAN_FOLDER
    rm -rf "$1" || return
    for part in "${inputs_parts[@]}"; do
        rm -rf "$2" && mkdir -p "$1" "$2" && "fetch_$part" "$1" "$2" || return
    done
    rm -rf "$2" && inputs_list "$1" >"$1/INPUTS"
)

inputs_listed() { # FOLDER
    grep -v '^#' "$1/INPUTS"
}

# The INPUTS of a finished release begins with a comment that names its commit.
inputs_check() { # FOLDER COMMIT
    local named

    [ -s "$1/INPUTS" ] || die "$1 has no file INPUTS: name the folder build/release/VERSION.inputs of an earlier run"
    named=$(sed -n '1s/^# .* commit \([0-9a-f]*\)\.$/\1/p' "$1/INPUTS")
    [ "${named:-$2}" = "$2" ] || die "$1 has the inputs of commit $named: check out that commit, and run this again"
    ! find "$1/" ! -type f ! -type d | grep . >&2 || die "the inputs must be plain files, and these are not: copy the folder with cp -rL"
    diff <(inputs_listed "$1") <(inputs_list "$1") >&2 || die "the files in $1 (>) differ from the list INPUTS there (<): restore them"
}
