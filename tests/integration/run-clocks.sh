#!/bin/bash
# One node with a wrong clock or with old records: it must neither end the login of an application nor
# lock the security officer out, empty the trash or rotate a key.
# An application here logs in once and never again, as a web server does.
# beta's clock is ten days ahead. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need faketime
# Not the faketime command itself, because a signal for the node would then only reach that command.
preload=$(faketime_find)
[ -n "$preload" ] || give_up "libfaketimeMT.so.1 is not where Debian has it"
cat >"$work/quadhsmd-ahead" <<END
#!/bin/sh
exec env LD_PRELOAD='$preload${LD_PRELOAD:+:$LD_PRELOAD}' FAKETIME_TIMESTAMP_FILE='$work/clock' FAKETIME_NO_CACHE=1 \\
    FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 DONT_FAKE_MONOTONIC=1 \\
    '$bin/quadhsmd' "\$@"
END
chmod +x "$work/quadhsmd-ahead"
beta_clock() { echo "$1" >"$work/clock.new" && mv "$work/clock.new" "$work/clock"; }
beta_clock +10d

# --- an application that logs in once. Its calls fail soon, so that its log tells what nodes answer.
app_start() {
    : >"$work/app.log"
    coproc APP { exec "$bin/tests/integration/qh-client" --config "$work/web/client.yaml" --partition apps \
        --pin-file "$pins/cu" --label ec --threads 1 2>>"$work/app.log"; }
    # shellcheck disable=SC2153 # coproc sets it
    app_pid=$APP_PID
    app_in=${APP[1]}
    app_out=${APP[0]}
    app_signs
}
app_ask() { echo >&"$app_in" && read -r -t 30 _ made _ lost _ <&"$app_out"; } # sets made and lost
app_made() { app_ask && [ "$made" -ge "$1" ]; }
app_signs() { # Returns when it has made more signatures.
    app_ask && soon app_made $((made + 20))
}
app_signs_without_failure() {
    local before

    app_ask && before=$lost && app_signs && [ "$lost" -eq "$before" ]
}
app_end() {
    exec {app_in}>&-
    wait "$app_pid"
    true
}
app_was_told() { grep -q "$1" "$work/app.log"; }

# --- the security officer at one of the nodes
officer_in() { # REGION PASSWORD-FILE NAME
    QUADHSM_CONFIG=$work/admin/$1.yaml "$quadhsm" partition create "$3" --password-file "$2"
}
printf 'not the password\n' >"$work/wrong"
chmod 600 "$work/wrong"

has_snapshot() { find "$work/$1/raft" -name 'snapshot-*.meta' | grep -q .; }

node_config alpha east hsm
node_config beta west hsm
run cluster_make alpha beta
run partition_make apps
run key generate --type ec:P-256 --label ec
run client_make web apps
printf 'region: west\ntimeout_ms: 5000\n' >>"$work/web/client.yaml"
for region in east west; do
    { cat "$work/admin/client.yaml"; printf 'region: %s\n' "$region"; } >"$work/admin/$region.yaml"
done

# --- beta has a snapshot in which the PIN of cu is an older one, and no leader from whom to learn more
run "$bin/tests/integration/qh-keys" --partition apps --pin-file "$pins/co" --count 300 --data 32768
run wait_for 30 has_snapshot beta
run "$quadhsm" role passwd --partition apps --role cu --pin-file "$pins/cu" --new-pin-file "$pins/co"
cp "$pins/co" "$pins/cu"
check "an application logs in with a new PIN" app_start
node_kill alpha beta
rm "$work"/beta/certain[12] # as in a directory of the first release: beta starts with its snapshot
run node_start beta
check "a node that does not know the PIN says that it may be behind" soon app_was_told "beta: .* may not know the login yet"
run node_restart alpha
check "the application goes on with its login" app_signs
app_end

# --- beta's clock is ahead
node_kill beta
check "an application logs in at the other node" app_start
node_daemon[beta]=$work/quadhsmd-ahead
check "a node whose clock is ten days ahead is a member" node_restart beta
run wait_for 30 key generate --type ec:P-256 --label both # with a majority
check "it keeps nobody from signing" app_signs_without_failure
node_kill alpha
check "alone it refuses the login, and names the clocks" soon app_was_told "beta: the clocks of this node"
run node_restart alpha
check "the application goes on with its login" app_signs
app_end
app_start
run node_kill beta
check "a login at that node is good at the other one" app_signs_without_failure
: >"$work/beta.log"
run node_restart beta
app_end

# --- beta leads, and its clock steps over the end of a period of the trash and of a schedule
run soon grep -q "the clocks of two nodes differ" "$work/beta.log"
beta_clock +0
run soon grep -q "agrees with this node's again" "$work/beta.log"
run "$quadhsm" backup keep 7d --password-file "$so_password"
run key generate --type aes:256 --name timed --rotate-every 15d
run key generate --type aes:256 --label precious
run key destroy precious --yes
po() { "$quadhsm" "$@" --partition apps --pin-file "$pins/po"; }
run po user add shop --role co --program
run po credential add shop --role co --token --lifetime 10d
credential=$(po credential list | grep -oE '[0-9a-f]{16}')
run officer cluster token --replica --out "$work/early.token"
run "$quadhsm" cluster transfer beta --password-file "$so_password"
beta_clock +30d
export QUADHSM_CONFIG=$work/admin/west.yaml
run soon prints "clocks differ" "$quadhsm" cluster status
check_refused "one clock computes no end of a credential" 1 "clocks differ" po credential add shop --role co --token --lifetime 1d
check "a credential without an end is added" po credential add shop --role co --token
check "and one clock removes no other" prints "$credential" po credential list
run officer cluster token --replica --out "$work/late.token"
export QUADHSM_CONFIG=$work/admin/east.yaml

# --- wrong passwords of the security officer are counted by the node whose clock is ahead
for _ in 1 2; do
    check_refused "a wrong password is counted" 4 "wrong" officer_in west "$work/wrong" none
done
check_refused "the third one locks the officer out" 4 "wait a minute" officer_in west "$work/wrong" none
check_refused "at the other node, too" 4 "wait a minute" officer_in east "$so_password" none
check "after a minute the officer gets in there" wait_for 80 officer_in east "$so_password" late
check "and at the node whose clock is ahead" officer_in west "$so_password" later
check "a leader without a shared time says so" soon grep -q "share no time" "$work/beta.log"
check "it has kept the destroyed key" prints precious "$quadhsm" key deleted --partition apps --pin-file "$pins/po"
check "and has rotated nothing" prints_no '"version": 2' key versions timed --json
check "which its status tells" soon prints rotation_overdue \
    env QUADHSM_CONFIG="$work/admin/west.yaml" "$quadhsm" cluster status --json
beta_clock +0
node_config gamma east replica
run node_start gamma
run soon prints_no "clocks differ" "$quadhsm" cluster status
check "one clock has removed no join token" node_control join gamma --token-file "$work/early.token"
finish
