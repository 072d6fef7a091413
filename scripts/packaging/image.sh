#!/bin/bash
# Build the container image. scripts/package calls this and describes it.
#
# The image has the three programs, the module, and Debian 13's copies of the libraries that they load, wherever they were
# built. Its archive is an OCI layout, which also has the manifest.json that older releases of Docker need.
set -u -o pipefail
debian= # a folder of image-libraries.sh
[ $# -eq 0 ] || given=$(realpath -m -- "$1")
[ -z "${QH_IMAGE_LIBRARIES-}" ] || debian=$(realpath -m -- "$QH_IMAGE_LIBRARIES")
# shellcheck source=scripts/packaging/lib.sh
. "$(dirname "$0")/lib.sh"
name=localhost/quadhsm:latest
user=7600
# The group 0 may also write to these, because an engine gives that group to a user whom the image does not know, as on OpenShift.
user_folders=(etc/quadhsm run/quadhsm var/lib/quadhsm var/lib/quadhsm-state)
oci=application/vnd.oci.image

# The packages may be newer than what is installed here, so they are only unpacked.
unpack() { # FOLDER
    local package
    local -a files

    for package in quadhsm quadhsm-node quadhsm-gateway libquadhsm0; do
        files=("$1/$package"_*.deb)
        [[ ${#files[@]} -eq 1 && -f ${files[0]} ]] || die "$1 must have exactly one ${package}_*.deb: run scripts/package"
        dpkg-deb -x "${files[0]}" "$installed" || return
    done
}

add_product() {
    (
        cd "$installed" && shopt -s nullglob &&
            cp -d --parents -t "$tree" usr/bin/quadhsm usr/sbin/quadhsm{d,-gateway} \
                "$libraries"/{pkcs11/libquadhsm-pkcs11.so,quadhsm/libraft.so.2} \
                usr/share/p11-kit/modules/quadhsm.module usr/share/doc/*/copyright
    )
}

# Scanners for vulnerabilities read the versions in status.d, and the licences ask for the copyright files.
add_file() { # PATH: below usr/
    local list package

    list=$(grep -lxF "./$1" "$debian"/packages/*.list) ||
        die "$debian lacks $1: name its package in scripts/packaging/image-libraries.sh, and make that folder again"
    install -D "$debian/$1" "$tree/$1" && package=$(basename "$list" .list) || return
    [ ! -e "$tree/var/lib/dpkg/status.d/$package" ] || return 0
    sed '1a Status: install ok installed' "$debian/packages/$package.control" >"$tree/var/lib/dpkg/status.d/$package" &&
        cat "$debian/packages/$package.source" >>"$work/sources" &&
        install -D -m 644 {"$debian","$tree"}/usr/share/doc/"$package"/copyright
}

add_needed() { # FILE...
    local library

    for library in $(readelf -dW "$@" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p' | sort -u); do
        [[ ! -e $tree/$libraries/$library && ! -e $tree/$libraries/quadhsm/$library ]] || continue
        add_file "$libraries/$library" && add_needed "$tree/$libraries/$library" || return
    done
}

# glibc loads libgcc_s when a thread is cancelled, and OpenSSL loads its legacy provider for old key files. `quadhsm support` runs gzip.
add_libraries() {
    local file

    loader=usr$(readelf -lW "$tree/usr/bin/quadhsm" | sed -n 's/.*interpreter: \(.*\)\]/\1/p') || return
    for file in "$loader" "$libraries"/{libgcc_s.so.1,ossl-modules/legacy.so} usr/bin/gzip; do
        add_file "$file" || return
    done
    add_needed "$tree"/usr/*bin/* "$tree/$libraries"/{pkcs11,quadhsm,ossl-modules}/*
}

# The packages may be of another version than this tree.
add_sbom() {
    local folder=$tree/usr/share/quadhsm/sbom version

    version=$(LD_PRELOAD='' "$tree/$loader" --library-path "$tree/$libraries" "$tree/usr/bin/quadhsm" --version | awk 'NR == 1 { print $2 }') ||
        die "the programs do not run with the libraries of Debian 13: build them on Debian 12 or 13"
    mkdir -p "$folder" && { sbom_installed libraft2 && sbom_from_debian debian 13 <"$work/sources"; } |
        sbom_write container quadhsm "$version" "$epoch" >"$folder/quadhsm-image.cdx.json"
}

make_root() {
    mkdir -p "$tree" && cd "$tree" &&
        mkdir -p usr/lib usr/lib64 var/lib/dpkg/status.d dev proc sys tmp "${user_folders[@]}" &&
        chmod 1777 tmp && chmod g+w "${user_folders[@]}" && ln -s usr/lib usr/lib64 . && cp "$debian/usr/lib/os-release" etc/ &&
        printf '%s\n' root:x:0:0::/:/nonexistent "quadhsm:x:$user:$user::/var/lib/quadhsm:/nonexistent" >etc/passwd &&
        printf '%s\n' root:x:0: "quadhsm:x:$user:" >etc/group &&
        echo 'hosts: files dns' >etc/nsswitch.conf && cd "$top" && add_product && add_libraries && add_sbom
}

# tar sets the owners, so this needs no root. The same packages give the same bytes.
archive() { # OWNER ARGUMENT...
    tar --format=gnu --sort=name --mtime="@$epoch" --numeric-owner --owner="$1" --group=0 "${@:2}"
}

# Moves a file into the layout, and prints the fields of its descriptor.
blob() { # FILE TYPE
    local digest size

    digest=$(sha256sum <"$1" | cut -c 1-64) && size=$(stat -c %s "$1") && mv "$1" "$layout/blobs/sha256/$digest" &&
        printf '"mediaType": "%s", "size": %s, "digest": "sha256:%s"' "$oci.$2" "$size" "$digest"
}

digest_of() { # FIELDS
    say "${1: -65:64}"
}

# packaging/container/Containerfile has the same settings.
make_layout() {
    local layer config manifest platform file=$work/blob

    platform="\"os\": \"linux\", \"architecture\": \"$(dpkg --print-architecture)\""
    mkdir -p "$layout/blobs/sha256" && cp "$output/quadhsm-root.tar" "$file" && layer=$(blob "$file" layer.v1.tar) || return
    cat >"$file" <<END
{"created": "$(date -u -d "@$epoch" +%FT%TZ)", $platform,
 "config": {"User": "$user:$user", "Env": ["PATH=/usr/bin:/usr/sbin", "QUADHSM_LOG=stderr"], "Entrypoint": ["quadhsm"],
            "WorkingDir": "/var/lib/quadhsm"},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(digest_of "$layer")"]}, "history": [{"created_by": "scripts/package --image"}]}
END
    config=$(blob "$file" config.v1+json) || return
    say "{\"schemaVersion\": 2, \"mediaType\": \"$oci.manifest.v1+json\", \"config\": {$config}, \"layers\": [{$layer}]}" >"$file"
    manifest=$(blob "$file" manifest.v1+json) || return
    say '{"imageLayoutVersion": "1.0.0"}' >"$layout/oci-layout"
    cat >"$layout/index.json" <<END
{"schemaVersion": 2, "mediaType": "$oci.index.v1+json", "manifests": [{$manifest, "platform": {$platform},
 "annotations": {"io.containerd.image.name": "$name", "org.opencontainers.image.ref.name": "$name"}}]}
END
    cat >"$layout/manifest.json" <<END
[{"RepoTags": ["$name"], "Config": "blobs/sha256/$(digest_of "$config")", "Layers": ["blobs/sha256/$(digest_of "$layer")"]}]
END
}

[ $# -le 1 ] || die "usage: scripts/package --image [FOLDER]"
[ $# -eq 1 ] || scripts/packaging/debian.sh || exit
packages_install "${build_packages[@]}" debian-archive-keyring
umask 022
work=$(mktemp -d) && mkdir -p "$output" || exit 1
trap 'rm -rf "$work"' EXIT
installed=${given:-$output} tree=$work/root layout=$work/layout
libraries=usr/lib/$(gcc -print-multiarch)
if [ ! -d "$installed/usr" ]; then
    installed=$work/installed
    unpack "${given:-$output}" || die "the packages cannot be unpacked: see above"
fi
if [ -z "$debian" ]; then
    debian=$work/debian
    scripts/packaging/image-libraries.sh "$debian" || die "the libraries of Debian 13 cannot be downloaded: see above, and run this again"
fi
epoch=$(stat -c %Y "$installed/usr/bin/quadhsm") && make_root || die "the image's files cannot be collected: see above"
archive 0 -c -f "$output/quadhsm-root.tar" -C "$tree" "${user_folders[@]/#/--exclude=}" . &&
    archive "$user" -r -f "$output/quadhsm-root.tar" -C "$tree" "${user_folders[@]/#/./}" &&
    make_layout && archive 0 -c -f "$output/quadhsm-image.tar" -C "$layout" blobs index.json manifest.json oci-layout ||
    die "the image cannot be written to $output: see above"
say "the image $name is in ${output#"$top"/}/quadhsm-image.tar"
