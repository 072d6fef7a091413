#!/bin/bash
# Somebody with Podman and without Debian has a clean clone: the Containerfile builds the image, and scripts/quickstart and
# scripts/test run in a container. debootstrap makes the base image, so only Debian's mirror is asked, and no registry.
# Ends with "N passed, N failed".
set -u
online=yes
# shellcheck source=tests/containers/podman.sh
. "$(dirname "$0")/podman.sh"
# shellcheck source=tests/containers/foreign.sh
. "$top_srcdir/tests/containers/foreign.sh"
# shellcheck source=scripts/testing/cache.sh
. "$top_srcdir/scripts/testing/cache.sh"
need debootstrap git
[ -e "$top_srcdir/.git" ] || skip "this is no clone"
small_test=tests/unit/store/unit

base_find() { base=$(cache_system "$top_srcdir" bookworm-bare "$(declare -f cache_debootstrap)" cache_debootstrap bookworm apt); }
base_import() { tar -c -C "$base" . | podman import --change ENV=PATH=/usr/sbin:/usr/bin:/sbin:/bin - localhost/debian:12; }

describe() { # IMAGE
    local container

    podman image inspect "$1" --format '{{.Config.User}} {{.Config.Env}} {{.Config.Entrypoint}} {{.Config.WorkingDir}}' &&
        container=$(podman create "$1") && (cd "$(podman mount "$container")" && find . -mindepth 1 -printf '%p %U %G %m %l\n' | sort &&
        find . -type f -exec sha256sum {} + | sort)
}

# The stage "build" has the archive of scripts/package.
equals_the_archive() {
    describe localhost/quadhsm >"$work/built" && podman build --target build -t localhost/stage -f packaging/container/Containerfile . &&
        podman run --rm localhost/stage cat build/package/quadhsm-image.tar | podman load &&
        describe localhost/quadhsm | diff "$work/built" -
}

makes_a_key() { # OPTION...
    podman run --rm --network none --cap-drop all "$@" localhost/quadhsm \
        dev --gateway --dir hsm -- quadhsm key generate --type ec:P-256 --label site
}

# Podman runs as root, and the caller seems to be another user, as with Docker's daemon.
caller_become() { # ID
    printf '#!/bin/sh\necho %s\n' "$1" | install /dev/stdin "$work/path/id" && unset QH_CACHE &&
        mkdir -p build/{cache,log} && chown -R "$1:$1" .
}

# The shell that the first command opens reads the other commands.
first_signature() { guide_block README.md 'A first signature' | bash -e; }

run base_find
run git -c safe.directory='*' clone -q --depth 1 "file://$top_srcdir" clone
run engine_open
run base_import
run system_become ubuntu 22.04 debian
cd clone || exit 1

mkdir owner && echo secret >owner/officer.password
guide_open doc/guides/containers.md 'Build the image'
check "the README has the guide's command" grep -xF "$(guide_block doc/guides/containers.md 'Build the image')" README.md
run guide_sh 'docker build'
guide_close podman run --rm localhost/quadhsm
check "the image has the clone's version" prints "$(git rev-parse --short=8 HEAD)" podman run --rm localhost/quadhsm --version
check "it runs a node and a gateway, finds the module, and makes a key" prints_no 'not found' makes_a_key
check "also for a user without a name" makes_a_key --user 1000680000:0 --passwd=false
check "it has the files and settings of scripts/package --image" equals_the_archive
check "no stage has the owner's secrets" podman run --rm localhost/stage test ! -e owner

run caller_become 1234
export CFLAGS='-Og -g0'
check "the README's first signature is verified" prints '^Verified OK$' first_signature
check "the drill of scripts/quickstart passes" scripts/quickstart --quick
check "its report is in the clone" test -s build/quickstart/demo/history/report.html

# A third build of everything would prove little more.
run grep -q 'make_in gcc everything' scripts/testing/prepare
run sed -i "s|make_in gcc everything|make_targets gcc $small_test|" scripts/testing/prepare
check "scripts/test builds and tests" prints '^[0-9]* passed, 0 failed' scripts/test "$small_test"
check "the builds belong to the caller" prints_no . find configure build/{gcc,quickstart} ! -uid 1234
check "a script can install a further package" scripts/in-container bash -c '. scripts/lib.sh && packages_install zip'
finish
