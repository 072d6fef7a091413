#!/bin/bash
# Certificates in the life of a cluster, with a clock that runs years ahead. Nodes, a witness and an
# application renew theirs while the application signs. A cluster that was off until all of them had ended
# comes back, and a client gets a new one by a command. The authority's certificate is renewed before it
# ends. Needs libfaketime (Debian: libfaketime). Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/clock.sh
. "$(dirname "$0")/../lib/clock.sh"

all_stop() { node_stop alpha && node_stop beta && node_stop omega; }
all_start() { node_start alpha && node_start beta && node_start omega && cluster_unlock alpha beta; }
renewed() { # NODE: since the last call?
    local lines

    lines=$(grep -c 'certificate.* is renewed' "$work/$1.log")
    [ "$lines" -gt "${seen[$1]:-0}" ] && seen[$1]=$lines
}
declare -A seen=()
ends_later() { [ "$(certificate_end "$work/admin/client.crt")" -gt "$client_end" ]; }
client_is() { # KEY VALUE: as "client list" says of admin
    "$quadhsm" client list --json | python3 -c 'import json, sys
client = next(one for one in json.load(sys.stdin) if one["name"] == "admin")
sys.exit(str(client[sys.argv[1]]) != sys.argv[2])' "$1" "$2"
}
has_leader() { prints '"leader": *"[a-z]' node_status "$1" && grep -q '"alone": *false' "$work/printed"; } # NODE
was_seen() { "$quadhsm" client list --json | python3 -c 'import json, sys
sys.exit(next(one for one in json.load(sys.stdin) if one["name"] == "admin")["last_seen_unix_s"] is None)'; }
headline_lacks() { # PATTERN
    "$quadhsm" cluster status >"$work/status" && head -n 1 "$work/status" | not grep -E -- "$1"
}

# The daily job of the guide, with the folder of the client "web".
daily_job() {
    local words

    read -ra words < <(sed -n "s|/etc/quadhsm/|$work/web/|; s|^ *@daily root quadhsm ||p" \
        "$(dirname "$0")/../../doc/guides/tls-servers.md")
    [ "${#words[@]}" -gt 0 ] && sh -c "\"\$0\" ${words[*]}" "$quadhsm"
}
server_says() { # LINE
    local line

    read -r -t 60 line <&"${SERVER[0]}" && [ "$line" = "$1" ]
}
server_stop() { [ -z "${SERVER_PID:-}" ] || kill "$SERVER_PID" 2>/dev/null; }
worker_connects() { echo >&"${SERVER[1]}" && server_says 1; }
worker_renews() { worker_connects && grep -q 'cannot be written.*cannot read it' "$work/server.log"; }

run cluster_pair --witness
run app_prepare
run client_make web apps
run officer user add dora --role so --new-password-file "$so_password"
echo "timeout_ms: 60000" >>"$work/admin/app.yaml" # to log in while the nodes start on a busy machine
client_end=$(certificate_end "$work/admin/client.crt")
check "client list says when the certificate ends" client_is certificate_ends_unix_s "$client_end"

# --- in time, while an application signs
run all_stop
clock +760d
run power_cut alpha beta omega
check "locked nodes renew nothing for the witness" soon grep -q 'no node has renewed it.* unlocked' "$work/omega.log"
run cluster_unlock alpha beta
app_start
sockets_of "$app_pid" >"$work/first-sockets"
has_reconnected() { ! sockets_of "$app_pid" | grep -qFxf "$work/first-sockets"; }
for node in alpha beta omega; do
    check "$node renews its certificate" soon renewed "$node"
done
check "the application renews its own" soon ends_later
client_end=$(certificate_end "$work/admin/client.crt")
run nodes_catch_up alpha beta
check "the cluster knows the new one" client_is certificate_ends_unix_s "$client_end"
app_tell "certificates are renewed"
clock +18246h # a few hours later: the application presents the new one
check "the application keeps no connection with the old one" soon has_reconnected
check "the cluster says when it has seen the client" soon was_seen
node_kill alpha
run node_restart alpha
node_kill beta
run node_restart beta
check "the witness is accepted" soon voters 3
app_tell "all connections are new"
app_finish
app_kill
check "the headline has no warning" headline_lacks certificate

# --- a server that has lost its files, as in a chroot, and whose parent only forks
if [ "${QH_SANITIZE:-no}" = no ]; then
    cp -a "$work/web" "$work/jailed"
    coproc SERVER { QUADHSM_CONFIG=$work/jailed/client.yaml QUADHSM_LOG=stderr \
        exec python3 "$(dirname "$0")/forking-host.py" "$bin/.libs/libquadhsm-pkcs11.so" 2>"$work/server.log"; }
    at_end server_stop
    run server_says ready
    rm -r "$work/jailed"
fi
web_end=$(certificate_end "$work/web/client.crt")
web_is_renewed() { daily_job && [ "$(certificate_end "$work/web/client.crt")" -gt "$web_end" ]; }
check "the daily job renews the file of an ordinary client" soon web_is_renewed
if [ "${QH_SANITIZE:-no}" = no ]; then
    check "a worker renews the certificate in memory, and warns" soon worker_renews
    run all_stop
    clock +1100d
    run all_start
    check "a later worker connects after the old one has ended" soon worker_connects
    server_stop
fi

# --- too late: all of them have ended
run all_stop
clock +2000d
run all_start
for node in alpha beta omega; do
    check "$node renews its certificate after the end" soon renewed "$node"
done
run soon has_leader alpha # to count a wrong password
check_refused "the client is told what to do" 1 "quadhsm client renew admin --dir" "$quadhsm" cluster status
check_refused "a wrong password gives no certificate" 4 "wrong" "$quadhsm" client renew admin \
    --dir "$work/admin" --control "$(socket alpha)" --user dora --password-file "$pins/po"
check_refused "nor does the key of another officer" 4 "signature" "$quadhsm" client renew admin \
    --dir "$work/admin" --control "$(socket alpha)" --user anna --user-key "$officers/ben.pem"
check "the command gives it a new one" officer client renew admin --dir "$work/admin" --control "$(socket alpha)"
check "the peers are connected" soon voters 3
check "a key can be made" key generate --type ec:P-256 --label later

# --- a client whose key never leaves its machine
check "a request" "$quadhsm" client request shop --dir "$work/shop" --out "$work/shop.csr"
sed -i 's/^/> /; s/$/\r/' "$work/shop.csr" # as a mail quotes it
check "is enrolled" officer client enroll shop --partition apps --csr "$work/shop.csr" --out "$work/shop.new"
check "without its key" not test -e "$work/shop.new/client.key"
cp "$work"/shop.new/* "$work/shop"
run nodes_catch_up alpha beta
check "and connects with the key that it has made" env QUADHSM_CONFIG="$work/shop/client.yaml" "$quadhsm" cluster status

# --- the authority
run all_stop
clock +6500d
run all_start
check "the leader renews the authority's certificate" wait_for 45 grep -qh 'renewing the certificate of the cluster' \
    "$work/alpha.log" "$work/beta.log"
trusts_two() { [ "$(grep -c BEGIN "$work/$1/tls/ca.crt")" = 2 ]; }
for node in alpha beta omega; do
    check "$node has both certificates" wait_for 45 trusts_two "$node"
done
run soon has_leader beta
run officer client renew admin --dir "$work/admin" --control "$(socket beta)"
check "all are connected" soon voters 3
run all_stop
clock +7400d # the first one has ended
run all_start
check "after the end of the first one all are connected" soon voters 3
check "and keys can be made" key generate --type ec:P-256 --label last
finish
