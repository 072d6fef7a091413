# Signs the checksums of a release with a key in a file or in Quadhsm. Sourced by bash after lib.sh, not run.
#
#   signing_choose file|hsm KEY
#   signing_sign FOLDER
# shellcheck shell=bash

signing_kind='' signing_key=''

signing_choose() { # file|hsm KEY
    [ -z "$signing_key" ] || die "a release has one signature: give --key or --hsm-key, and only once"
    signing_kind=$1 signing_key=$2
}

public_key_in_file() { openssl pkey -in "$signing_key" -pubout; }
public_key_in_hsm() { quadhsm key public -- "$signing_key"; }
sign_in_file() { openssl dgst -sha256 -sign "$signing_key" -out "$2" "$1"; }
sign_in_hsm() { quadhsm key sign --in "$1" --out "$2" -- "$signing_key"; }

# Print the public key as PEM.
signing_public_key() {
    local public

    public=$("public_key_in_$signing_kind") || die "the signing key $signing_key cannot be read: see above"
    [[ $(openssl pkey -pubin -noout -text <<<"$public") == *'NIST CURVE: P-256'* ]] ||
        die "the signing key $signing_key is not on the curve P-256: doc/releasing.md makes one that is"
    say "$public"
}

# The signer vouches for the files, so they are checked first. The public key is written beside the folder and not into it, because
# users must get it another way than the release.
signing_sign() { # FOLDER
    local public sums=$1/SHA256SUMS

    [ -f "$sums" ] || die "$1 has no SHA256SUMS: name the folder of a finished release"
    env -C "$1" sha256sum --check --quiet --strict SHA256SUMS || die "the files in $1 differ from their checksums, so nothing is signed"
    public=$(signing_public_key) || exit
    rm -f "$sums.new"
    if ! "sign_in_$signing_kind" "$sums" "$sums.new" ||
        ! openssl dgst -sha256 -verify <(say "$public") -signature "$sums.new" "$sums" >/dev/null; then
        rm -f "$sums.new"
        die "signing $sums failed: see above"
    fi
    chmod 644 "$sums.new" && mv "$sums.new" "$sums.sig" && say "$public" >"$1.pem" || exit
    say "The signature is in $sums.sig. Publish the public key, $1.pem, apart from the release."
}
