#!/bin/bash
# The portable packages for ARM64 under qemu-user with glibc 2.28: their files, the command, a failover and the conformance
# program. The nodes are those of this build. An emulator on x86 does not reorder memory accesses as an ARM processor does.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/ports/portable.sh
. "$(dirname "$0")/portable.sh"
module=$client/lib/pkcs11/libquadhsm-pkcs11.so

make_packages client aarch64 '-O2 -Werror'
check_files
check "the RPM is for ARM64" prints '^aarch64$' rpm_query --qf '%{ARCH}'
compile_signers
compile_conform
emulated=("${foreign[@]}" "${emulator[@]}")

start_nodes
check "the command signs" "${emulated[@]}" "$client/bin/quadhsm" key sign signers --partition "$partition" \
    --pin-file "$PIN_FILE" --in README.md --out "$work/signature"
check "OpenSSL verifies its signature" openssl dgst -sha256 -verify "$work/signers.pem" -signature "$work/signature" README.md
check_failover "${emulated[@]}" "$work/qh-signers" "$module"
check_conformance "${emulated[@]}" "$work/qh-conform" "$module"
finish
