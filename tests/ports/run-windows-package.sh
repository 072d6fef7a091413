#!/bin/bash
# The zip file for Windows under Wine, as doc/guides/windows.md uses it: its files, quadhsm.exe, and a program on the
# library. Names have blanks and characters that no single code page has.
#
# Reads top_builddir. Ends with "N passed, N failed".
with_network() {
    windows_package
}
# shellcheck source=tests/ports/wine.sh
. "$(dirname "$0")/wine.sh"
need python3 unzip
folder="$work/Schlüssel 鍵"
# Wine's name of that folder.
there=$(windows_path "$folder")
mkdir "$folder"

exe() { # ARGUMENT...
    replicated wine "$installed/quadhsm.exe" "$@"
}

exe_key() { # ACTION [ARGUMENT...]
    exe key "$1" --pin-file "$there\\pin.txt" "${@:2}"
}

imports_only_system() { # FILE
    local imports

    imports=$(x86_64-w64-mingw32-objdump -p "$1" | sed -n 's/^.DLL Name: //p')
    grep -qi kernel32 <<<"$imports" &&
        not grep -viE '^(kernel32|ntdll|msvcrt|advapi32|ws2_32|user32|shell32|crypt32|bcrypt|api-ms-win-core-.*)\.dll$' <<<"$imports"
}

exports() { # FILE
    x86_64-w64-mingw32-objdump -p "$1" | sed -n '/Name Pointer\] Table/,/^$/s/^.\[ *[0-9]*\] //p'
}

exports_as_on_linux() { # DLL SHARED-OBJECT
    diff <(exports "$1" | sort) <(nm -D --defined-only "$2" | awk '$2 == "T" { sub(/@.*/, ""); print $3 }' | sort)
}

verifies() { # SIGNATURE
    openssl dgst -sha256 -verify "$folder/public.pem" -signature "$1" "$folder/data"
}

signs_through_pipes() {
    { cat "$pins/co" && printf '\r\n' && cat "$folder/data"; } | exe key sign "Ключ 1" --pin-file - | cat >"$work/piped.sig" &&
        verifies "$work/piped.sig"
}

# Decryption keeps so much data from a pipe in a temporary file.
round_trip_through_pipes() {
    head -c 20000000 /dev/urandom >"$work/large" &&
        exe_key encrypt secret <"$work/large" | exe_key decrypt secret | cmp - "$work/large"
}

typed() { # PROMPT ANSWER ... -- ARGUMENT...
    python3 "$top_srcdir/tests/ports/windows/typist.py" "$@"
}

start_wine
windows_install
start_nodes

# ---- the files

for file in "$installed"/*.{dll,exe}; do
    check "${file##*/} imports only system libraries" imports_only_system "$file"
done
check "the module exports what it does on Linux" exports_as_on_linux "$installed/quadhsm-pkcs11.dll" "$MODULE"
check "so does the library" exports_as_on_linux "$installed/quadhsm.dll" "$bin/.libs/libquadhsm.so"
check "the file has the key storage provider, its command and its check" ls "$installed"/{quadhsm-ksp.{dll,exe},check-ksp.ps1}
check "the package names its OpenSSL, with Debian's revision" grep -E '^openssl 3\.5\.[0-9]+-' "$installed/VERSIONS.txt"
check "the command has that version" grep -aqF "$(awk -F '[ -]' '$1 == "openssl" { print $2 }' "$installed/VERSIONS.txt")" "$installed/quadhsm.exe"
for library in jansson libsodium libyaml openssl protobuf-c; do
    check "its SBOM has Debian 13's $library" \
        prints "\"pkg:deb/debian/$library@.*debian-13" python3 -m json.tool "$installed/quadhsm-client.cdx.json"
    check "the licence of $library is there" grep -i '^License:' "$installed/licenses/$library.txt"
done

# ---- a new client

unset QUADHSM_CONFIG
check_refused "without a configuration the command names both places" 1 \
    'AppData.*Quadhsm.client.yaml nor C:.ProgramData.Quadhsm.client.yaml' exe client check
check "it requests a certificate, and tells of partitions" prints 'add --partition' \
    exe client request win --dir "$there\\new\\client\\" --out "$there\\win.csr"
client=$folder/new/client
check "the key is private" is_private "$client/client.key"
check_refused "a request is not overwritten" 1 'exists already' \
    exe client request win --dir "$there\\new\\client" --out "$there\\win.csr"
run replicated as_officer officer client enroll win --partition interop --csr "$folder/win.csr" --out "$work/enrolled"
# Editors for Windows add a byte order mark and carriage returns.
echo 'timeout_ms: 60000' >>"$work/enrolled/client.yaml"
for file in ca.crt client.crt client.yaml; do
    sed -e '1s/^/\xef\xbb\xbf/' -e 's/$/\r/' "$work/enrolled/$file" >"$client/$file"
done
printf '\xef\xbb\xbf%s\r\n' "$PIN" >"$folder/pin.txt"
export QUADHSM_CONFIG=$there\\new\\client\\client.yaml
check "it finds the client in order" prints '"status": "OK"' exe client check --json
check "no check has another result" not grep -E '"status": "[^O]' "$work/printed"
chmod o+r "$client/client.key"
check "it warns of a key that every user can read" prints 'every user of this machine may read .*client.key' exe client check
chmod o-r "$client/client.key"
mv "$client/ca.crt" "$work"
check_refused "it names a missing file" 1 'cannot read .*Schlüssel 鍵.new.client.ca.crt: No such file' exe client check
mv "$work/ca.crt" "$client"

# ---- keys

{ printf 'a\n\r\n\x1a\0' && head -c 100000 /dev/urandom; } >"$folder/data"
check "it makes a key" exe_key generate --type rsa:2048 --label "Ключ 1"
check "the label is the same on Linux" prints 'Ключ 1' as_officer key list
check "it lists keys" prints 'Ключ 1.*2048' exe_key list
for encoding in UTF-16 UTF-16BE; do
    printf '%s\r\n' "$PIN" | iconv -t "$encoding" >"$folder/wide.txt"
    check_refused "it does not try a PIN in $encoding" 1 'UTF-16, and was not tried' \
        exe key list --pin-file "$there\\wide.txt"
done
check "it writes a public key" exe_key public "Ключ 1" --out "$there\\public.pem"
echo old >"$folder/data.sig"
check "it signs a file, and replaces the old signature" exe_key sign "Ключ 1" --in "$there\\data" --out "$there/data.sig"
check "OpenSSL verifies the signature" verifies "$folder/data.sig"
check "the standard streams are binary" signs_through_pipes
check_refused "it refuses a signature of other data" 1 'the signature is invalid' \
    exe_key verify "Ключ 1" --in "$there\\win.csr" --signature "$there\\data.sig"
check_refused "it does not overwrite its input" 2 'a file that this command reads' \
    exe_key sign "Ключ 1" --in "$there\\data" --out "$there\\new\\..\\DATA"
check "it makes a certificate request, with a hint for cmd.exe" prints 'label "Ключ 1"' \
    exe_key request "Ключ 1" --subject CN=example --out "$there\\key.csr"
check "OpenSSL verifies the request" prints 'verify OK' openssl req -verify -noout -in "$folder/key.csr"
run exe_key generate --type aes:256 --label secret
check "it encrypts and decrypts 20 MB in pipes" round_trip_through_pipes
run exe_key encrypt secret --in "$there\\data" --out "$there\\data.cms"
run exe_key decrypt secret --in "$there\\data.cms" --out "$there\\plain"
check "a decrypted file is private" is_private "$folder/plain"
byte_invert "$folder/data.cms" 5000
check_refused "it refuses a changed message" 1 'was changed after its encryption' \
    exe_key decrypt secret --in "$there\\data.cms" --out "$there\\forged"
check "no part of it is left" not compgen -G "$folder/forged*"
run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=old -keyout "$work/old.key" -out "$work/old.crt"
run openssl pkcs12 -export -legacy -inkey "$work/old.key" -in "$work/old.crt" -passout "file:$pins/cu" -out "$folder/old.pfx"
check "it imports a PFX file with old ciphers" exe_key import "$there\\old.pfx" --label old --passphrase-file "$pins/cu"
check_refused "it says where the other commands are" 2 'Run the others on Linux' exe status
check "it does not list a command that needs a node's machine" prints_no 'client renew' exe client --help
check_refused "and says where that one is" 2 'Run the others on Linux' exe client renew win --dir "$there"
check "its help says where the manual pages are" prints 'on Linux, which also has the manual pages' exe key list --help
check_refused "it does not write to a folder" 1 'Is a directory' \
    exe_key sign "Ключ 1" --in "$there\\data" --out "$there"
run cp "$work/check.out" "$work/said"
check "this error has no note on Linux" not grep 'on Linux' "$work/said"
check_refused "advice with a command of Linux says so" 4 'Run the others on Linux' exe_key list --user nobody

# ---- the console

printf 'Paßwort-鍵-1' >"$work/pin"
run replicated as_officer "$quadhsm" role passwd --partition interop --role co --pin-file "$pins/co" --new-pin-file "$work/pin"
check "it asks for a PIN and a confirmation on the console" prints 'key Ключ 1 is destroyed' \
    typed PIN 'Paßwort-鍵-1' 'yes/no' yes -- "$wine" "$installed/quadhsm.exe" key destroy "Ключ 1"
check "the PIN is not shown" not grep -F 'wort' "$work/printed"
check "the confirmation is shown" grep -E 'yes/no\] *yes' "$work/printed"

# ---- the machine's configuration, and a program on the library

unset QUADHSM_CONFIG
machine=$WINEPREFIX/drive_c/ProgramData/Quadhsm
remove_machine() { rm -rf "$machine"; }
at_end remove_machine
run cp -a "$client" "$machine"
check "the example of the library compiles with the package's files" x86_64-w64-mingw32-gcc-win32 -Wall -Wextra -Werror \
    -I"$installed/include" -o "$installed/sign.exe" "$top_srcdir/doc/examples/sign.c" -L"$installed/lib" -lquadhsm
QUADHSM_PIN=$(cat "$pins/cu") check "it signs with the machine's configuration" \
    prints '^by node (alpha|beta)' wine "$installed/sign.exe" interop old message
if chown 65534 "$machine" 2>/dev/null; then
    check_refused "a folder of another user is not trusted" 1 'is not used: .* not an administrator' exe client check
else
    echo "skipped: the folder of another user, because a user namespace has no second user; run the scenario as root"
fi
finish
