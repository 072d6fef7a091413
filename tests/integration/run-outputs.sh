#!/bin/bash
# Commands do not surprise. With an output that cannot be written they change nothing, they say which logins they end,
# and after an interruption they can be run again. Ends with "N passed, N failed".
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
