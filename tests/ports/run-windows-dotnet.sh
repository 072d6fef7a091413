#!/bin/bash
# .NET's RSACng and ECDsaCng use the key storage provider under Wine, through a stand-in for ncrypt.dll. PowerShell for
# Windows runs the script with which an owner checks the provider, and OpenSSL verifies its certificate requests.
#
# Reads top_builddir. Ends with "N passed, N failed".
with_network() {
    # shellcheck source=scripts/packaging/conda.sh
    windows_build quadhsm-ksp.dll quadhsm-ksp.exe stand-in/ncrypt.dll &&
        (. "$(dirname "$0")/../../scripts/packaging/conda.sh" && conda_environment powershell win-64 powershell=7.5)
}
# shellcheck source=tests/ports/wine.sh
. "$(dirname "$0")/wine.sh"
need openssl python3
powershell=$windows/../conda/powershell/powershell

on_terminal() { # [PROMPT ANSWER] -- PROGRAM [ARGUMENT...]
    python3 "$top_srcdir/tests/ports/windows/typist.py" "$@"
}

# Without a terminal, PowerShell does nothing under Wine and exits with 0. .NET needs mscoree.dll.
owner_checks() {
    WINEDLLOVERRIDES='ncrypt=n;mshtml=;winemenubuilder.exe=' POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off \
        on_terminal -- "$wine" "$powershell/pwsh.exe" -NoLogo -NoProfile -NonInteractive -ExecutionPolicy Bypass \
        -File "Z:$top_srcdir/packaging/windows/check-ksp.ps1" -OnlyDotNet -RequestFolder "Z:$work"
}

request_is() { # FILE ALGORITHM
    prints 'verify OK' openssl req -in "$work/$1" -verify -noout &&
        prints "Signature Algorithm: $2" openssl req -in "$work/$1" -text -noout
}

start_wine
start_nodes
run cp "$objects/stand-in/ncrypt.dll" "$powershell/"
run wine "$objects/quadhsm-ksp.exe" register
check_refused "the owner's script fails without a PIN" 1 'FAILED: .* logs in: 0x80090022' owner_checks
check "quadhsm-ksp asks for the PIN on a console" prints 'is stored' on_terminal PIN: "$PIN" -- "$wine" "$objects/quadhsm-ksp.exe" pin
check "the console does not show the PIN" not grep -aF "$PIN" "$work/printed"
check "the script passes with the PIN" prints '13 passed, 0 failed' replicated owner_checks
check "OpenSSL verifies the request of RSACng" request_is rsa.csr sha256WithRSAEncryption
check "OpenSSL verifies the request of ECDsaCng" request_is ecdsa.csr ecdsa-with-SHA256
check "the nodes have made the signatures" test $(($(signed_by alpha) + $(signed_by beta))) -ge 5
check "the scenario's own key is still listed" prints signers key list
check "the script leaves no key behind" not grep quadhsm-check "$work/printed"
finish
