#!/bin/bash
# doc/guides/chaos.md on five nodes and an application's machine, each with systemd and sshd. Only the faults' times and
# the number of rounds are cut.
# shellcheck source=tests/guides/machines.sh
. "$(dirname "$0")/machines.sh"
# shellcheck source=tests/gateway/lib.sh
. "$top_srcdir/tests/gateway/lib.sh"
need curl iptables ssh ssh-keygen sshd
machine_extras=(--capability=CAP_NET_ADMIN) # for iptables, in the machine's own network

sshd_start() { # NAME ADDRESS
    printf '%s\n' "HostKey $work/host.key" 'UsePAM yes' 'AuthenticationMethods publickey' \
        >"$(machine_root "$1")/etc/ssh/sshd_config" &&
        on_machine "$1" systemctl start ssh && echo "$2 $(cat host.key.pub)" >>.ssh/known_hosts
}

is_healthy() {
    soon status_says 'healthy: 5 of 5'
}

# Prints the process id of a node's daemon.
daemon_of() { # NAME
    on_machine "$1" systemctl show --value --property=MainPID quadhsmd
}

# Runs a command of the guide, after which another daemon must run on alpha.
restarts_alpha() { # WORDS [WORD=VALUE...]
    local before

    before=$(daemon_of alpha) && ops "$@" && is_healthy && [ "$(daemon_of alpha)" != "$before" ]
}

# Two gateways for KMIP, and a crypto officer with the certificate load.crt.
gateways_make() {
    local name number=10

    gateway_certificate load || return
    for name in gw1 gw2; do
        number=$((number + 1))
        echo "127.0.0.$number $name.example" >>/etc/hosts
        officer client enroll "$name" --gateway --partition load --out "$name" &&
            gateway_certificate "$name.example" || return
        printf '%s\n' "client: $name/client.yaml" \
            "kmip: {listen: '127.0.0.$number:5696', certificate: $name.example.crt, key: $name.example.key}" >"$name.yaml"
        process_start "$name" quadhsm-gateway --config "$name.yaml"
        process_soon "$name" listens "$name.example" 5696 || return
    done
    officer partition rules load --hand-out on &&
        "$quadhsm" user add database --role co --partition load --gateway gw1 --gateway gw2 --pin-file "$pins/po" &&
        gateway_credential add database --role co --certificate load.crt && nodes_agree
}

mkdir -m 700 .ssh
run ssh-keygen -q -t ed25519 -N '' -f host.key
run ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
cp .ssh/id_ed25519.pub .ssh/authorized_keys
run cluster_quad --witness
run machine_make www1 10.0.1.1
run machine_start www1
run sshd_start www1 10.0.1.1
for name in "${!node_number[@]}"; do
    run sshd_start "$name" "$net.${node_number[$name]}"
done
run is_healthy

guide_open doc/guides/chaos.md
partition=load
cp "$pins/co" co.pin
check "a partition is made" ops 'partition create'
check "with a PIN for po" ops '--role po'
check "and one for co" ops '--role co'
check "a client is enrolled" ops 'client enroll'
run cp -r load "$(machine_root www1)/etc"
run cp co.pin "$(machine_root www1)/etc/load"
guide_text 'cluster: staging' 'cluster: staging=cluster: test' 30s=2s 1m=2s 'rounds: 20=rounds: 1' 5s=1s 20s=2s \
    "/usr/lib/x86_64-linux-gnu/pkcs11/libquadhsm-pkcs11.so=$MODULE" >staging.yaml
guide_text 'name: database' >>staging.yaml
echo '  clock_error_ms: 5' >>staging.yaml # the machines share one clock, which may not be synchronized
run gateways_make

check "the hosts are checked" prints 'healthy: 5 of 5' ops 'quadhsm-chaos check'
check "the game day finds all answers correct" prints '^correct: one HSM could have given all answers' ops 'quadhsm-chaos run'
for name in here www1 database; do
    check "it has recorded the client $name" grep -q '"result":"ok"' "friday/$name.jsonl"
done
check "it has made four faults" test "$(wc -l <friday/faults.jsonl)" -eq 4
check "and a report" test -s friday/report.html
run is_healthy
check "a node is killed by hand, and started again" restarts_alpha 'kill alpha' 1m=1s
# The terminal of ops hangs up when its command ends, which can also end a fault in the background.
check "DNS hangs in the background" guide_sh dns-hang
check "while a node is restarted" restarts_alpha 'restart alpha'
check "the fault lasts" prints 'dport 53' ip netns exec alpha iptables-save
check "the fault is undone on all hosts" prints '5 faults undone' ops 'quadhsm-chaos undo'
check "and leaves no rule" prints_no 'dport 53' ip netns exec alpha iptables-save

# The same node becomes a local one, in the network namespace that its machine had.
run on_machine alpha systemctl stop quadhsmd
run node_kill alpha
alpha=$(machine_root alpha)
mkdir -p /srv/test
run chown -R root: "$alpha"/{etc/quadhsm,var/lib/quadhsm}
sed "s|: /var/|: $alpha/var/|; s|: /etc/|: $alpha/etc/|; /^control:/d" "$(node_yaml alpha)" >/srv/test/alpha.yaml
{ printf '%s\n' 'cluster: test' 'test: true' "client: $QUADHSM_CONFIG" && guide_text 'netns'; } >/srv/test/local.yaml
process_start local ip netns exec alpha quadhsmd --config /srv/test/alpha.yaml
run is_healthy
check "a local node is killed" quadhsm-chaos fault /srv/test/local.yaml kill alpha --for 1s
check "its old process is gone" soon not process_runs local
check "and the guide's command has started it again" is_healthy
guide_close
finish
