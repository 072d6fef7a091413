<#
.SYNOPSIS
Checks that the Quadhsm Key Storage Provider works on this machine, for this account.

.DESCRIPTION
Run this after "quadhsm-ksp register" and "quadhsm-ksp pin". It needs the role co, because it makes keys. Their names begin
with "quadhsm-check-", and it deletes them again. It prints a line for each check, and exits with 1 if one has failed.

It is written for Windows PowerShell 5.1 with .NET Framework 4.7.2, and for PowerShell 7.

.PARAMETER RequestFolder
Keep the certificate requests in this folder, as rsa.csr and ecdsa.csr.

.PARAMETER OnlyDotNet
Leave out the checks that use certutil, certreq and the certificate store.
#>
using namespace System.Security.Cryptography
using namespace System.Security.Cryptography.X509Certificates
[CmdletBinding()]
param([string] $RequestFolder, [switch] $OnlyDotNet)
Set-StrictMode -Version 3
$ErrorActionPreference = 'Stop'

$providerName = 'Quadhsm Key Storage Provider'
$provider = [CngProvider]::new($providerName)
$prefix = 'quadhsm-check-' + [Guid]::NewGuid().ToString('N').Substring(0, 12)
$data = [byte[]](1..32)
$sha256 = [HashAlgorithmName]::SHA256
$script:passed = 0
$script:failed = 0

# The test must return $true. Anything else that it returns is shown as the reason.
function Check([string] $sentence, [scriptblock] $test) {
    try {
        $result = & $test
    } catch {
        $cause = $_.Exception.GetBaseException()
        $result = '0x{0:x8}: {1}' -f $cause.HResult, $cause.Message
    }
    if ($result -is [bool] -and $result) {
        $script:passed++
        [Console]::WriteLine("ok: $sentence")
    } else {
        $script:failed++
        [Console]::WriteLine("FAILED: ${sentence}: $result")
    }
}

function Stop-Checks {
    if ($script:failed -gt 0) {
        [Console]::WriteLine('The event log "Application" has the reasons of the provider, under the source "quadhsm".')
    }
    [Console]::WriteLine("$script:passed passed, $script:failed failed")
    exit [int]($script:failed -gt 0)
}

function New-Key([string] $algorithm, [string] $name) {
    $parameters = [CngKeyCreationParameters]::new()
    $parameters.Provider = $provider
    $parameters.ExportPolicy = [CngExportPolicies]::None
    [CngKey]::Create([CngAlgorithm]::new($algorithm), "$prefix-$name", $parameters).Dispose()
    [CngKey]::Exists("$prefix-$name", $provider)
}

function Open-Key([string] $name) {
    [CngKey]::Open("$prefix-$name", $provider, [CngKeyOpenOptions]::Silent)
}

function Save-Request([CertificateRequest] $request, [string] $file) {
    $der = $request.CreateSigningRequest()
    if ($RequestFolder) {
        $base64 = [Convert]::ToBase64String($der, [Base64FormattingOptions]::InsertLineBreaks)
        $path = $ExecutionContext.SessionState.Path.GetUnresolvedProviderPathFromPSPath("$RequestFolder\$file")
        [IO.File]::WriteAllText($path, "-----BEGIN CERTIFICATE REQUEST-----`r`n$base64`r`n-----END CERTIFICATE REQUEST-----`r`n")
    }
    $der.Length -gt 0
}

# Returns $true if the program succeeds and prints the text, and otherwise its output.
function Test-Program([string] $text, [string] $program, [string[]] $arguments) {
    $output = (& $program @arguments) -join "`n"
    if ($LASTEXITCODE -eq 0 -and $output.Contains($text)) { $true } else { $output }
}

function Test-Rsa {
    $rsa = [RSACng]::new((Open-Key 'rsa'))
    # This key has only the public numbers, and does not use the provider.
    $public = [RSACryptoServiceProvider]::new()
    Check 'the key has 2048 bits and belongs to the provider' {
        $rsa.KeySize -eq 2048 -and $rsa.Key.Provider.Provider -eq $providerName -and $rsa.Key.KeyName -ceq "$prefix-rsa"
    }
    Check 'its public half is exported' { $public.ImportParameters($rsa.ExportParameters($false)); $public.KeySize -eq 2048 }
    Check 'its private half is not exported' {
        try { $null = $rsa.Key.Export([CngKeyBlobFormat]::Pkcs8PrivateBlob); $false } catch [CryptographicException] { $true }
    }
    Check 'Windows verifies a PKCS#1 signature, as signtool and an authority make them' {
        $padding = [RSASignaturePadding]::Pkcs1
        $public.VerifyData($data, $rsa.SignData($data, $sha256, $padding), $sha256, $padding)
    }
    Check 'it signs and verifies with PSS' {
        $padding = [RSASignaturePadding]::Pss
        $rsa.VerifyData($data, $rsa.SignData($data, $sha256, $padding), $sha256, $padding)
    }
    Check 'it wraps and unwraps a key with OAEP, as Always Encrypted does' {
        $padding = [RSAEncryptionPadding]::OaepSHA1
        "$($rsa.Decrypt($rsa.Encrypt($data, $padding), $padding))" -eq "$data"
    }
    Check 'it signs a certificate request' {
        Save-Request ([CertificateRequest]::new("CN=$prefix", $rsa, $sha256, [RSASignaturePadding]::Pkcs1)) 'rsa.csr'
    }
    $rsa.Dispose()
}

function Test-Ecdsa {
    $ecdsa = [ECDsaCng]::new((Open-Key 'ecdsa'))
    Check 'it signs, and its exported public half verifies' {
        $format = [CngKeyBlobFormat]::EccPublicBlob
        $public = [ECDsaCng]::new([CngKey]::Import($ecdsa.Key.Export($format), $format, $provider))
        $signature = $ecdsa.SignData($data, $sha256)
        $public.VerifyData($data, $signature, $sha256) -and -not $public.VerifyData([byte[]](2..33), $signature, $sha256)
    }
    Check 'it signs a certificate request' { Save-Request ([CertificateRequest]::new("CN=$prefix", $ecdsa, $sha256)) 'ecdsa.csr' }
    $ecdsa.Dispose()
}

# Certificate services and signtool reach a key through the same parts of Windows as these checks.
function Test-Windows {
    Check 'certutil lists the key' { Test-Program "$prefix-rsa" certutil.exe '-user', '-csp', $providerName, '-key' }
    Check 'a certificate in the store finds its key, and signs' {
        $certificate = [CertificateRequest]::new("CN=$prefix", [RSACng]::new((Open-Key 'rsa')), $sha256,
            [RSASignaturePadding]::Pkcs1).CreateSelfSigned([DateTimeOffset]::Now, [DateTimeOffset]::Now.AddHours(1))
        $store = [X509Store]::new('My', 'CurrentUser')
        $store.Open('ReadWrite')
        $store.Add($certificate)
        try {
            $stored = $store.Certificates.Find('FindByThumbprint', $certificate.Thumbprint, $false)[0]
            $signature = [RSACertificateExtensions]::GetRSAPrivateKey($stored).SignData($data, $sha256, [RSASignaturePadding]::Pkcs1)
            [RSACertificateExtensions]::GetRSAPublicKey($stored).VerifyData($data, $signature, $sha256, [RSASignaturePadding]::Pkcs1)
        } finally {
            $store.Remove($certificate)
        }
    }
    Check 'certreq makes a key and a request' {
        $base = [IO.Path]::Combine([IO.Path]::GetTempPath(), $prefix)
        [IO.File]::WriteAllLines("$base.inf", @('[NewRequest]', "Subject = `"CN=$prefix`"", "ProviderName = `"$providerName`"",
                "KeyContainer = `"$prefix-certreq`"", 'KeyAlgorithm = RSA', 'KeyLength = 2048', 'HashAlgorithm = sha256',
                'RequestType = PKCS10'))
        try {
            Test-Program '' certreq.exe '-q', '-user', '-new', "$base.inf", "$base.csr"
        } finally {
            [IO.File]::Delete("$base.inf")
            [IO.File]::Delete("$base.csr")
            # certreq keeps each pending request in a store.
            $store = [X509Store]::new('REQUEST', 'CurrentUser')
            $store.Open('ReadWrite')
            $store.RemoveRange($store.Certificates.Find('FindBySubjectName', $prefix, $false))
        }
    }
}

Check 'Windows loads the provider, and the provider logs in' { -not [CngKey]::Exists("$prefix-rsa", $provider) }
if ($script:failed -gt 0) {
    Stop-Checks
}
try {
    Check 'an RSA key is made' { New-Key 'RSA' 'rsa' }
    if ([CngKey]::Exists("$prefix-rsa", $provider)) {
        Test-Rsa
        if (-not $OnlyDotNet) {
            Test-Windows
        }
    }
    Check 'an ECDSA key is made' { New-Key 'ECDSA_P256' 'ecdsa' }
    if ([CngKey]::Exists("$prefix-ecdsa", $provider)) {
        Test-Ecdsa
    }
} finally {
    Check "the keys $prefix-* are deleted" {
        foreach ($name in 'rsa', 'ecdsa', 'certreq') {
            if ([CngKey]::Exists("$prefix-$name", $provider)) {
                (Open-Key $name).Delete()
            }
        }
        -not [CngKey]::Exists("$prefix-rsa", $provider)
    }
}
Stop-Checks
