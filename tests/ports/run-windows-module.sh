#!/bin/bash
# The PKCS#11 module for Windows under Wine: failover and conformance.
#
# Reads top_builddir. Ends with "N passed, N failed".
with_network() {
    windows_build all tests
}
# shellcheck source=tests/ports/wine.sh
. "$(dirname "$0")/wine.sh"

start_wine
start_nodes
check_failover "$wine" "$objects/qh-signers.exe" "$objects/quadhsm-pkcs11.dll"
check_conformance "$wine" "$objects/qh-conform.exe" "$objects/quadhsm-pkcs11.dll"
finish
