#!/bin/bash
# A join that went wrong is put right without a removal: a wrong address, a wrong clock, a failure after the cluster
# has accepted the node, and an interruption of the daemon or the command. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/clock.sh
. "$(dirname "$0")/../lib/clock.sh"

token() { officer cluster token --out "$work/$1.token" "${@:2}"; }
join() { node_control join "$1" --token-file "$work/$1.token"; }
join_begin() { process_start joining "$quadhsm" node join --control "$(socket "$1")" --token-file "$work/$1.token"; }
is_healthy() { prints "healthy: $1 of $1" "$quadhsm" cluster status; }

# Nothing listens at the address that the node advertises.
join_wrongly() { # NAME
    cp "$work/$1.yaml" "$work/right.yaml"
    sed -i "s|^  listen: .*:7601|&\n  advertise: $net.99:7601|" "$work/$1.yaml"
    node_start "$1" && join_begin "$1" && soon prints '"cluster_id": "[0-9a-f]' node_status "$1" || return 1
    process_stop joining KILL
    cp "$work/right.yaml" "$work/$1.yaml"
}

# One of these nodes has bytes at its client port that it has not read.
is_asked() { # NUMBERS
    local -a part

    IFS=. read -ra part <<<"$net"
    grep -qE "^ *[0-9]+: 0[$1]$(printf %02X "${part[2]}" "${part[1]}" "${part[0]}"):1DB0 [^ ]+ 01 0+:0*[1-9A-F]" /proc/net/tcp
}
is_stopped() { ! grep -h '^State:' "/proc/${node_pid[$1]}"/task/*/status | grep -qv stopped; } # NAME

# The node is stopped for a moment while it waits for alpha.
join_with_pause() { # NAME
    node_freeze alpha
    join_begin "$1"
    soon is_asked 1 && node_freeze "$1" && soon is_stopped "$1"
    node_thaw "$1"
    node_thaw alpha
    process_wait joining
    cat "$work/joining.log"
}

# The folder of the key file goes away after the node has checked it, and before a member answers.
join_losing_keys() { # NAME
    node_freeze alpha
    node_freeze beta
    join_begin "$1"
    soon is_asked 12 && rm -r "$work/keys"
    node_thaw alpha beta
    process_wait joining
    set -- $?
    cat "$work/joining.log"
    return "$1"
}

run cluster_single

# --- clocks
node_config beta east hsm
run token beta
for offset in -2h +1200d; do
    run node_start_at beta "$offset"
    check_refused "a clock that is wrong by $offset is named" 1 "this machine's clock shows" join beta
    run node_stop beta
done
run node_start_at beta -2h
check "a pause of the node does not end its handshake" prints "this machine's clock shows" join_with_pause beta
run node_stop beta

# --- a wrong address
run join_wrongly beta
check "the check says what to do" soon fails_with 1 "correct its configuration" "$quadhsm" cluster check
run node_stop beta
run node_start beta
head -c 100 "$work/beta.token" >"$work/cut.token"
check_refused "a token that is cut off is named" 1 "cut off" node_control join beta --token-file "$work/cut.token"
{ echo 'Here it is:' && fold -w 60 "$work/beta.token" && echo Regards; } | sed 's/^/>\xc2\xa0/; s/$/\r/' |
    iconv -f UTF-8 -t UTF-16 >"$work/mail.token"
check "the join is run again after the address was corrected, with the token from a mail" \
    node_control join beta --token-file "$work/mail.token"
check "both nodes vote" soon is_healthy 2
check "a join that has finished can also be run again" join beta
node_config omega north witness
run token omega --witness
run join_wrongly omega
run node_stop omega
run node_start omega
check "a witness needs only the restart" soon is_healthy 3

# --- the cluster accepts the node, which then fails
node_config gamma west hsm "unlock:" "  method: file" "  file: $work/keys/gamma.key"
run token gamma
run node_start gamma
check_refused "a node cannot make its key file" 1 "unlock.file" join gamma
check "and the cluster has not listed it" prints_no gamma "$quadhsm" node list
mkdir "$work/keys"
check_refused "it loses that file after the cluster has accepted it" 1 "unlock.file" join_losing_keys gamma
mkdir "$work/keys"
run node_stop gamma
mv "$work/gamma" "$work/gamma.first"
run node_start gamma
check_refused "another machine of its name cannot use the token" 1 "used up" join gamma
run node_stop gamma
rm -r "$work/gamma"
mv "$work/gamma.first" "$work/gamma"

# --- the daemon dies while it asks
run node_start gamma
for node in alpha beta; do node_freeze "$node"; done
join_begin gamma
run soon test -e "$work/gamma/identity"
node_kill gamma
process_wait joining
node_thaw alpha beta
run soon officer partition create apps
check "the daemon starts again" node_start_at gamma +10m
check "the same token works, and the clock is named" prints "clock is (59|60). s ahead" join gamma
check "all nodes vote" soon is_healthy 4
finish
