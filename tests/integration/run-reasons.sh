#!/bin/bash
# Why a client fails: what `quadhsm client check` finds, and what the module logs in an application.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/own-hosts.sh
. "$(dirname "$0")/../lib/own-hosts.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/clock.sh
. "$(dirname "$0")/../lib/clock.sh"
need python3 setpriv

# Root must also meet the modes of files.
plainly=()
[ "$EUID" -ne 0 ] || plainly=(setpriv --bounding-set '-dac_override,-dac_read_search')
yaml=$work/try/client.yaml

# Makes $work/try a new copy of the client's folder, with more lines in its configuration.
copy() { # [LINE...]
    [ ! -d "$work/try" ] || chmod -R u+rwX "$work/try"
    rm -rf "$work/try" && cp -a "$work/web" "$work/try"
    [ $# -eq 0 ] || printf '%s\n' "$@" >>"$yaml"
}
# The copy gets these endpoints.
seeds() { # ENDPOINTS
    printf 'endpoints: [%s]\nca: ca.crt\ncertificate: client.crt\nkey: client.key\ncache: endpoints.cache\n' "$1" >"$yaml"
}
checkup() { "${plainly[@]}" "$quadhsm" client check --config "$yaml" "$@"; }
checkup_at() { # OFFSET
    FAKETIME=$1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 LD_PRELOAD=$clock_library checkup
}
passes_with() { prints "$1" checkup && cat "$work/printed"; } # PATTERN
finds() { # SENTENCE STATUS PATTERN
    if [ "$2" -eq 0 ]; then check "$1" passes_with "$3"; else check "$1" fails_with "$2" "$3" checkup; fi
}
# The output of the last check also has this.
advises() { cp "$work/check.out" "$work/said" && check "  and says: $1" grep -qF -- "$1" "$work/said"; }
is_healthy() { prints_no '^(WARNING|CRITICAL)' checkup; }

run cluster_pair
run partition_make apps
run client_make web apps
run nodes_catch_up alpha beta
alpha=$(grep -oE "$net\.1:[0-9]+" "$work/web/client.yaml")
beta=$(grep -oE "$net\.2:[0-9]+" "$work/web/client.yaml")

# --- a good folder
copy
check "a new folder has no finding" soon is_healthy
check "the check leaves the folder as it was" diff -r "$work/web" "$work/try"
json_is_good() {
    checkup --json | python3 -c '
import json, sys
report = json.load(sys.stdin)
assert report["status"] in ("OK", "WARNING"), report
assert all(set(one) == {"check", "status", "what", "advice"} for one in report["checks"]), report
assert [one["check"] for one in report["checks"]] == ("user configuration file file file certificate renewal "
    "cache node node clock partition").split(), report'
}
check "JSON has each check" json_is_good
finds "it names the role of applications" 0 'OK +partition +apps: .* PIN of co'
seeds "$alpha"
finds "a node that only the cluster lists is also asked" 0 "node +beta at ${beta%:*}"

# --- files
copy 'timeout: 5000'
finds "a typing error" 1 'CRITICAL +configuration .*client.yaml:[0-9]+: timeout: '
copy
chmod 0 "$work/try/client.key"
finds "a key that this user cannot read" 1 'CRITICAL +file +cannot read .*client.key: Permission denied'
advises "has the mode 0000"
chmod 644 "$work/try/client.key"
finds "a key that everybody can read" 0 'WARNING +file +every user .* read .*client.key'
cp "$work/admin/client.key" "$work/try/client.key"
finds "the key of another client" 1 'CRITICAL +file .*client.key'
rm "$work/try/ca.crt"
finds "a missing file" 1 'cannot read .*ca.crt: No such file'
copy
rm "$work/try/client.key"
mkfifo -m 600 "$work/try/client.key"
finds "a FIFO without a writer" 1 'CRITICAL +file .*client.key: it is a pipe, and no program writes'
copy
sed -i 's|^key: .*|key: /dev/fd/7|' "$yaml"
piped_checkup() { checkup 7< <(cat "$work/web/client.key"); }
check "a key from a pipe works" prints 'node +alpha at' piped_checkup
copy
chmod 500 "$work/try"
finds "a folder that cannot be written" 0 'WARNING +cache +cannot write .*endpoints.cache: Permission denied'
advises "a renewal cannot replace"
copy
echo 'my notes' >"$work/try/endpoints.cache.addresses"
finds "another file in the place of the addresses" 0 'WARNING +cache .*addresses is not a cache'
sed -i 's/^cache: .*/cache: client.key/' "$yaml"
finds "a cache that names the key" 0 'WARNING +cache .*client.key is not a cache'
copy 'region: eats'
finds "a region that does not exist" 0 'WARNING .*no node is in the region eats'

# --- names and nodes
copy
if [ -n "$QH_HOSTS" ]; then
    echo "${alpha%:*} alpha.test" >>"$QH_HOSTS"
    seeds "alpha.test:${alpha#*:}, nowhere.test:7600"
    finds "a name that does not resolve" 0 'WARNING +name +nowhere.test does not resolve'
    advises "alpha at alpha.test (${alpha%:*})"
else
    skip_part "host names" "no mount namespace can be made here"
fi
seeds "$host:1"
finds "an address without a node" 3 "CRITICAL +node +$host port 1: .*"
advises 'check "endpoints:"'
copy
seeds "$alpha, $host:1"
run soon sh -c "'$quadhsm' cluster status --config '$yaml' && test -s '$work/try/endpoints.cache'"
seeds "$host:1"
finds "the cache still leads to the nodes" 0 "node +alpha at"
seeds "$host:2"
finds "but not once all of its endpoints are replaced" 3 "CRITICAL +node +$host port 2: .*"
copy
cp "$work/web/client.crt" "$work/try/ca.crt"
finds "the authority of another cluster" 1 'CRITICAL +node .*verify failed'
advises "different clusters"
check "  and names the fix" grep -qF "the cluster's own ca.crt" "$work/said"

# --- the clock
copy
check "a clock that is wrong" prints 'WARNING +clock .* (71[0-9][0-9]|72[0-9][0-9]) s behind' checkup_at -2h
check "a certificate that ends soon" prints 'WARNING +certificate .*client web ends' checkup_at +1080d
check_refused "a certificate that has ended" 1 'CRITICAL +certificate .*client web ended' checkup_at +1100d
advises "correct this machine's clock"

# --- partitions
copy 'user: nosuch'
finds "a named user" 0 'user nosuch exists .* is not checked'
check "  and no promise that logins work" prints_no 'can use the cluster' checkup
copy
printf 'not the PIN' >"$work/wrong"
chmod 600 "$work/wrong"
run fails_with 4 "wrong PIN" "$quadhsm" key list --partition apps --pin-file "$work/wrong" --config "$yaml"
check "a wrong PIN of this client" soon prints 'WARNING +partition +apps: a wrong PIN of co' checkup
run officer client grant web --partition apps --role cu --yes
copy 'pkcs11: {user: co}'
check "a role that the client may not have" soon prints 'WARNING +partition +apps: .* not log in as co' checkup

# --- the module in an application with the default log; python3 cannot load a sanitized one
application() { # terminal|file [ROOT]
    env -u QUADHSM_LOG QUADHSM_CONFIG="$yaml" ${wish:+QUADHSM_LOG=$wish} unshare --mount --map-root-user \
        "$(command -v python3)" "$top_srcdir/tests/integration/logged-host.py" "$bin/.libs/libquadhsm-pkcs11.so" "$@"
}
got() { # COUNT PATTERN: so many lines of the last output match
    [ "$(grep -cE -- "$2" "$work/printed")" -eq "$1" ] || ! cat "$work/printed"
}
wish=
hosted=false
if [ "${QH_SANITIZE:-no}" = no ] && unshare --mount --map-root-user mount -n -t tmpfs tmpfs /dev 2>/dev/null; then
    hosted=true
elif [ "${QH_SANITIZE:-no}" = no ]; then
    skip_part "the module's log in an application" "no user and mount namespace can be made here"
fi
if $hosted; then
    copy
    check "an application works" prints '^result: 0x0' application terminal
    check "and the module logs nothing" got 0 'quadhsm'
    copy 'timeout: 5000'
    check "a typing error is in syslog" \
        prints '^syslog: <11>quadhsm\[[0-9]+\]: python3: C_Initialize: CKR_GENERAL_ERROR: .*client.yaml:[0-9]+: timeout' \
        application terminal
    check "and on the terminal" got 1 '^stderr: quadhsm: C_Initialize: .*timeout'
    check "the application keeps its own tag and facility" got 1 '^syslog: <158>.* host: still mine'
    copy
    rm "$work/try/client.key"
    check "a key that cannot be read is in syslog" prints '^syslog: .*CKR_DEVICE_ERROR: .*client.key: No such' application file
    check "and not in the application's file" got 0 '^stderr:'
    wish=stderr
    check "unless the variable asks for it" prints '^stderr: .*client.key: No such' application file
    copy
    wish=trace
    check "the trace has calls and nodes" prints '^stderr: .* request slots: QH_OK from (alpha|beta) in [0-9]+ us' application file
    check "and stays out of syslog" got 0 '^syslog: <15>'
    wish=
fi

# --- refusals that depend on the client name it
printf 'not the PIN' >"$work/wrong" && chmod 600 "$work/wrong"
as_web() { "$quadhsm" "$@" --config "$work/web/client.yaml"; }
named="this is client web, from $work/web/client.yaml"
check_refused "a client that may not be officer is named" 1 "^quadhsm: [a-z ]*: only clients that .*$named" \
    as_web partition create more --password-file "$so_password"
check_refused "and is not asked for the password" 1 "^quadhsm: logging in as security officer: only for clients .*$named" \
    setsid -w "$quadhsm" partition create more --config "$work/web/client.yaml"
check_refused "nor for the old one" 1 "only for clients .*$named" \
    setsid -w "$quadhsm" role passwd --role so --config "$work/web/client.yaml"
check_refused "also in JSON, which keeps its message" 1 "\"detail\": \"only for clients .*$named" as_web client list --json
advises '"message": "not permitted"'
check_refused "and for a partition that it lacks" 1 "$named" as_web key list --partition other --pin-file "$pins/co"
copy 'user: nosuch'
check_refused "an unknown user of the configuration is a failed login" 4 "logging in as nosuch: .*no such user" \
    "$quadhsm" key list --partition apps --pin-file "$pins/co" --config "$yaml"
advises "\"user:\" in $yaml"
check_refused "a PIN that cannot be read is named once" 1 '^quadhsm: reading the PIN of co: the file of --pin-file' \
    as_web key list --partition apps --pin-file "$work/none"
check_refused "a wrong old PIN is reported before the new one is asked for" 4 "wrong PIN" \
    setsid -w "$quadhsm" role passwd --partition apps --role cu --pin-file "$work/wrong"

# --- a node that is down, and a client that is revoked
run client_make old apps
run client_make fresh apps
run officer client revoke old --yes
run nodes_catch_up alpha beta
node_kill beta
copy
finds "a node that is down is a warning" 0 "WARNING +node +beta at ${beta%:*}"
yaml=$work/old/client.yaml
seeds "$alpha"
finds "a revoked client" 1 'CRITICAL +node .*not enrolled'
advises "the client was revoked, or the node is behind or cut off"
check_refused "every command says so" 1 'the client was revoked, or the nodes are behind' "$quadhsm" cluster status --config "$yaml"
advises "this is client old, from $yaml"
if $hosted; then
    mkdir "$work/jail"
    check "syslog is reached after chroot" \
        prints '^syslog: .*C_GetSlotList: CKR_DEVICE_ERROR: .*the client was revoked' application file "$work/jail"
    check "fifty failures repeat no line" test -z "$(sort "$work/printed" | uniq -d)"
    check "and are only a few lines" test "$(wc -l <"$work/printed")" -lt 10
fi

# --- what is certain does not wait for the time-out, which is ten minutes here
yaml=$work/fresh/client.yaml
echo "timeout_ms: 600000" >>"$yaml"
certain() { timeout 120 setsid -w "$quadhsm" "$@" --config "$yaml"; }
check_refused "a wrong PIN is reported without a majority" 4 "wrong PIN" certain key list --partition apps --pin-file "$work/wrong"
check "and the right one still logs in" certain key list --partition apps --pin-file "$pins/co"

# The node cannot store these failures, but it allows no more of them than a majority would.
uses_up_tries() {
    local try

    for try in 2 3 4 5 6 7 8 9 10; do
        certain key list --partition apps --pin-file <(echo "guess-$try") 2>&1 | grep "wrong PIN" || return 1
    done
}
is_not_checked() { # PIN-FILE
    "$quadhsm" key list --partition apps --pin-file "$1" --config "$work/fresh/hasty.yaml" 2>&1 |
        grep "wrong PINs of this client wait to be counted"
}
sed 's/^timeout_ms:.*/timeout_ms: 500/' "$yaml" >"$work/fresh/hasty.yaml"
check "ten wrong PINs are reported" uses_up_tries
check "an eleventh is not checked" soon is_not_checked "$work/wrong"
check "nor is the right one" soon is_not_checked "$pins/co"
check "which still works for another client" key list
node_kill alpha
sed '/^timeout_ms:/d' "$yaml" >"$work/fresh/plain.yaml"
yaml=$work/fresh/plain.yaml check_refused "no password is asked for if no node listens" 3 "no node can be reached" \
    certain partition create more
advises "Connection refused"
check "  and how to wait" grep -qF "set timeout_ms in $work/fresh/plain.yaml" "$work/said"
still_waits() { timeout 2 "$quadhsm" partition list --config "$yaml"; [ $? = 124 ]; }
check "with timeout_ms a command waits for a node" still_waits

# --- the daemon's own errors
check_refused "quadhsmd does not detach" 2 "runs in the foreground" "$bin/quadhsmd" --daemon
check_refused "a wrong --daemon is named" 1 "$work/none cannot be run" "$quadhsm" node check --daemon "$work/none" "$work/alpha"
check_refused "as is another program" 1 "check that it is quadhsmd" "$quadhsm" node check --daemon /bin/true "$work/alpha"
finish
