# What the tests of a release's files share. Sourced by bash before anything else, not run. scripts/release sets:
#
#   QH_RELEASE            the folder of the release, which the tests leave as it is
#   QH_RELEASE_PREVIOUS   a folder with debian-12/, debian-13/ and the installed library/ of the release before
# shellcheck shell=bash disable=SC2034
if [ -z "${QH_RELEASE-}" ]; then
    echo "skipped: this tests the files of a release: run scripts/release"
    exit 77
fi
number=$(sed -n '1s/^# The inputs of quadhsm \(.*\), .*/\1/p' "$QH_RELEASE/INPUTS")

archive_unpack() { # ARCHIVE FOLDER: without the archive's top folder
    rm -rf "$2" && mkdir -p "$2" && tar -x -f "$1" -C "$2" --strip-components=1
}
