# What the scenarios of this folder share: a treasure in the cluster, and the search for it where it must not be.
# Sourced by bash, not run.
# shellcheck shell=bash disable=SC2034
# shellcheck source=tests/operate/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../operate/lib.sh"

module=$bin/.libs/libquadhsm-pkcs11.so
search=$bin/tests/integration/qh-grep-memory
treasure=$work/treasure.key # a known AES key, which is in the partition apps as "treasure"

as_co() { # OPTION...: pkcs11-tool as the crypto officer
    pkcs11-tool --module "$module" --token-label "$partition" --login --pin "$(cat "$pins/co")" "$@"
}

treasure_use() {
    as_co --encrypt --mechanism AES-CBC-PAD --iv 000102030405060708090a0b0c0d0e0f --id 77 \
        --input-file "$so_password" --output-file "$work/encrypted"
}

# Makes the partition apps with the treasure in it, which a node has open afterwards.
treasure_make() {
    head -c 32 /dev/urandom >"$treasure" && partition_make apps &&
        as_co --write-object "$treasure" --type secrkey --key-type AES:32 --label treasure --id 77 && treasure_use
}

# Is this text in a file of the folder, as it is, in UTF-16 or as hexadecimal digits? Prints where.
has_text() { # FOLDER TEXT
    [ -d "$1" ] || return 2
    python3 - "$1" "$2" <<'END2'
import os, sys

forms = [sys.argv[2].encode(), sys.argv[2].encode("utf-16-le"), sys.argv[2].encode().hex().encode()]
found = []
for folder, _, names in os.walk(sys.argv[1]):
    for path in (os.path.join(folder, name) for name in names):
        if os.path.isfile(path) and any(form in open(path, "rb").read() for form in forms):
            found.append(path)
print(*found, sep="\n")
sys.exit(not found)
END2
}

# No secret and no name of a user's is in the folder. Counts a check for each. Random bytes or Base64 may contain a
# short word by chance, so each has at least eight letters.
check_hidden() { # WHERE FOLDER [WORD...]
    local word

    check_refused "no key is $1" 1 none "$search" "$treasure" --dir "$2"
    for word in treasure "$(cat "$pins/co")" "$(cat "$pins/po")" "$(cat "$so_password")" "${@:3}"; do
        check "nor is \"$word\"" not has_text "$2" "$word"
    done
}
