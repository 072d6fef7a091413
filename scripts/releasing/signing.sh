# Signs the checksums of a release with a key in a file or in Quadhsm. Sourced by bash after lib.sh, not run.
#
#   signing_choose file|hsm KEY
#   signing_open
#   signing_sign FOLDER
# shellcheck shell=bash

signing_kind='' signing_key='' signing_public=''

signing_choose() { # file|hsm KEY
    [ -z "$signing_key" ] || die "a release has one signature: give --key or --hsm-key, and only once"
    signing_kind=$1 signing_key=$2
}

public_key_in_file() { openssl pkey -in "$signing_key" -pubout; }
public_key_in_hsm() { quadhsm key public -- "$signing_key"; }
sign_in_file() { openssl dgst -sha256 -sign "$signing_key" -out "$2" "$1"; }
sign_in_hsm() { quadhsm key sign --in "$1" --out "$2" -- "$signing_key" >/dev/null; }

# Set $signing_public to the public key as PEM. An unfit key is thus refused before a long build.
signing_open() {
    signing_public=$("public_key_in_$signing_kind") || die "the signing key $signing_key cannot be read, or is no private key: see above"
    [[ $(openssl pkey -pubin -noout -text <<<"$signing_public") == *'NIST CURVE: P-256'* ]] ||
        die "the signing key $signing_key is not on the curve P-256: doc/releasing.md makes one that is"
}

# All that is in the folder gets published, so it must have nothing else, such as a key.
checksums_check() { # FOLDER
    local unlisted

    [ -f "$1/SHA256SUMS" ] || die "$1 has no SHA256SUMS: name the folder of a finished release"
    env -C "$1" sha256sum --check --quiet --strict SHA256SUMS ||
        die "the files in $1 differ from their checksums: restore them, or move the folder aside and build it again"
    unlisted=$(find "$1/" ! -type d -printf '%P\n' | grep -vxF --regexp=SHA256SUMS{,.sig,.new} -f <(cut -c 67- "$1/SHA256SUMS"))
    [ -z "$unlisted" ] || die "$1 has files that SHA256SUMS lacks. Move them out of the release:"$'\n'"$unlisted"
}

# The public key is written beside the folder and not into it, because users must get it another way than the release.
signing_sign() { # FOLDER
    local sums=$1/SHA256SUMS

    checksums_check "$1"
    [[ ! -e $1.pem || $(cat "$1.pem") == "$signing_public" ]] ||
        die "the public key would replace $1.pem, which has something else: move that file aside"
    rm -f "$sums.new"
    if ! "sign_in_$signing_kind" "$sums" "$sums.new" ||
        ! openssl dgst -sha256 -verify <(say "$signing_public") -signature "$sums.new" "$sums" >/dev/null; then
        rm -f "$sums.new"
        die "signing $sums failed: see above, and run this again"
    fi
    chmod 644 "$sums.new" && mv "$sums.new" "$sums.sig" && say "$signing_public" >"$1.pem" || exit
    say "The signature is in $sums.sig. Publish the public key, $1.pem, apart from the release."
}
