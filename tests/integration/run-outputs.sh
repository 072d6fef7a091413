#!/bin/bash
# Commands do not surprise. With an output that cannot be written they change nothing, they say which logins they end,
# and after an interruption they can be run again. --out has one rule in all of them. Ends with "N passed, N failed".
set -u
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lib/cluster.sh
. "$here/../lib/cluster.sh"

so="--password-file $so_password"
po="--partition apps --pin-file $pins/po"
co="--partition apps --pin-file $pins/co"
init="node init --cluster test --admin admin $so"

# shellcheck disable=SC2086 # the tables below have commands as lines of words
q() { "$quadhsm" $1 "${@:2}"; } # LINE [ARGUMENT...]
changes() { cat "$work"/{alpha,beta,fresh}.log | grep -c 'audit: done'; }

# ---- an interrupted `node init`

node_config alpha east hsm
node_config beta east hsm
node_config omega north witness
node_config fresh east hsm
run node_start alpha
run node_start fresh
process_start relay python3 "$here/lose-answer.py" "$work/relay.sock" "$(socket alpha)"
run process_soon relay grep -q listening "$work/relay.log"
check_refused "the answer to node init is lost" 1 "run the same command again" \
    q "$init" --control "$work/relay.sock" --out "$work/admin"
run node_await_ready alpha
check "the same command then finishes the folder" q "$init" --control "$(socket alpha)" --out "$work/admin"
check "which has the four files and no other" test "$(cd "$work/admin" && echo *)" = "ca.crt client.crt client.key client.yaml"
check_refused "a third run is refused" 1 "belongs to a cluster" q "$init" --control "$(socket alpha)" --out "$work/admin"

run node_join beta
run node_join omega
run soon prints ' healthy: 3 of 3' "$quadhsm" cluster status
run partition_make apps
run key generate --type ec:P-256 --label key
run key generate --type aes:256 --label wrapper
run client_make shop apps
run q "user add anna --role so $so --new-password-file $so_password"
run nodes_catch_up alpha beta
node_kill beta
run soon prints 'beta .*(no answer|unreachable|does not answer)' "$quadhsm" cluster status

# ---- outputs that cannot be written

with_files=(
    "cluster token $so"
    "node replace beta --yes $so"
    "backup key $so"
    "key wrapping-key $co"
    "key export --public --label key $co"
    "client request new --dir $work/request"
)
with_folders=(
    "client enroll new $so"
    "$init --control $(socket fresh)"
    "backup key --need 2 --of 3 $so"
    "cluster unlock-shares --need 2 --of 3 $so"
)
without_files=(
    "cluster token $so"
    "cluster limits --partitions 20 $so"
    "cluster monitor off $so"
    "node replace beta --yes $so"
    "node remove beta --yes $so"
    "partition create new $so"
    "partition delete apps --force --yes $so"
    "partition rules apps --audit all $so"
    "role init --role cu $po --new-pin-file $pins/co"
    "user remove anna --role so --yes $so"
    "client revoke shop --yes $so"
    "key generate --type aes:256 --label new $co"
    "key destroy key --yes $co"
    "backup keep 7d $so"
)

echo mine >"$work/taken"
ln -s "$work/nowhere/file" "$work/link"
bad_places=("$work/taken" "$work/taken/below" "$work/link" "/proc/new" "$work/$(printf 'n%.0s' {1..300})")
mkdir "$work/full" "$work/read-only"
mounts_end() { umount -l "$work/full" "$work/read-only"; }
if mount -t tmpfs -o size=4k tmpfs "$work/full" 2>/dev/null; then # as root
    at_end mounts_end
    run mount -t tmpfs -o ro tmpfs "$work/read-only"
    head -c 4096 /dev/zero >"$work/full/filler"
    bad_places+=("$work/full/new")
else
    skip_part "a full and a read-only file system" "no file system can be mounted here (needs root)"
    chmod 500 "$work/read-only"
fi
[ -w "$work/read-only" ] || bad_places+=("$work/read-only/new")

fails_at() { # LINE PLACE...
    local place

    for place in "${@:2}"; do
        q "$1" --out "$place" 2>"$work/said"
        [ $? = 1 ] && grep -qF "${place:0:100}" "$work/said" || { echo "$place:" && cat "$work/said" && return 1; }
    done
}
without_reader() { # COMMAND...
    python3 -c 'import os, sys
reader, writer = os.pipe()
os.close(reader)
os.dup2(writer, 1)
os.execv(sys.argv[1], sys.argv[1:])' "$@"
}
cannot_print() { # LINE
    { q "$1" >&-; q "$1" >/dev/full; } 2>"$work/said"
    [ "$(grep -c 'nothing was done' "$work/said")" = 2 ] || { cat "$work/said" && return 1; }
}

before=$(changes)
for line in "${with_files[@]}"; do
    check "${line%% --*} refuses each bad file" fails_at "$line" "${bad_places[@]}" "$work/missing/file"
done
for line in "${with_folders[@]}"; do
    check "${line%% --*} refuses each bad folder" fails_at "$line" "${bad_places[@]}"
    check_refused "and standard output" 2 "standard output" q "$line" --out -
done
for line in "${without_files[@]}" "${with_files[@]/%/ --out $work/new}" "${with_folders[@]/%/ --out $work/new}"; do
    check "${line%% --*} stops if standard output is closed or full" cannot_print "$line"
done
check_refused "or a pipe without a reader" 1 "nothing was done" \
    without_reader "$quadhsm" node replace beta --yes --password-file "$so_password"
check "the cluster has not changed" test "$(changes)" = "$before"
check "the new node has no cluster" node_is fresh uninitialized
check "the existing file is untouched" grep -qx mine "$work/taken"
check "and nothing is left behind" test -z "$(ls -d "$work"/{new,request,full/new,missing} 2>/dev/null)"

# ---- one rule for --out

# A row for each command that has the option: what it makes, and its words. Only those that make "data" replace an ordinary file.
out_rows=(
    "data key sign key --in $work/taken $co"
    "data key encrypt data --in $work/taken $co"
    "data key decrypt data --in $work/sealed $co"
    "data key public key $co"
    "uri key uri key $co"
    "data key request key --subject /CN=key $co"
    "data random 16"
    "${with_files[@]/#/file }"
    "file support --control $(socket alpha) --config $work/alpha.yaml --log $work/alpha.log"
    "${with_folders[@]/#/folder }"
    "folder gateway create gw --serve kmip --host localhost --make-certificate $so"
    "folder cluster prepare --cluster prepared --admin ann --nodes a,b"
    "folder backup reseal $work/secrets/backup --recovery $work/secrets/recovery"
)

rows_cover_all() {
    local command

    while read -r command; do
        [[ $(q "$command" --help) != *$'\n  --out '* ]] || printf '%s\n' "${out_rows[@]/backup key/backup secret}" |
            grep -q "^[a-z]* $command " || { echo "$command has --out, and no row" && return 1; }
    done < <(q help --all | awk '$1 == "quadhsm" { print $2, ($3 ~ /^[a-z]/ ? $3 : "") }')
}

keeps() { # LINE FILE...
    local file

    for file in "${@:2}"; do
        cp "$file" "$work/before" || return 1
        ! q "$1" --out "$file" >"$work/said" 2>&1 && cmp "$file" "$work/before" &&
            grep -qE 'command reads|never replaced|exists|Not a directory' "$work/said" ||
            { echo "$file:" && cat "$work/said" && return 1; }
    done
}

replaces() { # LINE FILE...
    local file

    for file in "${@:2}"; do
        cp "$file" "$work/ordinary/client.key" && q "$1" --out "$work/ordinary/client.key" &&
            not cmp "$file" "$work/ordinary/client.key" || return 1
    done
}

avoids_links() { # LINE PATH...
    local path

    for path in "${@:2}"; do
        fails_with 1 'link is not safe' q "$1" --out "$path" || return 1
    done
    [ "$(cd "$work/mine" && echo * && cat kept)" = $'kept\nkept' ]
}

# The secrets come from a cluster of their own, because this one gets its recovery secret later.
mkdir "$work"/{secrets,ordinary,mine}
in_dev() { "$quadhsm" dev --dir "$work/dev" -- sh -ec "cd '$work/secrets' && $1"; }
run in_dev 'quadhsm backup secret --out recovery && quadhsm backup create backup && quadhsm cluster token --out token
quadhsm cluster unlock-shares --need 2 --of 2 --out shares && quadhsm cluster prepare --cluster c --admin ann --nodes a,b --out c
quadhsm gateway create gw --serve kmip --host localhost --make-certificate --out gw
quadhsm cluster token --json >token.json
quadhsm backup reseal backup --recovery recovery --out resealed --yes'
grep -v '^#' "$work/secrets/shares/share-2.txt" | sed 's/$/\r/' >"$work/secrets/typed"
tr - ' ' <"$work/secrets/recovery" >"$work/secrets/blanks" && tr -d - <"$work/secrets/recovery" >"$work/secrets/joined"
cp "$work/secrets/gw/tls.key" "$work/secrets/gw/kmip.key"
ln -s "$work/shop/client.key" "$work/secrets/link"
# This client has no client.yaml beside its files.
mkdir "$work/apart" && cp "$work"/admin/{ca.crt,client.crt,client.key} "$work/apart"
cp "$work/admin/client.yaml" "$work/apart/other.yaml"
precious=("$work"/apart/{ca.crt,client.crt,client.key,other.yaml} "$work"/shop/client.{key,yaml}
    "$work"/secrets/{recovery,backup,token,shares/share-1.txt,typed,link,gw/tls.key,resealed/so-password}
    "$work"/secrets/{blanks,joined,token.json,gw/kmip.key}
    "$work"/secrets/c/{officer.password,nodes/a.join,nodes/a.unlock}
    "$work"/dev/quadhsm-dev/{po.pin,so.password,alpha/data/cmk})
[ "$(id -u)" != 0 ] || precious+=("$work/dev/quadhsm-dev/alpha/unlock.key") # Its mode stops other users.
run key generate --type aes:256 --label data
run key encrypt data --in "$work/taken" --out "$work/sealed"
run q "random 32 --hex" --out "$work/ordinary/digits"
cp "$work/shop/client.key" "$work/ordinary/pem"
mkdir -m 1777 "$work/shared" && mkdir "$work/shared/theirs" && echo kept >"$work/mine/kept"
ln -s ../mine "$work/shared/link" && ln -s ../../mine "$work/shared/theirs/link" && ln -s shared/link "$work/own"
ln -s ../ordinary "$work/shared/ours"
chown -h 65534 "$work"/shared/{link,theirs,theirs/link} 2>/dev/null && [ "$(id -u)" = 0 ] && has_stranger=yes ||
    { has_stranger= && skip_part "another user's links" "only root can make them"; }

check "each command with --out has a row" rows_cover_all
before=$(changes)
for row in "${out_rows[@]}"; do
    line=${row#* }
    if [ "${row%% *}" = data ]; then
        check "${line%% --*} keeps clients and secrets" keeps "$line --config $work/apart/other.yaml" "${precious[@]}"
        check "and replaces ordinary files that look like them" replaces "$line" "$work"/ordinary/{digits,pem}
    elif [ "${row%% *}" = uri ]; then # run-key-uri.sh has the files that it replaces
        check "${line%% --*} keeps clients and secrets" keeps "$line --config $work/apart/other.yaml" "${precious[@]}"
    else
        check "${line%% --*} replaces no file" keeps "$line" "$work/taken" "$work/admin/client.key" "$work/secrets/recovery"
    fi
    [ -z "$has_stranger" ] || check "and follows no link of another user" avoids_links "$line" \
        "$work"/shared/{link,link/,link/kept,theirs/link/new} "$work/own/new/below"
done
check "none of them has changed the cluster" test "$(changes)" = "$before"
check "the key with which a user logs in is kept" keeps "key public key --partition apps --user ann --user-key $work/ordinary/pem" \
    "$work/ordinary/pem"
check "an own link in a shared folder is followed" q "key public key $co" --out "$work/shared/ours/public"
mkdir -p "$work/home/.config/quadhsm" && sed -E "s,^(ca|certificate|key): \"?([a-z.]+)\"?,\1: $work/apart/\2," \
    "$work/admin/client.yaml" >"$work/home/.config/quadhsm/client.yaml"
check_refused "the client at the default place is kept too" 2 'command reads' env -u QUADHSM_CONFIG -u XDG_CONFIG_HOME \
    HOME="$work/home" "$quadhsm" key public key --partition apps --pin-file "$pins/co" --out "$work/apart/client.key"

# ---- running a command again

check "node replace writes its token" q "node replace beta --yes $so" --out "$work/token.beta"
check "which is a change that this scenario would have seen" test "$(changes)" -gt "$before"
check_refused "a second run says how to get a token" 1 "quadhsm cluster token" q "node replace beta --yes $so"
check "--out - prints a token" prints . q "cluster token $so" --out -
check "and makes no file" not test -e ./-

mkfifo "$work/typing"
process_start enroll "$quadhsm" client enroll www --out "$work/www" --password-file "$work/typing"
run process_soon enroll test -e "$work/www/client.key"
process_stop enroll KILL
check "an enrolment that was killed is run again" q "client enroll www $so" --out "$work/www"
check "and its client works" "$quadhsm" cluster status --config "$work/www/client.yaml"
check_refused "a finished folder is not continued" 1 "nothing is overwritten" q "client enroll other $so" --out "$work/www"

for line in "backup key" "cluster unlock-shares --need 2 --of 3"; do
    first=$work/${line%% *}.first
    run q "$line $so" --out "$first"
    check_refused "${line%% --*} names --again when it is repeated" 1 "add --again" q "$line $so" --out "$first"
    check "with it the command completes" q "$line $so --again" --out "$first"
    check_refused "a second secret is refused" 1 "replace" q "$line $so" --out "$first.not"
    check "and removed" not test -e "$first.not"
    run q "$line $so --replace" --out "$first.next"
    check_refused "a refusal after --again" 1 "keep $first" q "$line $so --again" --out "$first"
    check "leaves the earlier secret alone" test -e "$first"
done
rm "$first/share-1.txt"
check_refused "shares that were not all written are not used" 1 "without --again" q "$line $so --again --replace" --out "$first"
check "a repeated key generate names the key that has the label" prints "has this label already" \
    key generate --type aes:256 --label wrapper

# ---- what ends

printf 'another PIN' >"$work/next"
passwd="role passwd --partition apps --role cu"
check "a first overlap ends nothing" prints_no "ends at once" \
    q "$passwd --pin-file $pins/cu --new-pin-file $work/next --overlap 1h"
check_refused "a repeated change of a PIN says that the new one may be valid" 4 "new one is valid already" \
    q "$passwd --pin-file $pins/po --new-pin-file $work/next"
while IFS='|' read -r line pattern; do
    check "${line%% --*} says what it ends" prints "$pattern" q "$line"
done <<END
role init --role cu $po --new-pin-file $pins/cu --overlap 1h|an earlier overlap ends at once
$passwd --pin-file $pins/cu --end-overlap|if this succeeds, logins with the old PIN end at once
$passwd --pin-file $pins/cu --new-pin-file $work/next --yes|if this succeeds, every login as cu of apps ends at once
user reset anna --role so $so --new-password-file $work/next|logins of anna end at once
user passwd anna --role so --password-file $work/next --new-password-file $so_password|if this succeeds, the logins of anna end at once
user remove anna --role so --yes $so|logins of anna end at once
client deny shop --partition apps --role co --yes $so|logins of shop as co in apps end at once
client revoke shop --yes $so|logins of client shop end at once
partition rules apps --login 10m $so|logins to apps that would last longer end at once
key destroy key --yes $co|lose their handles
partition init apps --yes --pin-file $pins/po|lose their logins to apps
partition delete apps --force --yes $so|lose their logins to apps
END

# ---- the secrets of another cluster

run q "node init --cluster other --admin admin $so" --control "$(socket fresh)" --out "$work/other-admin"
run node_await_ready fresh
for line in "backup key" "cluster unlock-shares --need 2 --of 3"; do
    check_refused "${line%% --*} --again takes no secret of another cluster" 1 "made for another cluster" \
        q "$line $so --again" --config "$work/other-admin/client.yaml" --out "$work/${line%% *}.first.next"
done
finish
