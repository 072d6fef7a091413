#!/bin/bash
# What the owner sees of the keys that programs make and use: origins, the doctor's counts, `key restrict`, and repeated
# IVs of zeroes. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
need python3 openssl
[ "${QH_SANITIZE:-no}" = no ] || skip "Python cannot load a sanitized library"

script=$(realpath "$(dirname "$0")/../gateway/zero_iv.py")
ways=(single long batch parts message wrap session sixteen ccm)
harmless=(counter cbc refused diversified)

program_of() ( # MODULE-BUILD WAY[=LABEL]...
    cd "$work" && python3 -B "$script" "$bin" "$@"
)
program() { program_of "$bin" "$@"; }
settle() { nodes_catch_up alpha beta; }
doctor() { "$quadhsm" doctor "$@" || true; }
objects() { sed -n 's/.*"object": "\([0-9a-f]*\)".*/\1/p' | sort; }
id_of() { key show "$1" --json | objects; }
export_key() { key export "$1" --wrapped --wrapping-key wrap --out "$work/exported"; }

# Succeeds if the status names exactly these keys.
noticed() { # LABEL...
    local label

    diff <(for label in "$@"; do id_of "$label"; done | sort) <("$quadhsm" cluster status --json | objects)
}

run cluster_pair --witness
run partition_make apps
run settle

# ---- origins

run key generate --type ec:P-256 --label pair --extractable
run key generate --type aes:256 --name data --extractable
run key rotate data
head -c 32 /dev/urandom >"$work/secret"
run key import "$work/secret" --secret aes --label unwrapped
run program create={loose,open,fixed,wrap} derive=wrap copy=data
run settle
for label in pair data:v1 data:v2 copy; do
    check "$label was generated" prints 'origin +generated in the cluster$' key show "$label"
done
check "a created key was imported" prints 'origin +imported$' key show open
check "and so was an unwrapped one" prints '"origin": "imported"' key show unwrapped --json
run openssl req -x509 -newkey ed25519 -nodes -keyout /dev/null -subj /CN=alias -out "$work/alias.pem"
run key import "$work/alias.pem" --label alias --id 0a0b
run settle
check "a certificate points to its key" prints 'key show 0a0b' key show alias
check "and does not speak for it" prints_no extractable key show alias
check "a derived key was not imported" prints 'origin +derived' key show derived
check "the list has the origins" prints '"origin": "derived"' key list --json

# ---- the counts, and key restrict

check "the doctor counts keys without a login, but no public keys" prints '^notice +1 key of partition apps .* login' doctor
check "and extractable ones" prints '^notice +6 keys of partition apps can be exported' doctor
check "the list has the former" [ "$(key list --public-access --json | objects)" = "$(id_of open)" ]
check "and the latter" [ "$(key list --extractable --json | objects | wc -l)" -eq 6 ]
check "RSA and EC keys do not stop libp11" prints_no libp11 doctor
run key generate --type ed25519 --label edwards
run settle
check "an Ed25519 key does" prints '^notice +partition apps has a key that is neither RSA nor EC.*libp11' doctor
run officer client enroll screen --monitor --out "$work/screen"
run settle
check "a monitor gets no counts" prints_no 'of partition apps can' doctor --config "$work/screen/client.yaml"

check_refused "cu restricts nothing" 1 'restricting key' \
    "$quadhsm" key restrict pair --yes --partition apps --role cu --pin-file "$pins/cu"
check_refused "an unmodifiable key gets advice" 1 'CKA_MODIFIABLE.*--export never' key restrict fixed --yes
check "co needs no approval" prints 'pair is now unextractable' key restrict pair --yes
check "a repetition asks nothing" prints 'was already unextractable' key restrict pair
check "the trail has the change" soon prints 'EXTRACTABLE|extractable' officer audit list --operation set_attributes
run officer backup keep 7d
run settle
run key rotate data
run settle
run key destroy data:v3 --yes
run settle
check "restricting a name points to a stored copy" prints "key restrict $(id_of copy)" key restrict data --yes
run settle
check "so does a repetition for its version" prints "key restrict $(id_of copy)" key restrict data:v2
check "a version that was destroyed meanwhile returns with a reminder" prints 'key restrict' \
    approved "$quadhsm" key undelete data --partition apps --pin-file "$pins/po"
run settle
check "and is restricted then" prints 'data is now unextractable' key restrict data --yes
run key rotate data
run settle
for label in pair data:v1 data:v2 data:v3 data:v4 copy; do
    check_refused "$label stays in the cluster" 1 'EXTRACTABLE|extractable' export_key "$label"
done
check "the count follows" prints '^notice +3 keys of partition apps can be exported' doctor

# ---- IVs of zeroes

# One node serves at a time, so the notice of its last key shows that it has dealt with the earlier uses.
run node_stop beta
run soon key generate --type aes:256 --label elected
run program "${ways[@]}" "${harmless[@]}" "${harmless[@]}" single=last single=last
check "one use is no notice" soon noticed last
run node_restart beta
run settle
run node_stop alpha
run soon key generate --type aes:256 --label elected
run program "${ways[@]}"
check "a second one at another node is" soon noticed last "${ways[@]}"
run node_restart alpha
run settle
check "the cluster is still healthy" soon prints '  healthy' "$quadhsm" cluster status
check "the status says what to do" soon prints 'dialect: cloudhsm.*quadhsm key rotate' "$quadhsm" cluster status
check "the doctor names the key" soon prints "^notice +key $(id_of last) .*IV of zeroes" doctor

run key generate --type aes:256 --label "two words"
run settle
check_refused "a label that is no name gets advice" 1 'key name .* NAME' key rotate "two words"
run key rotate "$(id_of last)"
run approved key state single deactivated --yes
run key destroy long --yes
check "the notice ends when the key no longer encrypts" soon noticed "${ways[@]:2}"

if released_find ccef57a9; then
    run program_of "$released" parts=old parts=old
    check "a released module is noticed" soon noticed old "${ways[@]:2}"
else
    skip_part "a released module" "$released"
fi

run partition_make other
run client_make stranger other
run settle
check "an application of another partition is not told" prints_no 'partition apps' doctor --config "$work/stranger/client.yaml"
run officer partition rules apps --export never
run settle
check "keys that no rule lets out are not counted" prints_no 'can be exported' doctor
finish
