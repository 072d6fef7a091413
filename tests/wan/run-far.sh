#!/bin/bash
# A cluster with the default timing works in three regions that are 400 ms apart and lose 2 % of their packets.
# With "whole" the nodes also join over this distance, and the operator does much more, which takes minutes.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/wan/distance.sh
. "$(dirname "$0")/distance.sh"

whole=${1:+1}

zeroize_reaches_all() {
    "$quadhsm" zeroize key "key-$key_count" --partition apps --pin-file "$pins/co" --yes >"$work/zeroized" 2>&1 &&
        cat "$work/zeroized" && ! grep -E 'node (alpha|gamma|delta|omega)' "$work/zeroized"
}

data_node_leads() {
    node_leads alpha || node_leads gamma
}

has_term() { [ -n "$term" ] && [ "$(term_of alpha)" = "$term" ]; }

losses() {
    cat "$work"/{alpha,gamma,omega}.log | grep -c 'a member does not answer'
}

has_no_new_loss() { [ "$(losses)" = "$lost" ]; }

shows_all() {
    is_healthy && ! grep unreachable "$work/printed"
}

node_config alpha east hsm
node_config gamma west hsm
node_config omega north witness
[ -z "$whole" ] || run regions_link 400 2
run cluster_make alpha gamma omega
run partition_make apps
run key generate --type ec:P-256 --label key
run admin_move east
if [ -z "$whole" ]; then
    # New connections know the distance at once. The old ones would learn it in about ten seconds.
    node_kill alpha gamma omega
    run wan_spread_losses
    run regions_link 400 2
    for name in alpha gamma omega; do
        run node_start $name
    done
    run soon data_node_leads
fi
run app_begin

timed "a key is made" key_make
run soon shows_all
term=$(term_of alpha) lost=$(losses)
timed "a key is zeroized at all nodes" zeroize_reaches_all
timed "the status shows the far node" shows_all
timed "the check for Nagios is content" "$quadhsm" cluster check

if [ -n "$whole" ]; then
    node_config delta west hsm
    timed "a node joins" node_join delta
    run admin_move south
    for region in east west north; do
        run wan_link south $region 400 2
    done
    timed "the status shows all nodes from afar" shows_all
    timed "the check is content from afar" "$quadhsm" cluster check
    timed "a partition is made" officer partition create other
    timed "a client is enrolled" client_make visitor apps
    timed "its revocation reaches all nodes" prints_no 'not heard|not known' officer client revoke visitor --yes
    timed "the shortest staleness is set" officer partition policy apps --max-staleness 10s
    timed "an RSA key is made" rsa_make
    timed "the keys are listed" key list
    check_refused "a missing key is reported" 1 'not found' key show missing
    timed "a recovery secret is made" officer backup key --out "$work/secret"
    timed "a backup is made" "$quadhsm" cluster backup "$work/backup"
    timed "the audit trail is exported" officer audit export "$work/trail"
    timed "the staleness is lifted" officer partition policy apps --max-staleness none
fi
check "there was no election" has_term
check "no member was taken for lost" has_no_new_loss

if [ -n "$whole" ]; then
    timed "leadership is transferred" officer cluster transfer gamma
    timed "the leader is drained" officer node drain gamma
    timed "and undrained" officer node undrain gamma
    timed "leadership is transferred again" officer cluster transfer alpha
    node_stop delta
    node_number[delta]=9
    node_config delta west hsm
    run node_restart_apart delta
    timed "a node that has moved announces itself" wait_for 30 is_healthy
    node_freeze alpha
    timed "a key is made while the leader is frozen" key_make
    process_signal alpha CONT
    timed "the cluster is healthy again" wait_for 30 is_healthy
    timed "a node is removed" officer node remove delta --yes
    timed "leadership returns" officer cluster transfer alpha
fi
run soon find_leader
node_kill "$leader"
timed "a key is made after the leader has died" key_make
check "the application still signs" soon app_signs_more
app_tell "at 400 ms with 2 % loss"
check "no signature failed" test "$app_failed" = 0

if [ -n "$whole" ]; then
    run node_restart_apart "$leader"
    timed "the node is back" wait_for 30 is_healthy
    app_kill
    timed "the cluster is zeroized" prints_no 'not reached|quadhsm:' officer zeroize cluster --confirm test
    for name in alpha gamma omega; do
        check "$name has destroyed its data" soon test -e "$work/$name/zeroized"
    done
fi
finish
