#!/bin/bash
# How the scripts get packages of Debian 12 after the mirrors have dropped it, and sources of Debian 13. The real APT talks to a server
# on loopback, which stands in for a mirror and for Debian's archive. Nothing is installed.
#
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
need apt-get dpkg-deb dpkg-source gpg gpgconf python3
unset QH_DEBIAN_FOLDER QH_DEBIAN_MIRROR {http,https,all}_proxy LD_PRELOAD
cd "$work" || exit 1
mkdir -p www/{mirror,archive} keys empty 'my folder' && mkdir -m 700 gnupg
export GNUPGHOME=$work/gnupg APT_CONFIG=$work/apt.conf
printf 'Dir::%s "%s";\n' Etc "$work/empty" State "$work/empty" Cache "$work/empty" >apt.conf
mkdir empty/{apt.conf.d,preferences.d}
native=$(dpkg --print-architecture)
pool=debian/pool/main/r/raft

stop_agent() { gpgconf --kill gpg-agent; }
at_end stop_agent

make_key() { # NAME
    gpg --batch --passphrase '' --quick-generate-key "$1" ed25519 && gpg --export "$1" >"keys/debian-archive-$1.gpg"
}

make_package() { # FOLDER NAME VERSION ARCHITECTURE
    mkdir -p "$1" package/DEBIAN && chmod 755 package/DEBIAN &&
        printf 'Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: none\nDescription: none\n' "${@:2}" >package/DEBIAN/control &&
        dpkg-deb -Znone --build package "$1/${2}_${3}_$4.deb"
}

sha256() { sha256sum <"$1" | cut -d ' ' -f 1; }

sign_suite() { # TREE SUITE KEY LIST [FIELD]
    local list=www/$1/dists/$2/$4

    printf '%s\n' "Codename: $2" 'Date: Sat, 01 Jan 2000 00:00:00 UTC' "${@:5}" 'Architectures: arm64' 'Components: main' \
        SHA256: " $(sha256 "$list") $(wc -c <"$list") $4" | gpg --batch --local-user "$3" --clearsign >"www/$1/dists/$2/InRelease"
}

# The suite has one package, libssl-dev for arm64.
make_suite() { # TREE SUITE VERSION KEY [FIELD]
    local file=pool/libssl-dev_${3}_arm64.deb list=www/$1/dists/$2/main/binary-arm64/Packages

    make_package "www/$1/pool" libssl-dev "$3" arm64 && mkdir -p "${list%/*}" || return
    printf '%s\n' "$(cat package/DEBIAN/control)" "Filename: $file" "Size: $(wc -c <"www/$1/$file")" \
        "SHA256: $(sha256 "www/$1/$file")" >"$list"
    sign_suite "$1" "$2" "$4" main/binary-arm64/Packages "${@:5}"
}

list_files() { # PROGRAM FILE...
    local file

    for file in "${@:2}"; do
        echo " $("$1" <"$file" | cut -d ' ' -f 1) $(wc -c <"$file") ${file##*/}"
    done
}

# The suite has one source package, "word". Its patch writes the version into the file "text".
make_source_suite() { # TREE SUITE VERSION KEY
    local list=www/$1/dists/$2/main/source/Sources pool=www/$1/pool
    local -a files=("$pool"/word_{1.orig,"$3".debian}.tar.gz)

    mkdir -p "$pool" "${list%/*}" word/debian/patches && echo upstream >word/text && tar -czf "${files[0]}" word/text &&
        printf '%s\n' '--- a/text' '+++ b/text' '@@ -1 +1 @@' -upstream "+$3" >word/debian/patches/fix &&
        echo fix >word/debian/patches/series && : >word/debian/copyright &&
        printf 'word (%s) trixie; urgency=low\n\n  * None.\n\n -- None <none@example.org>  Sat, 01 Jan 2000 00:00:00 +0000\n' "$3" \
            >word/debian/changelog && tar -czf "${files[1]}" -C word debian || return
    printf '%s\n' 'Format: 3.0 (quilt)' 'Source: word' "Version: $3" Files: "$(list_files md5sum "${files[@]}")" \
        Checksums-Sha256: "$(list_files sha256sum "${files[@]}")" >"$pool/word_$3.dsc"
    printf '%s\n' 'Package: word' "Version: $3" 'Directory: pool' \
        Checksums-Sha256: "$(list_files sha256sum "${files[@]}" "$pool/word_$3.dsc")" >"$list"
    sign_suite "$1" "$2" "$4" main/source/Sources
}

# Runs a function of the scripts, which knows only the stand-ins. The folder got/ is empty before.
scripts() ( # FUNCTION ARGUMENT...
    # shellcheck source=scripts/lib.sh
    . "$top_srcdir/scripts/lib.sh"
    debian_servers=("$server/mirror" "$server/archive") debian_keyrings=$work/keys bookworm_end=$end
    for pin in "${!raft_sha256[@]}"; do
        raft_sha256[$pin]=$(sha256 "true/${pin/_/_${raft_version}_}.deb")
    done
    apt_get() { echo "apt-get $*"; }
    rm -rf got && mkdir got && "$@"
)

gets() { # FILE
    local architecture=${1##*_}

    scripts bookworm_download "$work/got" "${architecture%.deb}" "${1%%_*}" && test -s "got/$1"
}

# The library's one header has the text of the source. The downloads are older than a day.
word_built() ( # RECIPE
    # shellcheck source=scripts/packaging/lib.sh
    . "$top_srcdir/scripts/packaging/lib.sh"
    # shellcheck source=scripts/packaging/sources.sh
    . "$top_srcdir/scripts/packaging/sources.sh"
    debian_servers=("$server/mirror") debian_keyrings=$work/keys ports=$work/ports QH_CACHE=$work/cache
    build_word() { cp text "$root/usr/include"; }
    touch -c -d '2 days ago' "$ports/sources/word/complete"
    library_build word host bash "$1" && cat "$library/usr/include/text"
)

process_start server python3 -u -m http.server --bind 127.0.0.1 --directory www 0
run process_soon server grep -q ' port [0-9]* ' server.log
server=http://127.0.0.1:$(sed -n 's/.* port \([0-9]*\) .*/\1/p' server.log)
end=9999-01-01

# ---- libraft

for name in libraft2 libraft-dev; do
    run make_package true "$name" 0.15.0-1 amd64
    run make_package true "$name" 0.15.0-1 arm64
done
raft=libraft2_0.15.0-1_arm64.deb
check_refused "without any source, the message names the way out" 1 QH_DEBIAN_FOLDER gets "$raft"
cp true/* 'my folder'
QH_DEBIAN_FOLDER="$work/my folder" check "a folder needs no server" gets "$raft"
echo >>"my folder/$raft"
QH_DEBIAN_FOLDER="$work/my folder" check_refused "a changed file in it is refused" 1 'its SHA-256 is not' gets "$raft"
mkdir -p www/{mirror,archive}/"$pool" && cp true/* "www/archive/$pool"
check "the archive needs no index and no key" gets "$raft"
check "both packages would be installed" prints "install .*/libraft-dev_0.15.0-1_$native.deb .*/libraft2_" scripts packages_fetch libraft-dev
cp "my folder/$raft" "www/mirror/$pool"
check "a mirror's changed file is passed over" gets "$raft"
check "for the true one" cmp "got/$raft" "true/$raft"
check_refused "another processor has no pin" 1 'pinned only' gets libraft2_0.15.0-1_s390x.deb

# ---- other packages

for name in keyring removed-keys stranger; do
    run make_key "$name"
done
run make_suite archive/debian bookworm 1 keyring
check_refused "security updates are never left out" 1 "no mirror has Debian's bookworm-security" gets libssl-dev_1_arm64.deb
run make_suite mirror/debian-security bookworm-security 2 keyring
check "a suite may move before its updates" gets libssl-dev_2_arm64.deb
check "debootstrap is sent to the archive" prints "^$server/archive/debian/\$" scripts suite_mirror bookworm
rm -r www/mirror/debian-security
expired='Valid-Until: Sun, 02 Jan 2000 00:00:00 UTC'
run make_suite archive/debian-security bookworm-security 3 keyring "$expired"
check_refused "an expired index is refused while Debian 12 has support" 100 expired gets libssl-dev_3_arm64.deb
end=2000-01-01
run make_suite archive/debian-security bookworm-security 3 removed-keys "$expired"
check "and accepted afterwards, also with a retired key" gets libssl-dev_3_arm64.deb
run make_suite archive/debian-security bookworm-security 3 stranger
check_refused "but never with an unknown key" 100 'not signed' gets libssl-dev_3_arm64.deb
run make_package 'my folder' libssl-dev 9 arm64
run make_package 'my folder' libssl-dev 10 arm64
QH_DEBIAN_FOLDER="$work/my folder" check "a folder gives its newest version" gets libssl-dev_10_arm64.deb

# ---- sources

run make_source_suite mirror/debian trixie 1-1 keyring
run make_source_suite mirror/debian-security trixie-security 1-2 stranger
check_refused "a source needs Debian's signature" 1 'not signed' word_built one
run make_source_suite mirror/debian-security trixie-security 1-2 keyring
check "a library gets the patches of the security update" prints '^1-2$' word_built one
check "it is built once" prints_no building word_built one
check "and again for another recipe" prints building word_built two
run make_source_suite mirror/debian-security trixie-security 1-3 keyring
check "or for a new patch" prints '^1-3$' word_built one
QH_DEBIAN_FOLDER=$work/www/mirror/debian/pool check "a folder comes before the mirror" prints '^1-1$' word_built one
run byte_invert www/mirror/debian-security/pool/word_1.orig.tar.gz 5
check_refused "a changed source is refused" 1 'Hash Sum mismatch' word_built one
finish
