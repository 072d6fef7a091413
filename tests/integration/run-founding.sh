#!/bin/bash
# A pair with a witness makes itself from the files of `cluster prepare`, and never a second cluster.
# Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

need curl faketime

owner=$work/owner
files=$owner/nodes
so_password=$owner/officer.password
export QUADHSM_CONFIG=$owner/admin/client.yaml
node_number=([alpha]=1 [beta]=2 [omega]=3)
declare -A roles=([alpha]=hsm [beta]=hsm [omega]=witness)

prepare() { # FOLDER NODES
    "$quadhsm" cluster prepare --cluster test --admin admin --nodes "$2" --witness omega --endpoint "$net.1:7600" --out "$1"
}

node_unlock_section() { # NAME
    printf 'unlock:\n  method: file\n  file: %s\n' "$files/$1.unlock"
}

# Writes a node's configuration, changed by the sed scripts, and stops the node if it runs.
configure() { # NAME [SCRIPT...]
    local script

    [ -z "${process_pid[$1]:-}" ] || node_kill "$1"
    node_config "$1" east "${roles[$1]}" "$(node_port_section "$1" probe 7603)" "found: true" "join:" \
        "  founding: $files/founding.yaml" "  secret: $files/$1.join" "  endpoints: [$net.1:7600, $net.2:7600]" \
        "  probes: [$net.1:7603, $net.2:7603, $net.3:7603]"
    for script in "${@:2}"; do
        sed -i "$script" "$work/$1.yaml" || return 1
    done
}

start() { configure "$@" && node_start "$1"; }

lose_data() { # NAME
    node_kill "$1"
    rm -r "${work:?}/$1" && start "$1"
}

answers() { # NAME WORD STATUS
    [ "$(curl -s --noproxy '*' -m 20 -w '%{http_code}' "http://$net.${node_number[$1]}:7603/readyz")" = "$2"$'\n'"$3" ]
}

waits() { # NAME PATTERN
    soon prints "\"waits_for\": \".*$2" node_status "$1" && grep -Eq "waiting: .*$2" "$work/$1.log" &&
        soon answers "$1" uninitialized 503
}

fails_to_found() {
    configure alpha "s/listen: $net.1:7600/listen: $net.2:7603/" &&
        fails_with 75 "tries again" "$bin/quadhsmd" --config "$work/alpha.yaml"
}

fetch_certificates() {
    node_control show-admin beta >"$owner/admin/client.crt" && node_control show-admin alpha --ca >"$owner/admin/ca.crt"
}

check_refused "a name is given once" 2 "named twice" prepare "$owner" alpha,omega
check "and a refusal leaves nothing" test ! -e "$owner"
run prepare "$owner" alpha,beta
check_refused "prepared files are never replaced" 1 "name a new folder" prepare "$owner" alpha,beta
check "only the founding file and client.yaml are public" \
    test "$(find "$owner" -perm /077 -printf '%f\n' | sort | xargs)" = "client.yaml founding.yaml"

sed 's/^expires: .*/expires: 1700000000/' "$files/founding.yaml" >"$work/expired"
run start alpha "s|$files/founding.yaml|$work/expired|"
run start beta "s/^node: beta/node: gamma/"
run start omega "s/^node: omega/node: beta/"
check "an expired file founds nothing" waits alpha "has expired"
check "a node must be in the file" waits beta "no node gamma with the role hsm"
check "with its role" waits omega "no node beta with the role witness"

run start alpha /^found:/d
run start beta
run start omega "s|omega.join|beta.join|"
check "empty nodes wait without found" waits alpha "found is not true"
check "and so do those that would join" waits beta "no member answers"
check_refused "there is no administrator yet" 1 "what it waits for" node_control show-admin alpha
run start alpha
check "a node with another's secret does not count as empty" waits alpha "omega has not proved"

node_kill alpha
run start omega "s/endpoints: .*/endpoints: [$net.9:7600]/"
check "a founding that fails halfway ends the node" fails_to_found
run start alpha
check "and the next start founds" soon answers alpha ready 200
check "the second node joins" soon answers beta ready 200
run start omega "s|omega.join|beta.join|"
check "a secret admits no other node" waits omega "the token is unknown, used up"
run configure omega "s/endpoints: .*/endpoints: [$net.1:7600, $net.9:7600]/"
process_start omega env LD_PRELOAD="$(faketime_find)" FAKETIME=-3h FAKETIME_DONT_FAKE_MONOTONIC=1 \
    "$bin/quadhsmd" --config "$work/omega.yaml"
check "a slow clock is named, although the last address is silent" waits omega "clock shows"
run start omega
check "the witness joins with its own" soon answers omega ready 200

run fetch_certificates
check "the owner has a client and an officer" patiently partition create apps --password-file "$so_password"
run prints "node_init" officer audit list
check "the trail has both joins" test "$(grep -cE ' join( |$)' "$work/printed")" -ge 2

run lose_data alpha
check "a founder that has lost its data makes no second cluster" waits alpha "$net.2:7603 does not say that it is empty"
export QUADHSM_CONFIG=$owner/admin/beta.yaml
sed "s/$net.1:/$net.2:/" "$owner/admin/client.yaml" >"$QUADHSM_CONFIG"
run soon officer node replace alpha --yes --out "$work/token"
node_freeze beta
process_start first "$quadhsm" node join --control "$(socket alpha)" --token-file "$work/token"
run soon test -e "$work/alpha/identity"
check_refused "a second join does not wait for the founder's questions" 1 "under way" \
    node_control join alpha --token-file "$work/token"
node_thaw beta
check "an officer brings it back" process_wait first
run lose_data omega
check "a secret works once" waits omega "the token is unknown, used up"

# Its own attempt now hangs at a frozen member, and the officer's join arrives meanwhile.
run soon officer node replace omega --yes --out "$work/omega.token"
node_freeze alpha
run start omega "s/endpoints: .*/endpoints: [$net.1:7600]/"
run soon test -e "$work/omega/identity"
process_start joining "$quadhsm" node join --control "$(socket omega)" --token-file "$work/omega.token"
check "an officer's join waits for the node's own attempt" soon grep -q "own attempt" "$work/joining.log"
node_thaw alpha
check "and then succeeds" process_wait joining

run node_control rekey beta --method passphrase --new-passphrase-file "$so_password"
run start beta "s/method: file/method: passphrase/" "/  file: /d"
check "a locked node is not ready" soon answers beta locked 503
finish
