# Downloads from Debian's suites, also from one that has left the mirrors. Sourced by bash, not run. Nothing here needs root, or
# changes the system's APT sources.
#
#   QH_DEBIAN_FOLDER   a folder with packages of Debian 12 and source packages of Debian 13, which is tried before any server
#   QH_DEBIAN_MIRROR   a mirror that is tried before the others
# shellcheck shell=bash

debian_servers=(http://deb.debian.org http://archive.debian.org)
debian_keyrings=/usr/share/keyrings
bookworm_end=2028-06-30 # of its long-term support

raft_version=0.15.0-1 # raft-glue/version.h says why
declare -gA raft_sha256=(
    [libraft2_amd64]=ec9e18c6fba3b79d9c0a223433b769e8235dfcdfd42543eb35f4da00ee440c5f
    [libraft-dev_amd64]=d0883ccee61281e1f406dcef1a6a296d6bd80f81abd725d24c704d7950ed4fcc
    [libraft2_arm64]=e3bd65dafdeac1ee54239f060def3063651b2024ef9349235d542b5b0184c763
    [libraft-dev_arm64]=f9e6468465f90365b1039ea780ac4cd4705db83d708b58006afba1c9d4b4d305
)

# ---- mirrors

# Print the addresses to try, the system's own mirror before Debian's servers.
debian_mirrors() { # debian|debian-security
    {
        [[ $1 != debian || -z ${QH_DEBIAN_MIRROR-} ]] || echo "${QH_DEBIAN_MIRROR%/}/"
        # shellcheck disable=SC2016 # apt-get expands it
        apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Component: main' 2>/dev/null | grep -m 1 "/$1/\$" || true
        printf "%s/$1/\n" "${debian_servers[@]}"
    } | awk '!seen[$0]++'
}

# APT's helper knows the system's proxies, and a fresh system has no curl.
mirror_download() { # URL FILE
    rm -f "$2" && /usr/lib/apt/apt-helper -qq -o Acquire::Retries=3 -o APT::Sandbox::User=root download-file "$1" "$2" >&2
}

# Print the first mirror that has SUITE.
suite_mirror() { # SUITE
    local folder mirror status=1 tree=debian

    [[ $1 != *-security ]] || tree=debian-security
    folder=$(mktemp -d) || return
    for mirror in $(debian_mirrors "$tree"); do
        if mirror_download "${mirror}dists/$1/InRelease" "$folder/index"; then
            echo "$mirror"
            status=0
            break
        fi
    done
    rm -rf "$folder"
    [ "$status" -eq 0 ] || echo "no mirror has Debian's $1; see \"When Debian 12 leaves the mirrors\" in doc/platforms.md" >&2
    return "$status"
}

# ---- packages that a signed index vouches for

# Print a line for sources.list, without its type. Nobody signs a suite's index again after its end, and Debian retires its keys. Before
# that day, an expired index could hide a security update.
suite_source() { # SUITE
    local mirror options=signed-by=$debian_keyrings/debian-archive-keyring.gpg

    mirror=$(suite_mirror "$1") || return
    if [[ $1 == bookworm* && $(date +%F) > $bookworm_end ]]; then
        options+=",$debian_keyrings/debian-archive-removed-keys.gpg check-valid-until=no"
    fi
    echo "[$options] $mirror $1 main"
}

# Run apt-get in FOLDER, as on a system that knows only these suites and has no package.
suite_apt() { # deb|deb-src FOLDER ARCHITECTURE 'SUITE...' ARGUMENT...
    local suite line
    local -a options=(
        -q -o Acquire::Retries=3 -o Acquire::Languages=none -o APT::Sandbox::User=root
        -o Dir::Etc::SourceList="$2/sources.list" -o Dir::Etc::SourceParts=/dev/null
        -o Dir::State::Lists="$2/lists" -o Dir::State::Status=/dev/null -o Dir::Cache="$2/cache"
        -o APT::Architecture="$3" -o APT::Architectures="$3"
    )

    mkdir -p "$2/lists/partial" "$2/cache/archives/partial" || return
    for suite in $4; do
        line=$(suite_source "$suite") && echo "$1 $line" || return
    done >"$2/sources.list"
    apt-get "${options[@]}" --error-on=any update && (cd "$2" && apt-get "${options[@]}" "${@:5}")
}

suite_download() { # FOLDER ARCHITECTURE 'SUITE...' PACKAGE...
    suite_apt deb "$1" "$2" "$3" download "${@:4}"
}

# Put source packages of Debian 13 into FOLDER, with their security updates.
trixie_download_sources() { # FOLDER SOURCE...
    suite_apt deb-src "$1" "$(dpkg --print-architecture)" 'trixie trixie-security' source --only-source --download-only "${@:2}"
}

# ---- packages of Debian 12

file_has_sha256() { # FILE SHA256 ORIGIN
    [ "$(sha256sum <"$1")" != "$2  -" ] || return 0
    echo "${1##*/} from $3 is ignored, because its SHA-256 is not $2" >&2
    rm -f "$1"
    return 1
}

# The hash vouches for the file, so this needs neither an index nor a key.
raft_download() { # FOLDER ARCHITECTURE PACKAGE
    local name=${3}_${raft_version}_$2.deb sha256=${raft_sha256[${3}_$2]-} mirror

    if [ -z "$sha256" ]; then
        echo "$3 is pinned only for amd64 and arm64; install version $raft_version for $2 by hand" >&2
        return 1
    fi
    if [[ -n ${QH_DEBIAN_FOLDER-} && -f $QH_DEBIAN_FOLDER/$name ]]; then
        cp "$QH_DEBIAN_FOLDER/$name" "$1" && file_has_sha256 "$1/$name" "$sha256" "$QH_DEBIAN_FOLDER" && return
    fi
    for mirror in $(debian_mirrors debian); do
        mirror_download "${mirror}pool/main/r/raft/$name" "$1/$name" && file_has_sha256 "$1/$name" "$sha256" "$mirror" && return
    done
    echo "no mirror has $name; put it into a folder, and name that folder in QH_DEBIAN_FOLDER" >&2
    return 1
}

# Print the newest file of a package in QH_DEBIAN_FOLDER, or fail.
folder_package() { # ARCHITECTURE PACKAGE
    [ -n "${QH_DEBIAN_FOLDER-}" ] &&
        find "$QH_DEBIAN_FOLDER/" -maxdepth 1 -name "${2}_*_$1.deb" -o -name "${2}_*_all.deb" | sort -V | tail -n 1 | grep .
}

# Put packages into FOLDER, with their security updates and without those that they depend on.
bookworm_download() { # FOLDER ARCHITECTURE PACKAGE...
    local package file
    local -a others=()

    for package in "${@:3}"; do
        if [[ $package == libraft* ]]; then
            raft_download "$1" "$2" "$package" || return
        elif file=$(folder_package "$2" "$package"); then
            cp -v "$file" "$1" || return
        else
            others+=("$package")
        fi
    done
    [ "${#others[@]}" -eq 0 ] || suite_download "$1" "$2" 'bookworm bookworm-security' "${others[@]}"
}
