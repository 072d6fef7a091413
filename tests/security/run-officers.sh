#!/bin/bash
# One security officer alone cannot take the cluster over when approvals are on: no way out for keys, no new officer, no
# other policy. Two of three can, and they replace the third one, who then can do nothing. Ends with "N passed, N
# failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/security/lib.sh
. "$(dirname "$0")/lib.sh"
need openssl pkcs11-tool

as() { # NAME COMMAND...: as this officer
    "$quadhsm" "${@:2}" --user "$1" --password-file "$work/$1.password"
}
new_key() { # NAME
    printf 'the password of %s' "$1" >"$work/$1.password"
    openssl genpkey -algorithm ed25519 -out "$work/$1.pem" && openssl pkey -in "$work/$1.pem" -pubout -out "$work/$1.pub"
}
waits() { # SENTENCE COMMAND...: it is refused until officers have signed
    check_refused "$1" 1 'approval [0-9a-f]+ needs 2 more signatures' "${@:2}"
    approval=$(grep -oE 'approval [0-9a-f]{8,}' "$work/check.out" | head -n 1 | cut -d' ' -f2)
}
sign() { # NAME
    "$quadhsm" approval sign "$approval" --key "$work/$1.pem" --yes
}

run cluster_single
run treasure_make
run officer backup key --out "$work/recovery.txt"
for name in ann bob eve dan; do
    run new_key "$name"
done
for name in ann bob eve; do
    check "$name becomes an officer" officer user add "$name" --role so --key "$work/$name.pub" --new-password-file "$work/$name.password"
done
check "nobody shares a password any more" officer user remove --role so --yes
check "two of them have to approve" as ann approval policy --needed 2 --for all

# --- eve alone
waits "eve alone deletes no partition" as eve partition delete apps --force --yes
waits "lets no key out" as eve partition policy apps --export clear
waits "makes no recovery secret, which opens all backups" as eve backup key --replace --out "$work/eve.txt"
waits "gets no token, with which a node of her own would get all keys" as eve cluster token --out "$work/eve.token"
waits "changes no policy" as eve approval policy --needed 0
waits "and adds no officer" as eve user add dan --role so --key "$work/dan.pub" --new-password-file "$work/dan.password"

# --- two of three
check "ann signs this one" sign ann
sign ann >"$work/again" 2>&1 # counts once
check_refused "one is not enough" 1 'needs 1 more' as eve user add dan --role so --key "$work/dan.pub" --new-password-file "$work/dan.password"
check "bob signs it" sign bob
check "then dan becomes an officer" as eve user add dan --role so --key "$work/dan.pub" --new-password-file "$work/dan.password"
check_refused "once" 1 'the role has a user of this name' as eve user add dan --role so --key "$work/dan.pub" --new-password-file "$work/dan.password"

# --- eve leaves
waits "eve's removal needs two others" as ann user remove eve --role so --yes
run sign ann
run sign dan
check "they remove her" as ann user remove eve --role so --yes
check_refused "her password opens nothing any more" 4 'no user of this name' as eve partition create more
waits "what two have to approve" as ann partition delete apps --force --yes
check_refused "she does not approve" 1 'not made with the key of an officer' sign eve
check "the keys are still there" treasure_use
finish
