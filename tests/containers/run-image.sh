#!/bin/bash
# `scripts/package --image`: the archive is whole, and its files alone run a node and a gateway. No engine takes part.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/containers/lib.sh
. "$(dirname "$0")/lib.sh"

# Follows the descriptors from the index to the layer, checks their sizes and digests, and prints the layer's path.
layer_find() {
    python3 -I - <<'END'
import hashlib, json, pathlib

def path(descriptor):
    file = pathlib.Path("layout/blobs", *descriptor["digest"].split(":"))
    assert (hashlib.sha256(file.read_bytes()).hexdigest(), file.stat().st_size) == (file.name, descriptor["size"]), file
    return file

index = json.load(open("layout/index.json"))
manifest = json.loads(path(index["manifests"][0]).read_text())
config = json.loads(path(manifest["config"]).read_text())
assert index["mediaType"] == "application/vnd.oci.image.index.v1+json"
assert index["manifests"][0]["platform"] == {"os": "linux", "architecture": config["architecture"]}
assert config["rootfs"]["diff_ids"] == [layer["digest"] for layer in manifest["layers"]]
assert config["config"]["User"] == "7600:7600"
print(path(manifest["layers"][0]))
END
}

sbom_is_whole() {
    python3 -I - "$(inside 7600:7600 --version)" <<'END'
import json, sys

sbom = json.load(open("root/usr/share/quadhsm/sbom/quadhsm-image.cdx.json"))
assert sbom["metadata"]["component"]["version"] in sys.argv[1].split()
assert {"glibc", "gzip", "libuv1", "openssl", "raft"} <= {component["name"] for component in sbom["components"]}
for component in sbom["components"]:
    assert component["purl"].endswith("debian-12" if component["name"] == "raft" else "debian-13"), component
END
}

# In a mount namespace of its own, so that nothing is mounted below $work when that is removed.
inside() { # USER:GROUP ARGUMENT...
    # shellcheck disable=SC2016 # the inner shell expands it
    unshare --mount sh -c 'mount --rbind /dev root/dev && mount -t proc proc root/proc &&
        exec env -i PATH=/usr/bin:/usr/sbin chroot --userspec "$0" root quadhsm "$@"' "$@"
}

package() { QH_PACKAGE_OUTPUT=$work/again "$top_srcdir/scripts/package" --image "$@"; }

mkdir layout root empty
check_refused "a folder without packages is refused" 1 'must have exactly one quadhsm_\*\.deb' package empty
run image_make
run tar -x -f "$image" -C layout
check "the archive's digests are right" prints '^layout/blobs/sha256/' layer_find
run tar -x -p -f "$(cat printed)" -C root
check "the image has four programs, and no shell" test "$(cd root/usr && echo *bin/*)" = 'bin/gzip bin/quadhsm sbin/quadhsm-gateway sbin/quadhsmd'
check "it has the module" test -s root/usr/lib/*/pkcs11/libquadhsm-pkcs11.so
check "it names the version of OpenSSL" grep '^Version: 3\.5\.' root/var/lib/dpkg/status.d/libssl3*
check "and of Debian" grep -x 'VERSION_ID="13"' root/etc/os-release
check "its SBOM lists the libraries" sbom_is_whole
check "its user runs a node and a gateway, and makes a post-quantum key" \
    inside 7600:7600 dev --gateway --dir /var/lib/quadhsm -- quadhsm key generate --type ml-dsa-65 --label site
check "and a support bundle" inside 7600:7600 dev --dir /var/lib/quadhsm -- quadhsm support --out /tmp/support.tar.gz
check "a user without a name, as on OpenShift, does so too" \
    inside 1000680000:0 dev --gateway --dir /var/lib/quadhsm/other -- quadhsm support --out /var/lib/quadhsm-state/support.tar.gz
finish
