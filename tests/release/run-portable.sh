#!/bin/bash
# The portable packages of a release: their files, conformance and a failover for x86_64, and a failover for ARM64 in an emulator.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/release/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/ports/portable.sh
. "$(dirname "$0")/../ports/portable.sh"
module=$client/lib/pkcs11/libquadhsm-pkcs11.so
arm64=("${foreign[@]}" qemu-aarch64 -L /usr/aarch64-linux-gnu)

package_open() { # client|server PROCESSOR
    echo "== the $1 for $2"
    rpm=$QH_RELEASE/$1/quadhsm-$1-$number-1.$2.rpm
    run archive_unpack "$QH_RELEASE/$1/quadhsm-$1-$number-linux-$2.tar.gz" "$client"
    processor=$2
}

# These programs only load the module, so Debian's compilers and glibc suffice.
signers_compile() { # PROCESSOR
    portable_cc=$1-linux-gnu-gcc libraries=
    compile_signers
}

start_nodes
package_open client x86_64
check_files
signers_compile x86_64
check_failover "${foreign[@]}" "$work/qh-signers" "$module"
check_conformance "${foreign[@]}" "$bin/tools/conform/qh-conform" "$module"

package_open client aarch64
check_files
signers_compile aarch64
check_failover "${arm64[@]}" "$work/qh-signers" "$module"

package_open server x86_64
check_server_files
package_open server aarch64
check_server_files
check "the node for ARM64 starts" prints "^quadhsmd ${number//+/.}" "${arm64[@]}" "$client/sbin/quadhsmd" --version
finish
