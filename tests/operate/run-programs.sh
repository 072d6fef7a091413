#!/bin/bash
# Programs log in at gateways with tokens and certificates, and each way to end a credential ends its logins.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"

caller=$bin/tests/integration/qh-caller
fake=$(faketime_find)
[ -n "$fake" ] || skip "libfaketime is not installed"

po_alone() { # ARGUMENT...
    "$quadhsm" "$@" --partition apps --pin-file "$pins/po"
}

as_po() { # ARGUMENT...
    approved po_alone "$@"
}

add() { # NAME USER OPTION...: keeps the id in NAME.id, and any token in NAME.token
    as_po credential add "$2" --role cu --json "${@:3}" >"$1.json" &&
        sed -n 's/.*"id": *"\([0-9a-f]*\)".*/\1/p' "$1.json" >"$1.id" &&
        sed -n 's/.*"token": *"\([^"]*\)".*/\1/p' "$1.json" >"$1.token"
}

at() { # CLIENT ARGUMENT...
    QUADHSM_CONFIG=$work/$1/client.yaml "$caller" "${@:2}"
}

hold() { # NAME CLIENT ARGUMENT...: a login that signs until it ends
    QUADHSM_CONFIG=$work/$2/client.yaml process_start "$1" "$caller" --hold "${@:3}" &&
        process_soon "$1" grep -q '^signed' "$work/$1.log"
}

has_ended() { # NAME
    soon grep -q '^ETICKET' "$work/$1.log" && not process_wait "$1"
}

grows() { # FILE SIZE
    [ "$(wc -c <"$1")" -gt "$2" ]
}

still_signs() { # NAME
    process_soon "$1" grows "$work/$1.log" "$(($(wc -c <"$work/$1.log") + 20))" && process_runs "$1"
}

issue() { # NAME COMMON-NAME ISSUER|- EXTENSION
    local -a by=(-CA "$3.crt" -CAkey "$3.key")

    [ "$3" != - ] || by=()
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 30 -subj "/CN=$2" -keyout "$1.key" \
        -out "$1.crt" -config /dev/null -addext "$4" "${by[@]}" && openssl x509 -in "$1.crt" -outform DER -out "$1.der"
}

cross_sign() { # NAME ISSUER [OPTION...]: another certificate for the key of "middle"
    openssl req -x509 -key middle.key -subj /CN=Middle -CA "$2.crt" -CAkey "$2.key" -config /dev/null \
        -addext basicConstraints=critical,CA:TRUE -outform DER -out "$1.der" "${@:3}"
}

in_team() { # ARGUMENT...: as the officer of another partition
    "$quadhsm" "$@" --role cu --partition team --pin-file "$pins/po"
}

team_id() { # USER OPTION...: adds a credential, and prints its id
    in_team credential add "$@" --json | sed -n 's/.*"id": *"\([0-9a-f]*\)".*/\1/p'
}

finds() { # FINDING
    prints "\"$1\"" "$quadhsm" cluster status --json
}

# A node can lose the note of a login that meets a change of the users, so these log in again.
names_clash() { # TEXT
    at gw chain db.der middle.der && prints "$1" "$quadhsm" cluster status
}

as_auditor() { # ARGUMENT...
    "$quadhsm" "$@" --partition apps --user iris --password-file "$pins/po"
}

logins_written() {
    officer audit list --operation credential_login --json >trail.json && grep -c '"operation"' trail.json
}

last_index() { # NODE
    node_status "$1" | sed -n 's/.*"last_index": *\([0-9]*\).*/\1/p' | grep .
}

flood_is_cheap() { # each of the two nodes may write 50 barriers in a second, and a few entries for other reasons
    local before after began=$SECONDS

    before=$(last_index alpha) && fails_with 1 ^EPIN at gw --times 2000 token wrong.token && after=$(last_index alpha) &&
        echo "$((after - before)) entries" && [ $((after - before)) -le $((30 + 100 * (SECONDS - began + 1))) ]
}

cd "$work" || exit 1
run cluster_pair
run partition_make apps
run officer partition rules apps --audit all
run key generate --type ec:P-256 --label site
run client_make plugin apps
run officer client enroll gw --gateway --partition apps --out gw
run officer client enroll gw2 --gateway --partition apps --out gw2
run issue root Root - basicConstraints=critical,CA:TRUE
run issue middle Middle root basicConstraints=critical,CA:TRUE
run issue db db.example middle extendedKeyUsage=clientAuth
run issue other other.example middle extendedKeyUsage=clientAuth
run issue server db.example middle extendedKeyUsage=serverAuth
run issue odd db.example middle 1.2.3.4=critical,ASN1:NULL
run issue self db.example - extendedKeyUsage=clientAuth
printf 'qht_%043d\n' 0 | tr 0 A >wrong.token

# ---- refusals before a login
run as_po user add bob --role cu --new-password-file "$pins/po"
run nodes_catch_up alpha beta
run "$quadhsm" key list --partition apps --user bob --pin-file "$pins/po"
check "the search for a user's role is no refused login" not prints user_login officer audit list --refused --operation user_login
check_refused "an unknown user is refused" 4 "no user of this name" "$quadhsm" key list --partition apps --user nobody --pin-file "$pins/po"
check "which is an event" soon prints user_login officer audit list --partition apps --operation user_login
check "a partition with keys is not deleted" fails_with 1 force officer partition delete apps --yes
check "which is an event too" soon prints partition_delete officer audit list --partition apps --refused

# ---- tokens
check "the list of clients shows a gateway" prints '^gw .* gateway' "$quadhsm" client list
check_refused "another client cannot be a gateway" 1 "no gateway" po_alone user add shop --role cu --gateway plugin
check "a program's user needs no password" po_alone user add shop --role cu --gateway gw
check_refused "one officer gives it no token" 1 "must approve" po_alone credential add shop --role cu --token
check "with an approval the command prints one" add first shop --token
check "the token logs in" prints "^shop cu apps $(cat first.id)" at gw token first.token
check_refused "a gateway that the user has not named is refused" 1 ^EPERM at gw2 token first.token
check "and the partition's trail says whose token it was" soon prints 'shop at gw2' officer audit list --partition apps --refused
check_refused "so is a client that is no gateway" 1 ^EPERM at plugin token first.token
check "wrong tokens do not load the log" flood_is_cheap
check "and lock nobody" at gw token first.token
check "the trail has the first of them, and only counts the others" prints '^[1-6]?[0-9]$' logins_written
check "the list has the day of the last use" soon prints '"used_unix_s": [0-9]' po_alone credential list --json
check "no credential is about to end" not finds credential_ends
run hold first gw token first.token
check "a token is replaced with an overlap" add second shop --token --replace "$(cat first.id)" --overlap 1h
check "the old token still logs in" at gw token first.token
run hold second gw token second.token
run as_po credential remove "$(cat first.id)" --yes
check "its removal ends its login" has_ended first
check "the trail says whose login was refused" soon prints 'shop at gw .* sign' officer audit list --refused --by-user shop
check "it does not end that of the other" still_signs second
check_refused "a removed token is unknown" 1 ^EPIN at gw token first.token
run add third shop --token --replace "$(cat second.id)" --overlap 1s
check "the end of an overlap ends a login" has_ended second
run add brief shop --token --lifetime 1s
check "a token ends at its time" soon fails_with 1 '^EPIN.*has expired' at gw token brief.token
check "and the status names it" prints "credential $(cat brief.id) of user shop in partition apps has ended" "$quadhsm" cluster status
run add ending shop --token --lifetime 1d
run add unused shop --token
check "a successor that nobody has used ends no warning" soon prints "credential $(cat ending.id) of user shop" "$quadhsm" cluster status

# ---- certificates and clients
run po_alone user add db --role cu --gateway gw
check_refused "a leaf is no authority" 1 "cannot issue" po_alone credential add db --role cu --authority db.crt --common-name x
run add ca db --authority root.crt --common-name db.example
check "a chain to the authority logs in" prints '^qhs_' at gw chain db.der middle.der
grep '^qhs_' printed >session.token
check "its session token logs in" prints "^db cu apps $(cat ca.id)" at gw token session.token
check_refused "the chain must be whole" 1 ^EPIN at gw chain db.der
check_refused "the name must fit" 1 ^EPIN at gw chain other.der middle.der
check_refused "the certificate must be for clients" 1 '^EPIN.*clientAuth' at gw chain server.der middle.der
check_refused "an unknown critical extension is named" 1 '^EPIN.*critical extension' at gw chain odd.der middle.der
check_refused "only the first certificate counts" 1 ^EPIN at gw chain self.der db.der middle.der
run issue foreign Foreign - basicConstraints=critical,CA:TRUE
run cross_sign stray foreign
run cross_sign fenced root -addext 'nameConstraints=critical,permitted;DNS:other.example'
check_refused "a violated name constraint is named" 1 '^EPIN.*subtree violation' at gw chain db.der fenced.der
check_refused "an issuer below another authority is not enough" 1 ^EPIN at gw chain db.der stray.der foreign.der
for order in "middle stray fenced" "stray foreign middle" "fenced stray middle" "stray fenced middle"; do
    read -ra issuers <<<"$order"
    check "cross-signed issuers log in as $order" prints "^db cu apps" at gw chain db.der "${issuers[@]/%/.der}"
done
run issue lower Lower middle basicConstraints=critical,CA:TRUE
run issue deep db.example lower extendedKeyUsage=clientAuth
check "also higher up in the chain" prints "^db cu apps" at gw chain deep.der lower.der fenced.der middle.der
check_refused "and hide no flaw of the certificate" 1 '^EPIN.*clientAuth' at gw chain server.der stray.der middle.der
run add single db --certificate self.crt
check "a single certificate logs in" prints "^db cu apps $(cat single.id)" at gw chain self.der
check_refused "it stands for one user" 1 "already" po_alone credential add shop --role cu --certificate self.crt

# ---- one certificate, one user
run officer partition create team
run officer role init --partition team --role po --new-pin-file "$pins/po"
run officer client grant gw --partition team
run in_team user add rival --gateway gw
cat root.crt db.crt middle.crt >chain.pem
cat root.crt middle.crt other.crt >other.pem
run issue second Second - basicConstraints=critical,CA:TRUE
run issue third Third - basicConstraints=critical,CA:TRUE
run issue far far.example third extendedKeyUsage=clientAuth
run openssl crl2pkcs7 -nocrl -certfile second.crt -certfile third.crt -outform DER -out bundle.p7b
run openssl req -x509 -newkey rsa:2047 -noenc -subj /CN=strong -keyout strong.key -out strong.crt
run openssl req -x509 -newkey rsa:1024 -noenc -subj /CN=weak -keyout weak.key -out weak.crt
check "a certificate that another user's authority covers is refused" fails_with 1 "stands for one user" \
    in_team credential add rival --certificate chain.pem
check "without naming that user's partition" not grep -q apps printed
openssl x509 -inform DER -in stray.der | cat - chain.pem >twins.pem
check_refused "also behind a cross-signed issuer whose root is missing" 1 "same authority" \
    in_team credential add rival --certificate twins.pem
run openssl x509 -in middle.crt -x509toreq -key middle.key -copy_extensions copy -ext basicConstraints -out middle.csr
run openssl x509 -req -in middle.csr -copy_extensions copy -CA foreign.crt -CAkey foreign.key -days -1 -out lapsed.pem
cat lapsed.pem foreign.crt chain.pem >twins.pem
check_refused "or behind one that has expired" 1 "same authority" in_team credential add rival --certificate twins.pem
run env LD_PRELOAD="$fake" FAKETIME=+5d openssl x509 -req -in middle.csr -copy_extensions copy -CA foreign.crt \
    -CAkey foreign.key -out early.pem
cat early.pem foreign.crt chain.pem >twins.pem
check_refused "or is not valid yet" 1 "same authority" in_team credential add rival --certificate twins.pem
check_refused "so is an authority below that one" 1 "stands for one user" \
    in_team credential add rival --authority middle.der --common-name db.example
check "a chain is read in any order" prints "Middle gets no credential" in_team credential add rival --certificate other.pem
check "and its end logs in, where the key to sign with is missing" soon fails_with 1 "^rival cu team" at gw chain other.der
check_refused "an authority that covers it is refused" 1 "stands for one user" \
    approved po_alone credential add db --role cu --authority root.crt --common-name other.example
check "the same name from another authority is free" in_team credential add rival --authority second.crt --common-name db.example
check "each authority of a bundle is added" prints "is for Third" in_team credential add rival --authority bundle.p7b --common-name far.example
check "but not twice" fails_with 1 "nothing is changed" in_team credential add rival --authority bundle.p7b --common-name far.example
second=$(team_id rival --authority second.crt --common-name next.example)
check "also one whose credential is replaced" prints "is for Second" \
    in_team credential add rival --authority bundle.p7b --common-name next.example --replace "$second"
check "a certificate of the bundle logs in" soon fails_with 1 "^rival cu team" at gw chain far.der
cat far.crt self.crt >two.pem
check_refused "two programs in one file are refused" 1 "one chain" in_team credential add rival --certificate two.pem
check_refused "a weak key is refused" 1 "too weak" in_team credential add rival --certificate weak.crt
run openssl genpkey -algorithm X25519 -out mute.key
run openssl pkey -in mute.key -pubout -out mute.pub
run openssl x509 -new -key strong.key -force_pubkey mute.pub -subj /CN=mute -outform DER -out mute.der
check_refused "so is a key that cannot sign" 1 "cannot sign" in_team credential add rival --certificate mute.der
LC_ALL=C sed 's/\x06\x03\x2b\x65\x6e/\x06\x03\x2b\x65\x01/' mute.der >unknown.der
check_refused "or has an unknown algorithm" 1 "cannot sign" in_team credential add rival --certificate unknown.der
# With the exponent 1, a signature is the padded hash. OpenSSL signs without the primes if they do not fit.
printf 'asn1=SEQUENCE:key\n[key]\n' >keyless.cnf
part=0
for value in 0 "0x$(openssl rsa -in strong.key -noout -modulus | cut -d = -f 2)1" 1 1 3 5 1 1 2; do
    echo "part$((++part))=INTEGER:$value" >>keyless.cnf
done
run openssl asn1parse -genconf keyless.cnf -noout -out keyless.key
run openssl req -x509 -key keyless.key -subj /CN=keyless -out keyless.crt
run openssl req -new -key keyless.key -subj /CN=keyless -out keyless.csr
check_refused "so is an authority for which anybody can sign" 1 "too weak" \
    in_team credential add rival --authority keyless.crt --common-name keyless.example
run openssl x509 -req -in keyless.csr -subj /CN=far.example -CA third.crt -CAkey third.key -outform DER -out keyless.der
check_refused "nor does such a key log in below a sound authority" 1 "too weak" at gw chain keyless.der
check_refused "no client gets it" 1 "sound key" officer client enroll keyless --csr keyless.csr --out keyless
check "RSA of 112 bits of strength is not" in_team credential add rival --certificate strong.crt
check_refused "a certificate without its issuers might overlap" 1 "all issuers" in_team credential add rival --certificate db.der
run openssl req -x509 -key middle.key -subj /CN=Middle -config /dev/null -addext basicConstraints=critical,CA:TRUE -out cross.crt
cat db.crt cross.crt >crossed.pem
cat server.crt cross.crt >crossed-server.pem
check "only a cross-signed issuer hides an overlap" prints '"id"' in_team credential add rival --certificate crossed.pem --json
loser=$(sed -n 's/.*"id": *"\([0-9a-f]*\)".*/\1/p' printed)
run nodes_catch_up alpha beta
check "the older credential then wins" prints "^db cu apps" at gw chain db.der middle.der
check "and the status names both" soon names_clash "$loser of user rival in partition team loses its logins to credential $(cat ca.id)"
check "the winner renews its authority" add ca db --authority root.crt --common-name db.example --replace "$(cat ca.id)"
check "which the status names without a further login" soon prints "$loser .* to credential $(cat ca.id)" "$quadhsm" cluster status
check_refused "the winner is not replaced by a credential that would lose" 1 "stands for one user" \
    approved po_alone credential add db --role cu --certificate crossed-server.pem --replace "$(cat ca.id)"
run "$quadhsm" credential remove "$loser" --yes --partition team --pin-file "$pins/po"
check "until one is removed" soon not finds credential_clash

# ---- the other order, and renewals
run in_team user add first --gateway gw
run in_team user add later --gateway gw
run issue pair pair.example middle extendedKeyUsage=clientAuth
run issue next pair.example middle extendedKeyUsage=clientAuth
cat root.crt middle.crt >middle.pem
cat pair.crt cross.crt >pair.pem
run in_team credential add first --authority middle.pem --common-name whole.example
check "an authority keeps its issuers, which rule out another one" in_team credential add later --authority second.crt --common-name whole.example
bare=$(team_id first --certificate pair.crt)
check_refused "an authority might cover a certificate without issuers" 1 "all issuers" \
    in_team credential add later --authority root.crt --common-name pair.example
winner=$(team_id first --certificate pair.pem --replace "$bare")
covering=$(team_id later --authority root.crt --common-name pair.example)
check_refused "a renewal that might lose is refused" 1 "all issuers" in_team credential add first --certificate next.crt --replace "$winner"
run nodes_catch_up alpha beta
check "a certificate replaces itself in spite of an overlap" in_team credential add first --certificate pair.pem --replace "$winner"
check "an authority is renewed in spite of an overlap" in_team credential add later --authority root.crt --common-name pair.example --replace "$covering"
run nodes_catch_up alpha beta
check "and the same user goes on winning" fails_with 1 "^first cu team" at gw chain pair.der middle.der
mine=$(team_id later --authority second.crt --common-name taken.example)
run in_team credential add first --authority root.crt --common-name taken.example
run openssl req -x509 -key root.key -subj /CN=Root -CA second.crt -CAkey second.key -config /dev/null \
    -addext basicConstraints=critical,CA:TRUE -out taken.crt
cat second.crt >>taken.crt
check_refused "an authority takes no other one's place by certifying its key" 1 "same authority" \
    in_team credential add later --authority taken.crt --common-name taken.example --replace "$mine"
run openssl req -x509 -key root.key -subj /CN=Root -config /dev/null -addext basicConstraints=critical,CA:TRUE \
    -addext subjectKeyIdentifier=00:11 -out narrow.crt
mine=$(team_id later --authority narrow.crt --common-name narrow.example)
run in_team credential add first --authority middle.pem --common-name narrow.example
check_refused "nor by changing an extension" 1 "same authority" \
    in_team credential add later --authority root.crt --common-name narrow.example --replace "$mine"
run in_team user remove later --yes

# ---- a bundle that needs an approval for each authority
run add fleet db --authority second.crt --common-name fleet.example
cat second.crt third.crt >fleet.pem
fleet=(credential add db --role cu --authority fleet.pem --common-name fleet.example --replace "$(cat fleet.id)")
check "the first approval adds the new authority" fails_with 1 "is for Third" as_po "${fleet[@]}"
check "and the replaced credential stays" prints "^$(cat fleet.id)" po_alone credential list
check "until the last one is added" prints "is for Second" as_po "${fleet[@]}"
check_refused "a bundle replaces no unknown credential" 1 "no valid credential" po_alone "${fleet[@]}"

# ---- what comes back takes no program's logins
run officer backup keep 7d
run issue moved moved.example middle extendedKeyUsage=clientAuth
run in_team user add old --gateway gw
run in_team credential add old --authority root.crt --common-name moved.example
run "$quadhsm" backup create team.backup
run officer partition delete team --yes
run nodes_catch_up alpha beta
check_refused "a program learns that its partition is deleted" 1 '^EPIN.*partition is deleted' at gw chain other.der
cat moved.crt middle.crt >moved.pem
check_refused "a deleted partition keeps its claim" 1 "until it is purged" approved po_alone credential add db --role cu --certificate moved.pem
cat moved.crt cross.crt >moved.pem
run add moved db --certificate moved.pem
run nodes_catch_up alpha beta
check_refused "and its logins go to nobody else" 1 '^EPIN.*partition is deleted' at gw chain moved.der middle.der
run officer partition undelete team
run nodes_catch_up alpha beta
check "an undeleted credential wins as before" soon fails_with 1 "^old cu team" at gw chain moved.der middle.der
run in_team user remove old --yes
run officer backup restore-partition team.backup team --recovery "$recovery_secret" --yes --users
run nodes_catch_up alpha beta
check "one from a backup is the younger one" prints "^db cu apps" at gw chain moved.der middle.der
run as_po credential remove "$(cat moved.id)" --yes
check "which works when the other is gone" soon fails_with 1 "^old cu team" at gw chain moved.der middle.der

# ---- a certificate's last day
run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 1 -subj /CN=day -keyout day.key -outform DER -out day.der
run add day db --certificate day.der
for _ in 1 2 3; do at gw chain day.der; done 2>&1 | grep '^qhs_' | sort -u >day.tokens
check "logins get tokens of their own" prints '^3$' grep -c . day.tokens

# ---- an auditor
run officer user add iris --role auditor --new-password-file "$pins/po"
run nodes_catch_up alpha beta
check "an auditor lists the keys" prints '"private"' as_auditor key list --json
printf 739142 >short.secret
run key import short.secret --secret generic --format raw --label short
run nodes_catch_up alpha beta
check "also a short secret" prints '"short"' as_auditor key list --json
check "without the hash that would give it away" not grep -qi "$(sha1sum <short.secret | cut -c1-6)\"" printed
check "shows one key" prints short as_auditor key show short
check "lists the users" prints '^ *shop' as_auditor user list
check "and the credentials" prints "^$(cat ca.id)" as_auditor credential list
run "$quadhsm" login --role auditor --user iris --password-file "$pins/po"
check "also with a kept login" prints "^$(cat ca.id)" "$quadhsm" credential list --partition apps
check "which also lists the users" prints '^ *shop' "$quadhsm" user list --partition apps
run "$quadhsm" logout
check "an officer with a key lists the credentials" prints "^$(cat ca.id)" as_officer anna credential list --partition apps
run as_officer anna login
check "also after a login" prints "^$(cat ca.id)" "$quadhsm" credential list --partition apps
run "$quadhsm" logout

# ---- the end of a certificate
run prints '^qhs_' at gw chain db.der middle.der
grep '^qhs_' printed >session.token
run hold session gw token session.token
run as_po credential remove "$(cat ca.id)" --yes
check "a removal ends the logins of session tokens" has_ended session
check_refused "and the session tokens" 1 '^EPIN.*session token has expired' at gw token session.token
run po_alone user add kms --role cu --program
run add own kms --client plugin
check "a client logs in by its own certificate" prints "^kms cu apps" at plugin client apps kms
check_refused "no other client does" 1 ^EPIN at gw client apps kms
check_refused "one officer does not get its certificate" 1 "acts for users" \
    as_officer anna client renew plugin --dir plugin --control "$(socket alpha)"

# ---- the trail, backups, and a lost majority
check "the trail names the user at the gateway" soon prints 'shop at gw' officer audit list
check "and the credential that was removed" prints "credential_remove.*user=\"shop\", id=\"$(cat first.id)" officer audit list
check "no token is in the trail, a log or a data directory" \
    not files_search printed alpha* beta* -- grep -rlaF -f first.token -f third.token
run "$quadhsm" backup create backup
run hold removed gw token third.token
run as_po user remove shop --role cu --yes
check "removing a user ends its logins" has_ended removed
check "a restore names the user that it adds" prints '^user: shop' \
    officer backup restore-partition backup apps --recovery "$recovery_secret" --yes --users
check "and those that it leaves alone" grep -q '^left out: user kms (cu), who exists' printed
check "a user comes back from a backup with its token" at gw token third.token
run nodes_catch_up alpha beta
node_kill beta
check "a token logs in without a majority" at gw token third.token
check "a wrong one is refused" soon fails_with 1 ^EPIN at gw token wrong.token
run node_restart beta

# ---- gateways, and C_InitToken
run hold moved gw token third.token
check_refused "one officer names no further gateway" 1 "must approve" po_alone user gateways shop --role cu --gateway gw2
run as_po user gateways shop --role cu --gateway gw2
check "a gateway that is no longer named loses its logins" has_ended moved
check "the new one logs in" at gw2 token third.token
run officer client revoke gw2 --yes
run officer client enroll gw2 --gateway --partition apps --out gw3
check_refused "a new gateway with the name of a revoked one inherits nothing" 1 ^EPERM at gw3 token third.token
run officer partition rules apps --login 1m
check "a rule on logins does not keep programs out" at gw chain self.der
run officer partition create empty
run officer role init --partition empty --role po --new-pin-file "$pins/po"
in_empty=(--role cu --partition empty --pin-file "$pins/po")
run "$quadhsm" user add job --program "${in_empty[@]}"
run client_make batch empty
run "$quadhsm" credential add job --client batch "${in_empty[@]}"
for _ in 2 3 4 5 6 7; do
    run "$quadhsm" credential add job --token "${in_empty[@]}"
done
check "a user has eight credentials" "$quadhsm" credential add job --token "${in_empty[@]}"
check_refused "and not nine" 1 "at most 8" "$quadhsm" credential add job --token "${in_empty[@]}"
check "an empty partition needs no approval for them" fails_with 1 "^job cu empty" at batch client empty job
if command -v pkcs11-tool >/dev/null; then
    QUADHSM_CONFIG=$work/batch/client.yaml run pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --init-token \
        --label empty --so-pin "$(cat "$pins/po")"
    check "C_InitToken ends the credentials" soon fails_with 1 ^EPIN at batch client empty job
else
    skip_part "C_InitToken" "pkcs11-tool is not installed"
fi

# ---- a node writes its counts when it stops
run fails_with 1 ^EPIN at gw --times 60 token wrong.token
for node in alpha beta; do
    run node_stop "$node"
    run node_restart "$node"
done
check "the list shows how often a login was refused" soon prints 'credential_login .* [0-9]+ times' officer audit list --refused
finish
