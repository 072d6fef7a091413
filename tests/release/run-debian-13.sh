#!/bin/bash
# The packages of a release on fresh hosts with Debian 13. Ends with "N passed, N failed".
debian=13 QH_DEBIAN_SUITE=trixie
# shellcheck source=tests/release/debian.sh
. "$(dirname "$0")/debian.sh"
