#!/bin/bash
# quadhsm-chaos over ssh, to an sshd of this scenario with keys of its own: faults are held on the host and end there when the
# command, its ssh or the line dies. Also game days with recorded clients, and the scripts in scripts/chaos/ with such a
# file. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
PATH=$PATH:/usr/sbin:/sbin
need ssh ssh-keygen sshd
case $(getent passwd "$(id -un)") in
*/nologin | */false) skip "this user has no shell to log in to" ;;
esac
chaos=$bin/quadhsm-chaos
plan=$work/plan.yaml

# ---- the host

make_keys() {
    ssh-keygen -q -t ed25519 -N '' -f "$work/host" && ssh-keygen -q -t ed25519 -N '' -f "$work/user" &&
        cp "$work/user.pub" "$work/authorized"
}

start_server() {
    # What Debian's unit does, where no sshd runs.
    [ "$(id -u)" -ne 0 ] || install -d -m 755 /run/sshd
    cat >"$work/sshd.conf" <<END
ListenAddress $host
Port 2222
HostKey $work/host
AuthorizedKeysFile $work/authorized
PermitRootLogin prohibit-password
StrictModes no
UsePAM no
PidFile none
END
    echo "[$host]:2222 $(cut -d' ' -f1,2 "$work/host.pub")" >"$work/known_hosts"
    cat >"$work/ssh.conf" <<END
Host node-*
  HostName $host
  Port 2222
  IdentityFile $work/user
  IdentitiesOnly yes
  IdentityAgent none
  KexAlgorithms curve25519-sha256
  UserKnownHostsFile $work/known_hosts
Host gone
  HostName $host
  Port 2223
END
    process_start sshd "$(command -v sshd)" -D -e -f "$work/sshd.conf"
    process_soon sshd grep 'Server listening' "$work/sshd.log"
}

# What starts a node there. The first start is the scenario's own.
write_start() { # NAME
    cat >"$work/start-$1" <<END
#!/bin/sh
echo \$\$ >"$work/$1.pid"
exec "$bin/quadhsmd" --config "$work/$1.yaml" >>"$work/$1.log" 2>&1
END
    chmod +x "$work/start-$1"
    node_daemon[$1]=$work/start-$1
}
nodes_end() {
    local file pid

    for file in "$work"/*.pid; do
        pid=$(cat "$file")
        ! grep -qF "$work" "/proc/$pid/cmdline" 2>/dev/null || kill -9 "$pid"
    done
}
at_end nodes_end

plan_host() { # NAME REGION SSH
    printf -- '  - {node: %s, region: %s, ssh: %s, config: %s, start: [%s]}\n' "$1" "$2" "$3" "$work/$1.yaml" \
        "$work/start-$1"
}

write_plan() { # FILE SSH of omega
    {
        printf 'cluster: test\ntest: true\nclient: admin/client.yaml\nssh: {config: ssh.conf, program: %s}\nhosts:\n' \
            "$chaos"
        plan_host alpha east "$(id -un)@node-alpha"
        plan_host beta east node-beta
        plan_host omega north "$2"
    } >"$1"
}

state() { sed -n 's/^State:[[:space:]]*\(.\).*/\1/p' "/proc/$(cat "$work/$1.pid")/status" 2>/dev/null; }
is_frozen() { [ "$(state "$1")" = T ]; }
is_awake() { [[ "$(state "$1")" = [RSD] ]]; }
is_healthy() { prints 'healthy: 3 of 3' "$quadhsm" cluster status; }
# An agent ends a moment after it has undone its fault, and holds the node until then.
is_free() { ! grep -qs "\"config\":\"$work/$1.yaml\"" /run/quadhsm-chaos/*.json && is_healthy; } # NAME
ssh_of() { pgrep -f "^ssh .*$work/ssh.conf"; } # the process id of the command's ssh

for name in alpha beta omega; do
    write_start "$name"
done
run make_keys
run start_server
run cluster_pair --witness
run soon is_healthy
write_plan "$plan" node-omega
write_plan "$work/gone.yaml" gone

# ---- faults

check "the hosts are looked at over ssh" prints 'beta .* runs as process' "$chaos" check "$plan"
sed 's/^/    /' "$work/printed"
check "a node is killed and started again" "$chaos" fault "$plan" kill beta --for 1s
check "the cluster is healthy again" soon is_healthy

process_start freeze "$chaos" fault "$plan" freeze beta --for 1h
check "a node is frozen" soon is_frozen beta
process_stop freeze KILL
check "it goes on when the command is killed" soon is_awake beta
run soon is_free beta

process_start freeze "$chaos" fault "$plan" freeze beta --for 1h
check "a node is frozen again" soon is_frozen beta
kill -9 "$(ssh_of)"
check "it goes on when ssh is killed" soon is_awake beta
process_wait freeze
check "the command fails" test $? = 1
check "and says that the contact was lost" grep 'beta: the contact with the agent was lost' "$work/freeze.log"
run soon is_free beta

process_start freeze "$chaos" fault "$plan" freeze beta --for 1h
check "a node is frozen once more" soon is_frozen beta
ssh=$(ssh_of)
kill -STOP "$ssh"
check "it goes on when the line is silent" soon is_awake beta
kill -CONT "$ssh"
process_stop freeze TERM
run soon is_free beta

check_refused "nodes that share a network are not cut" 1 'share a network' "$chaos" fault "$plan" cut beta
check_refused "a host that is not reached is named" 1 'omega: no contact over ssh' \
    "$chaos" fault "$work/gone.yaml" freeze omega

# ---- game days

pin="$work/the co's \$pin" # the shell of the host must not change it
write_day() {              # NAME FAULT
    cat "$plan" - >"$work/$1.yaml" <<END
faults: [{$2, pause: 0}]
workload:
  partition: apps
  clients:
    - {name: here, config: load/client.yaml, pin_file: $pins/co, processes: 1, threads: 1, rate: 100}
    - {name: there, ssh: node-www, config: $work/load/client.yaml, pin_file: "$pin", processes: 1, threads: 1, rate: 100,
       module: $bin/.libs/libquadhsm-pkcs11.so}
END
}
recorders() { pgrep -f "quadhsm-history.* --config $work/"; }

# A host whose recorder changes every signature.
write_forger() {
    mkdir "$work/forger" && ln -s "$chaos" "$work/forger/"
    cat >"$work/forger/quadhsm-history" <<END
#!/bin/sh
"$bin/quadhsm-history" "\$@" | stdbuf -oL sed 's/"signature":"......../"signature":"01234567/'
END
    chmod +x "$work/forger/quadhsm-history"
    sed "s|program: $chaos|program: $work/forger/quadhsm-chaos|" "$work/day.yaml" >"$work/forged.yaml"
}

run soon is_healthy
run partition_make apps
run client_make load apps
run nodes_catch_up alpha beta
write_day day 'fault: power, target: north, for: 1s'
write_day long 'fault: freeze, target: omega, for: 1h'
check_refused "no fault is made while a client does not work" 1 'client there ended early' \
    "$chaos" run "$work/day.yaml" --out "$work/day"
check "such a run leaves no files" not test -e "$work/day"
cp "$pins/co" "$pin"
check "one command runs a game day" prints '^correct: ' "$chaos" run "$work/day.yaml" --out "$work/day"
sed 's/^/    /' "$work/printed"
check "the history of the other host is collected" grep -q '"op":"sign".*"result":"ok"' "$work/day/there.jsonl"
check "the checker gets only this fault, with the region's node" \
    test "$(cut -d, -f3- "$work/day/faults.jsonl")" = '"fault":"power","target":"omega"}'
check "the report shows it" grep -q 'power omega' "$work/day/report.html"
check_refused "its files are not overwritten" 1 'name another folder' "$chaos" run "$work/day.yaml" --out "$work/day"
echo '  max_change_pause_ms: 1' | cat "$work/day.yaml" - >"$work/strict.yaml"
check_refused "a pause above its limit fails the game day" 1 '^limit exceeded: here had [0-9]+ ms without a change' \
    "$chaos" run "$work/strict.yaml" --out "$work/strict"
check "and its report says so" grep -q 'verdict wrong"><strong>Limits exceeded' "$work/strict/report.html"
run write_forger
check_refused "a wrong history fails the game day" 1 '^wrong: ' "$chaos" run "$work/forged.yaml"

process_start killed "$chaos" run "$work/long.yaml" --out "$work/killed"
run process_soon killed is_frozen omega
check "recorders run during a fault" recorders
process_stop killed KILL
check "they end when the command is killed" soon not recorders
run soon is_awake omega
run soon is_free omega

process_start stopped "$chaos" run "$work/long.yaml" --out "$work/stopped"
run process_soon stopped is_frozen omega
check_refused "an interrupted game day has a report" 130 '^report: ' process_result stopped TERM
run soon is_free omega

# ---- the scripts

scripts=$top_srcdir/scripts/chaos
export QH_CHAOS=$chaos
check "a script freezes a node" "$scripts/freeze-node" "$plan" beta
check "it is frozen" soon is_frozen beta
check_refused "no more than the cluster may lose" 1 'can lose 0' "$scripts/kill-node" "$plan" alpha
check "a script thaws it" "$scripts/thaw-node" "$plan" beta
check "it is awake" is_awake beta
check "the cluster is healthy with it" soon is_healthy
check "a script kills a node" "$scripts/kill-node" "$plan" omega
check "it does not run" soon not is_awake omega
check "a script starts it" "$scripts/start-node" "$plan" omega
check "it runs" soon is_awake omega
check "the cluster is healthy at the end" soon is_healthy
finish
