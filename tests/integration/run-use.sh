#!/bin/bash
# `quadhsm key sign`, `verify`, `encrypt`, `decrypt`, `public` and `request`, and `quadhsm random`, against the openssl
# command in both directions. Ends with "N passed, N failed". QH_USE_MIB sets the size of the large data.
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need openssl xxd python3 pkcs11-tool
large_mib=${QH_USE_MIB:-6} # more than a spool keeps in memory
oaep=(-pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256)
secret=000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f

run cluster_pair
run partition_make apps
mkdir "$work/my files" && cd "$work/my files" || give_up "there is no folder to work in"
export QUADHSM_PIN_FILE=$pins/co TMPDIR=$work
q() { "$quadhsm" "$@"; }
make_pair() { # LABEL TYPE
    q key generate --type "$2" --label "$1" && q key public "$1" >"$1.pub"
}
module() { # OPTION...
    pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label apps --login --pin "$(cat "$pins/co")" "$@"
}
field() { # NAME: of the JSON on standard input
    python3 -ISc 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]])' "$1"
}
on_terminal() { # ARGUMENT...
    python3 -ISc 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))' "$quadhsm" "$@"
}

: >empty
printf 'a line\n' >text
printf '\0\r\n\033\377\n' >binary
head -c $((large_mib << 20)) /dev/urandom >large
printf 'the end' >>large
head -c 1048576 large >mib
head -c 1048577 large >mib+1
# Each `quadhsm key import` of a secret would cost the cluster an RSA key pair.
xxd -r -p <<<"$secret" >secret.bin
run openssl genpkey -algorithm rsa -pkeyopt rsa_keygen_bits:2048 -outform DER -out rsa.der
run openssl pkey -inform DER -in rsa.der -out rsa.pem
run module --write-object rsa.der --type privkey --label rsa --id 70 --usage-sign --usage-decrypt
run module --write-object secret.bin --type secrkey --key-type AES:32 --label aes --id 73 --usage-decrypt
run module --write-object secret.bin --type secrkey --label hmac --id 74 --usage-sign

# ---- signatures

# The command signs, and both verify.
signs() { # LABEL FILE OPTIONS OPENSSL-OPTION...
    # shellcheck disable=SC2086 # the options are words
    q key sign "$1" --in "$2" --out sig $3 && q key verify "$1" --signature sig $3 <"$2" || return 1
    if [ $# -gt 3 ]; then
        openssl dgst "${@:4}" -verify "$1.pub" -signature sig "$2"
    else
        openssl pkeyutl -verify -rawin -pubin -inkey "$1.pub" -sigfile sig -in "$2"
    fi
}
# OpenSSL signs with a new key, and the command verifies.
verifies() { # LABEL HASH|- GENPKEY-OPTION...
    openssl genpkey "${@:3}" -out own.pem && openssl pkey -in own.pem -pubout -out own.pub &&
        q key import own.pub --label "$1" || return 1
    if [ "$2" = - ]; then
        openssl pkeyutl -sign -rawin -inkey own.pem -in binary
    else
        openssl dgst "-$2" -sign own.pem binary
    fi | q key verify "$1" --in binary --signature -
}
verifies_rsa() { # OPTIONS OPENSSL-OPTION...
    # shellcheck disable=SC2086 # the options are words
    openssl dgst "${@:2}" -sign rsa.pem -out sig binary && q key verify rsa --in binary --signature sig $1
}
has_hmac() { # FILE
    # shellcheck disable=SC2002 # a pipe
    openssl dgst -sha256 -mac HMAC -macopt "hexkey:$secret" -binary -out sig "$1" &&
        cat "$1" | q key sign hmac | cmp - sig && q key verify hmac --in "$1" --signature sig
}

while read -r label type hash; do
    run make_pair "$label" "$type"
    check "$type signs with ${hash:-no hash}" signs "$label" binary '' ${hash:+"-$hash"}
done <<EOF
site ec:P-256 sha256
p384 ec:P-384 sha384
p521 ec:P-521 sha512
k1 ec:secp256k1 sha256
brainpool ec:brainpoolP320r1 sha384
ed ed25519
ed448 ed448
EOF
check "the public key is OpenSSL's" cmp <(q key public rsa | tee rsa.pub) <(openssl pkey -in rsa.pem -pubout)
run q key import rsa.pub --label rsa --id 70
check "RSA signs with PKCS#1 v1.5" signs rsa binary '' -sha256
check "and with PSS" signs rsa binary '--pss --hash SHA-512' -sha512 -sigopt rsa_padding_mode:pss
check "an empty file is signed" signs site empty '' -sha256
check "Ed25519 signs a large file" signs ed large ''
check "the result names the command that verifies" prints 'openssl dgst -sha384 ' q key sign p384 --in text --out sig
check "a pipe is told of another hash" prints 'ECDSA with sha384' sh -c '"$0" key sign p384 <text 2>&1 >sig' "$quadhsm"
check "OpenSSL's ECDSA is verified" verifies own-ec sha512 -algorithm ec -pkeyopt ec_paramgen_curve:P-521
check "so is its Ed25519" verifies own-ed - -algorithm ed25519
check "its RSA" verifies_rsa '' -sha256
check "and its PSS with the longest salt" verifies_rsa --pss -sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:max
check "an HMAC of nothing is OpenSSL's" has_hmac empty
check "so is that of a large pipe" has_hmac large
if openssl list -signature-algorithms | grep -q ML-DSA; then
    run make_pair ml ml-dsa-44
    run make_pair slh slh-dsa-sha2-128f
    check "ML-DSA signs 1 MiB" signs ml mib ''
    check_refused "but not more" 1 'at most 1 MiB' q key sign ml --in mib+1 --out sig
    check "SLH-DSA signs" signs slh binary ''
    post_quantum=ml
else
    skip_part "the post-quantum keys" "this OpenSSL has no ML-DSA"
fi

run q key sign site --in text --out sig
check_refused "other data gives the status 1" 1 'signature is invalid' q key verify site --in binary --signature sig
check_refused "so does an empty signature" 1 'signature is invalid' q key verify rsa --in text --signature empty
check_refused "and a huge one" 1 'signature is invalid' q key verify hmac --in text --signature large
check_refused "two inputs cannot share a pipe" 2 'both come from standard input' q key verify site --signature -
check_refused "PSS is for RSA" 2 'leave --pss out' q key sign site --pss --out new
check_refused "a public key does not sign" 1 'only a public key' q key sign own-ec --out new
check_refused "a curve does not encrypt" 1 'name an AES or RSA key' q key encrypt site --out new
run q key generate --type aes:192 --label other
check_refused "an AES key for encryption does not sign" 1 'CKA_SIGN is false' q key sign other --out new
check_refused "a secret key has no public half" 1 'no public half' q key public aes
check_refused "a folder is no input" 1 'Is a directory' q key sign site --in . --out new

# ---- which key, which mechanism, who

pin_then_data() { # LABEL FILE
    { cat "$pins/cu" && echo && cat "$2"; } >both &&
        q key sign "$1" --role cu --pin-file - <both >sig && q key verify "$1" --in "$2" --signature sig
}
check "cu gives its PIN in the first line of the data" pin_then_data site binary
check "also for a file that is read in place" pin_then_data ed large
check_refused "a reader that takes more is refused" 2 'only the first line' q key sign site --pin-file /dev/stdin --out new
private=$(q key show site --json | python3 -ISc 'import json, sys
print(*[key["object"] for key in json.load(sys.stdin) if "private" in key["type"]])')
run q key sign "$private" --in text --out sig
check "a private key verifies without its public half" q key verify "$private" --role cu --pin-file "$pins/cu" --in text --signature sig
run q key generate --type aes:128 --label k1
run nodes_catch_up alpha beta
check_refused "a label of two keys lists them" 1 '^  [0-9a-f]{16}  AES 128' q key sign k1 --out new
lists_ids() { # LABEL
    diff <(q key sign "$1" --out new 2>&1 | awk 'NR > 1 { print $1 }' | sort) <(q key list | awk -v label="$1" '$2 == label { print $1 }' | sort)
}
check "by the ids of the list of keys" lists_ids k1
run q key generate --type ed25519 --label twin --id 75
run module --keypairgen --key-type EC:prime256v1 --id 75 --label twin --usage-sign
run nodes_catch_up alpha beta
check_refused "or by their objects, if the ids are equal" 1 '[0-9a-f]{32}  EC private' q key sign twin --out new

run module --keypairgen --key-type EC:prime256v1 --id 71 --label only --usage-sign --allowed-mechanisms ECDSA-SHA384
run q key public only --out only.pub
check "CKA_ALLOWED_MECHANISMS chooses the hash, also for a large file" signs only large '' -sha384
check_refused "and refuses another" 1 'CKM_ECDSA_SHA256.*CKA_ALLOWED_MECHANISMS' q key sign only --hash sha256 --out new
run module --keypairgen --key-type EC:prime256v1 --id 72 --label always --usage-sign --always-auth
run q key public always --out always.pub
check "a key with CKA_ALWAYS_AUTHENTICATE signs" signs always text '' -sha256

# ---- encryption

rsa_both_ways() { # FILE
    q key encrypt rsa <"$1" | openssl pkeyutl -decrypt -inkey rsa.pem "${oaep[@]}" | cmp - "$1" &&
        openssl pkeyutl -encrypt -pubin -inkey rsa.pub "${oaep[@]}" -in "$1" | q key decrypt rsa | cmp - "$1"
}
aes_both_ways() { # FILE OPENSSL-OPTION...
    q key encrypt aes --in "$1" --out "$1.cms" &&
        openssl cms -decrypt -binary -inform DER -secretkey "$secret" -in "$1.cms" -out plain && cmp plain "$1" &&
        q key decrypt aes --in "$1.cms" --out plain && cmp plain "$1" &&
        openssl cms -encrypt -binary -secretkey "$secret" -secretkeyid 01 -outform DER -in "$1" "${@:2}" |
        q key decrypt aes >plain && cmp plain "$1"
}
# Neither a file nor a pipe gets a byte.
gives_nothing() { # FILE REASON
    echo old >plain
    fails_with 1 "$2" q key decrypt aes --in "$1" --out plain && [ "$(cat plain)" = old ] && [ "$(echo plain*)" = plain ] &&
        fails_with 1 "$2" eval 'q key decrypt aes >piped' <"$1" && [ ! -s piped ]
}
head -c 190 large >bytes190
head -c 191 large >bytes191
check "RSA-OAEP takes 190 bytes" rsa_both_ways bytes190
check_refused "and names this limit" 1 'at most 190 bytes' q key encrypt rsa --in bytes191 --out new
run openssl pkeyutl -encrypt -pubin -inkey rsa.pub -in text -out pkcs1
check_refused "another padding is told the right one" 1 'rsa_padding_mode:oaep' q key decrypt rsa --in pkcs1
check "AES encrypts nothing" aes_both_ways empty -aes-256-gcm
check "binary data" aes_both_ways binary -aes-128-gcm
check "and a large file" aes_both_ways large -aes-256-gcm -stream
check "only the owner reads the plaintext" prints '^600$' stat -c %a plain
{ head -c 5000 large.cms && printf 'sixteen new bytes' && tail -c +5018 large.cms; } >changed
head -c -1 binary.cms >short
check "a changed message gives no plaintext" gives_nothing changed 'was changed after its encryption'
check "nor does one that is cut off" gives_nothing short 'cut off'
check_refused "another key is told the right one" 1 'names the key with id 73' q key decrypt other --in binary.cms
check_refused "and how to name a version" 1 'NAME:vN' q key decrypt other --in binary.cms
check_refused "other data is told the format" 1 'not a CMS AuthEnvelopedData' q key decrypt aes --in text
check "AES-192 works in a pipe" cmp <(q key encrypt other <binary | q key decrypt other) binary

# ---- outputs

owner_after() { # MODE-OF-THE-FOLDER
    chmod "$1" service && chown 65534:65534 service/plain &&
        q key decrypt aes --in binary.cms --out service/plain >/dev/null && stat -c %u:%g service/plain
}
mkdir service && touch service/plain
if [ "$(id -u)" = 0 ] && chown 65534:65534 service/plain 2>/dev/null; then
    check "--out keeps a file's owner and group" prints '^65534:65534$' owner_after 755
    check "except in a folder where anybody could have made it" prints '^0:' owner_after 1777
    check "a group's sticky folder is no such place" prints '^65534:65534$' owner_after 1770
    chmod 1777 service && mkfifo -m 666 service/pipe && install -m 666 /dev/null service/open && ln -s ../victim service/link &&
        echo kept >victim && chown -h 65534 service/{pipe,open,link}
    exec {stranger}<>service/pipe
    run mkdir service/theirs && run ln service/pipe service/theirs/pipe && run install -o 65534 /dev/null service/theirs/plain
    run chown 65534 service/theirs && run ln -s service/pipe to-pipe && run ln -s "$PWD/service/link" to-link
    for path in service/pipe to-pipe service/theirs/pipe; do
        check_refused "another user's pipe there gets no plaintext as $path" 1 'another user could have put it there' \
            q key decrypt aes --in <(q key encrypt aes <text) --out "$path"
    done
    check_refused "also from inside their folder" 1 'another user could have put it there' \
        eval '(cd service/theirs && q key decrypt aes --in <(q key encrypt aes <../../text) --out pipe)'
    run chown 65534 service
    check_refused "or if a user namespace shows them and root as one user" 1 'another user could have put it there' \
        q key decrypt aes --in <(q key encrypt aes <text) --out service/pipe
    run chown 0 service
    exec {stranger}<&-
    run q key decrypt aes --in binary.cms --out service/theirs/plain
    check "nor does a file in such a folder stay theirs" prints '^0$' stat -c %u service/theirs/plain
    run q key encrypt aes --in text --out to-link
    check "an own link does not lead through theirs" grep -qx kept victim
    run q key encrypt aes --in text --out service/open
    check "such a file does not pass on its mode" test "$(stat -c %a service/open)" != 666
    q key encrypt aes --in text --out service/link >/dev/null 2>&1
    check "and such a link is not followed" grep -qx kept victim
fi
ln -s text link
check_refused "--out is not the input" 2 'file that this command reads' q key encrypt aes --in text --out link
check_refused "nor the PIN" 2 'file that this command reads' q key sign site --in text --out "$pins/co"
check_refused "a full disk is reported" 1 'No space' q key encrypt aes --in text --out /dev/full
into_short_pipe() { # ARGUMENT...
    q "$@" | head -c 1 >/dev/null
    return "${PIPESTATUS[0]}"
}
check_refused "a reader that ends early is no fault of a node" 1 'standard output: Broken pipe' into_short_pipe random 100000000
check_refused "nor when it reads a ciphertext" 1 'standard output: Broken pipe' into_short_pipe key encrypt aes --in large
check_refused "a terminal gets no signature" 2 'garble' on_terminal key sign site --in text
asks_for_data() { on_terminal "$@" <<<$'\004' | grep 'end it with Ctrl-D'; }
refuses_at_once() { fails_with 2 garble on_terminal "$@" <<<$'\004' && not grep 'end it with Ctrl-D' "$work/printed"; }
check "and is then not asked for data" refuses_at_once key sign site
check "as it is with --out" asks_for_data key sign site --out typed.sig
check_refused "a terminal gets no binary plaintext" 2 'garble' on_terminal key decrypt aes --in binary.cms
run q key encrypt aes --in text --out text.cms
check "but text" prints '^a line' on_terminal key decrypt aes --in text.cms
check "no refusal has left a file" test ! -e new
signs_json() {
    q key sign p384 --in text --json >json && [ "$(field mechanism <json)" = CKM_ECDSA_SHA384 ] &&
        field signature <json | base64 -d >sig && q key verify p384 --in text --signature sig --json | grep '"valid": true'
}
check "JSON has the signature in Base64" signs_json

# ---- requests and certificates

subject='/C=DE/O=Müller \/ Söhne/OU=a+OU=b/CN=www.example.com'
names_of() { openssl req -in "$1" -noout -subject -nameopt utf8,show_type; }
requests() { # LABEL OPTION...
    q key request "$@" --out csr && openssl req -in csr -noout -verify 2>&1 | grep 'verify OK' &&
        q key request "$@" --self-signed --out crt && openssl verify -check_ss_sig -CAfile crt crt
}
issues() {
    q key request rsa --self-signed --ca --days 2 --subject 'O = Example, CN = Root' --out ca.crt &&
        openssl verify -x509_strict -check_ss_sig -CAfile ca.crt ca.crt &&
        openssl x509 -in ca.crt -checkend 170000 &&
        fails_with 1 "will expire" openssl x509 -in ca.crt -checkend 173000 &&
        q key request site --subject "$subject" --san www.example.com,IP:::1 --san a@example.com >site.csr &&
        openssl x509 -req -in site.csr -CA ca.crt -CAkey rsa.pem -copy_extensions copy -out site.crt &&
        openssl verify -CAfile ca.crt -verify_hostname www.example.com -verify_ip ::1 -verify_email a@example.com site.crt
}
is_beside() {
    q key import site.crt --label site && nodes_catch_up alpha beta &&
        [ "$(q key show site --json | grep '"id"' | uniq -c | awk '{ print $1 }')" = 3 ]
}
for arguments in rsa 'rsa --pss' p521 ed ${post_quantum:-}; do
    # shellcheck disable=SC2086 # a label and an option
    check "a request and a certificate of $arguments" requests $arguments
done
check "a certificate of an authority issues one for a request" issues
run openssl req -new -key rsa.pem -utf8 -subj "$subject" -out own.csr
check "the subject is OpenSSL's" cmp <(names_of site.csr) <(names_of own.csr)
check "the certificate is stored with the id of the key" is_beside
check "the label still names one key" signs site text '' -sha256
check_refused "a request has no lifetime" 2 'give --self-signed' q key request site --days 9
run q key import ca.crt --label authority
check_refused "a certificate is not taken for a missing name" 1 'type ".*certificate", but no key' q key public authority
for name in 'otherName:1.2.3;UTF8:ann@example.com' 10.0.0.256; do
    check_refused "$name is not taken for another kind of name" 2 'not an alternative name' q key request site --san "$name"
done
check_refused "a wrong subject is a usage error" 2 'unknown attribute "X"' q key request site --subject /X=1

# ---- random bytes

check "there are 32 random bytes by default" prints '^[0-9a-f]{64}$' q random --hex
check "a terminal gets digits" prints '^[0-9a-f]{2}.$' on_terminal random 1
check "Base64 is whole beyond one request" prints '^70001$' sh -c '"$0" random 70001 --base64 | base64 -d | wc -c' "$quadhsm"
check "two calls differ" eval 'q random >random.1 && q random >random.2 && not cmp random.1 random.2'
check "JSON has 1 MiB" sh -c '"$0" random 1048576 --json >json' "$quadhsm"
check_refused "but not more" 1 'at most 1 MiB' q random 1048577 --json
check_refused "1 GiB is the limit" 2 'from 1 to 1073741824' q random 1073741825
check_refused "which is accepted" 1 'No space' q random 1073741824 --out /dev/full

# ---- rules, and a failover

run officer partition rules apps --mechanisms SHA384_RSA_PKCS_PSS,EDDSA
run nodes_catch_up alpha beta
check "the partition's rule chooses the mechanism" signs rsa text '' -sha384 -sigopt rsa_padding_mode:pss
check_refused "or names the missing one" 1 'CKM_AES_KEY_WRAP.*rule "mechanisms"' q key encrypt aes --out new

# The command reads its data only after the login, so the first write returns when the command has a node.
signs_during_failover() {
    local signer

    { cat large && touch written && wait_for 60 test -e rolled && cat text; } | q key sign ed --out late.sig &
    signer=$!
    soon test -e written && pair_roll 0
    touch rolled
    wait "$signer" && not process_runs beta && cat large text >whole &&
        openssl pkeyutl -verify -rawin -pubin -inkey ed.pub -sigfile late.sig -in whole
}
check "each node dies once while the command signs" signs_during_failover
finish
