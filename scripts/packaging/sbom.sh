# The list of other people's libraries in a package or an image, in CycloneDX 1.5. Sourced by bash, not run.
#
#   sbom_installed libraft2 | sbom_write application quadhsm-node "$version" "$epoch" >quadhsm-node.cdx.json
#
# A library is a line "NAME VERSION PURL". Debian's libraries have the names of their source packages, as in its advisories.
# shellcheck shell=bash

# Turn lines "NAME VERSION" into libraries.
sbom_from_debian() { # VENDOR RELEASE
    local name version encoded

    while read -r name version; do
        encoded=${name}@$version
        echo "$name $version pkg:deb/$1/${encoded//+/%2B}?arch=source&distro=$1-$2"
    done
}

# Print the libraries of packages that are installed here, or nothing if one is not. libraft is Debian 12's on each system.
sbom_installed() ( # PACKAGE...
    # shellcheck disable=SC1091,SC2016 # each system has its own, and dpkg-query expands them
    . /etc/os-release && sources=$(dpkg-query -W -f '${source:Package} ${source:Version}\n' "$@") || exit
    sed -n '/^raft /p' <<<"$sources" | sbom_from_debian debian 12
    sed '/^raft /d' <<<"$sources" | sbom_from_debian "$ID" "${VERSION_ID:-$VERSION_CODENAME}"
)

# Print the document for the libraries on standard input. It fails without any, so a failure earlier in a pipe is not lost, unless
# the last argument is "none". There is no serial number, so that the same package has the same bytes.
sbom_write() { # application|container NAME VERSION EPOCH [none]
    local lines word='[[:alnum:].+~:_-]+'

    lines=$(LC_ALL=C sort -u)
    if [ "$lines${5-}" != none ] && grep -qvxE "$word $word pkg:[[:alnum:]./@%?=&~:_-]+" <<<"$lines"; then
        echo "the list of libraries in $2 is empty or malformed: $lines" >&2
        return 1
    fi
    cat <<END
{
  "bomFormat": "CycloneDX",
  "specVersion": "1.5",
  "version": 1,
  "metadata": {
    "timestamp": "$(date -u -d "@$4" +%FT%TZ)",
    "authors": [{"name": "Quadhsm developers"}],
    "component": {"type": "$1", "name": "$2", "version": "$3", "bom-ref": "$2"}
  },
  "components": [
$(sed -E 's/(.*) (.*) (.*)/    {"type": "library", "name": "\1", "version": "\2", "purl": "\3", "bom-ref": "\1@\2"}/; $!s/$/,/' <<<"$lines")
  ],
  "dependencies": [{"ref": "$2", "dependsOn": [
$(sed -E 's/(.*) (.*) .*/    "\1@\2"/; $!s/$/,/' <<<"$lines")
  ]}]
}
END
}
