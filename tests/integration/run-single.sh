#!/bin/bash
# One node from nothing: init, roles, clients, keys, lost logins, restart, what is refused and how.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

node_config alpha east hsm
check "a node is made" node_init alpha
check "it is ready" wait_for 10 node_is_ready alpha
check_refused "a second init is refused" 1 "belongs to a cluster already" \
    node_control init alpha --cluster x --admin y --out "$work/y" --password-file "$so_password"
check "a partition and its roles are made" partition_make apps
check_refused "a second partition of that name is refused" 1 "there is a partition of this name" \
    "$quadhsm" partition create apps --password-file "$so_password"
printf 'not the password\n' >"$work/wrong"
chmod 600 "$work/wrong"
check_refused "a wrong password of the security officer is refused" 4 "wrong" \
    "$quadhsm" partition create other --password-file "$work/wrong"
(umask 077 && iconv -t UTF-16 "$pins/cu" >"$work/utf16")
check_refused "a PIN file in UTF-16 is named as the likely cause" 4 "save its file as UTF-8" \
    "$quadhsm" key list --partition apps --role cu --pin-file "$work/utf16"

# --- keys
check "an RSA key is made" key generate --type rsa:2048 --label rsa
check "an EC key is made" key generate --type ec:P-256 --label ec --id 0102
check "an AES key is made" key generate --type aes:256 --label aes
check "they are listed" key list
"$quadhsm" key list --partition apps --pin-file "$pins/co" --json >"$work/keys.json"
check "the list as JSON has all labels" sh -c "grep -q '\"rsa\"' '$work/keys.json' && grep -q '\"ec\"' '$work/keys.json' && grep -q '\"aes\"' '$work/keys.json'"
check_refused "a crypto user makes no keys" 1 "only the crypto officer" \
    "$quadhsm" key generate --partition apps --role cu --pin-file "$pins/cu" --type ec:P-256 --label no
check "one is destroyed" key destroy aes --yes
check_refused "and is gone" 1 "not found|no key" key show aes
check_refused "an unknown type is a usage error" 2 "rsa:2048" key generate --type foo --label bar

# --- clients
check "a client is enrolled" client_make web apps
check "it lists keys" "$quadhsm" key list --partition apps --pin-file "$pins/co" --config "$work/web/client.yaml"
check_refused "it is no security officer" 1 "only clients that are enrolled as administrators" \
    "$quadhsm" partition create mine --password-file "$so_password" --config "$work/web/client.yaml"
check "a request from its folder leads to a renewal" prints "client renew web --csr .* --dir web.new" \
    "$quadhsm" client request web --dir "$work/web" --out "$work/web.csr"
check "and one from a new folder to an enrolment" prints "client enroll till --csr .* --out till.new" \
    "$quadhsm" client request till --dir "$work/till" --out "$work/till.csr"
check "it is revoked" prints_no "administrator" "$quadhsm" client revoke web --yes --password-file "$so_password"
check_refused "and is refused then" 1 "not enrolled" \
    "$quadhsm" key list --partition apps --pin-file "$pins/co" --config "$work/web/client.yaml"
run officer client enroll narrow --admin --partition apps --out "$work/narrow"
run officer client enroll wide --admin --out "$work/wide"
check "an administrator leaves quietly while another has its partitions" prints_no "no administrator" \
    officer client revoke wide --yes

# --- a credential
run "$quadhsm" user add job --role cu --program --partition apps --pin-file "$pins/po"
printf 'qht_%043d' 0 >"$work/chosen"
check "the variable of dev's steps chooses no token here" prints_no "$(cat "$work/chosen")" \
    env QUADHSM_DEV_STEP_TOKEN="$work/chosen" "$quadhsm" credential add job --role cu --token --partition apps --pin-file "$pins/po"

# --- tokens
# A token gives its reader the keys of the cluster.
token_is_private() {
    [ "$(stat -c %a "$work/join.token")" = 600 ] && grep -q . "$work/join.token" &&
        ! grep -qF "$(cat "$work/join.token")" "$work/token.out"
}
token_to_file() { # MODE
    : >"$work/open.token"
    chmod "$1" "$work/open.token"
    "$quadhsm" cluster token --password-file "$so_password" >"$work/open.token" 2>"$work/token.err"
}
umask 022
check "a token is written to a file" sh -c \
    "'$quadhsm' cluster token --out '$work/join.token' --password-file '$so_password' >'$work/token.out'"
check "which its owner alone can read" token_is_private
check_refused "and which is not overwritten" 1 "nothing is overwritten" \
    "$quadhsm" cluster token --out "$work/join.token" --password-file "$so_password"
check "a token that others can read" token_to_file 644
check "brings a warning" grep -q "other users may read" "$work/token.err"
check "one that they cannot read" token_to_file 600
check "brings none" not grep -q warning "$work/token.err"
check "and is all that is printed" sh -c "[ \"\$(wc -l <'$work/open.token')\" = 1 ]"

# --- wrong PINs are counted in the store and lock the role
for _ in 1 2 3 4 5 6 7 8 9 10; do
    "$quadhsm" key list --partition apps --pin-file "$work/wrong" >"$work/pin.out" 2>&1
done
check_refused "after ten wrong PINs the right one is refused" 4 "locked" key list
node_stop alpha
node_restart alpha
check_refused "also after a restart" 4 "locked" key list
check "the officer of the partition unlocks the role" \
    "$quadhsm" role unlock --partition apps --role co --pin-file "$pins/po"
check "and the right PIN is taken" key list
check "all keys survived the restart" key show rsa

# --- limits
for n in 2 3 4 5 6 7 8 9 10; do
    "$quadhsm" partition create "p$n" --password-file "$so_password" >/dev/null || echo "partition p$n failed"
done
check_refused "an eleventh partition is refused" 1 "^quadhsm: .*partitions, 10: .*cluster limits --partitions" \
    "$quadhsm" partition create p11 --password-file "$so_password"
check_refused "a partition with keys is not deleted by mistake" 1 "it has 2 keys \(4 objects\).*--force" \
    "$quadhsm" partition delete apps --yes --password-file "$so_password"
check "an empty one is" "$quadhsm" partition delete p10 --yes --password-file "$so_password"
check "and leaves room" "$quadhsm" partition create p11 --password-file "$so_password"

# --- configuration
sed 's/^region:/regoin:/' "$work/alpha.yaml" >"$work/bad.yaml"
check_refused "a wrong key of the configuration is told with file and line" 1 "bad.yaml:2: *regoin" \
    "$bin/quadhsmd" --config "$work/bad.yaml"
check "the configuration can be checked" "$bin/quadhsmd" --config "$work/alpha.yaml" --check

# --- a full pipe as the log
run node_stop alpha
mkfifo "$work/pipe"
exec {unread}<>"$work/pipe"
run not dd if=/dev/zero of="$work/pipe" bs=1 oflag=nonblock
# shellcheck disable=SC2016 # the inner shell expands them
process_start alpha sh -c 'exec "$@" 2>"$0"' "$work/pipe" "$bin/quadhsmd" --config "$work/alpha.yaml"
check "it starts although nobody reads its log" process_soon alpha node_is_ready alpha
check "and makes changes" soon key generate --type aes:256 --label unlogged
check "and stops" node_stop alpha
exec {unread}<&-
run node_start alpha
run node_await_ready alpha

# --- status and stop
check "cluster status is shown" "$quadhsm" cluster status
check "cluster status as JSON" "$quadhsm" cluster status --json
check "revoking the last administrator of other partitions says how to mend that" prints "no administrator.*client grant" \
    officer client revoke admin --yes --config "$work/narrow/client.yaml"
check "it stops when told" node_stop alpha
check_refused "without a node the command says so" 3 "no node can be reached" key list
finish
