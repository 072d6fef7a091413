#!/bin/bash
# The packages of a release on fresh hosts with Debian 12. Ends with "N passed, N failed".
debian=12 QH_DEBIAN_SUITE=bookworm
# shellcheck source=tests/release/debian.sh
. "$(dirname "$0")/debian.sh"
