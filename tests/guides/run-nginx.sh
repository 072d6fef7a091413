#!/bin/bash
# nginx as doc/guides/tls-servers.md sets it up, with RSA and P-256 keys: in a storm of handshakes each node hangs for a
# moment, both are killed in turn and nginx reloads, and no handshake fails.
# shellcheck source=tests/guides/tls.sh
. "$(dirname "$0")/tls.sh"
need nginx
guides_cluster web root
run service_gets_engine nginx
guide_open doc/guides/tls-servers.md - 'nginx with the engine'
mapfile -t targets < <(targets_at 443 rsa12 ec12 rsa13 ec13)

starts() {
    sed -i 's/^worker_processes .*/worker_processes 2;/' /etc/nginx/nginx.conf
    guide_text 'listen 443' | with_rsa >/etc/nginx/conf.d/site.conf
    systemctl restart nginx && soon has_both_workers && serves_soon "${targets[0]}"
}

workers() {
    pgrep -u www-data -P "$(systemctl pid nginx)" | sort
}

has_both_workers() {
    [ "$(workers | wc -l)" -eq 2 ]
}

has_new_workers() { # OLD-WORKERS
    [ -z "$(comm -12 <(echo "$1") <(workers))" ] && has_both_workers
}

reloads() {
    local old

    old=$(workers)
    systemctl reload nginx && soon has_new_workers "$old"
}

hangs() { # NODE
    node_freeze "$1"
    sleep 1
    node_thaw "$1"
}

# Handshakes that begin while there is no node wait for one.
survives_the_loss_of_all() {
    local waiting result

    node_kill alpha
    shake_hands 8 "${targets[@]}" >"$work/waiting" 2>&1 &
    waiting=$!
    node_start alpha
    node_restart beta
    wait "$waiting"
    result=$?
    cat "$work/waiting"
    return "$result"
}

# Workers whose first handshake finds no node: it fails in time, and those after it go well.
begins_without_nodes() {
    local target

    reloads || return 1
    # A worker that may read the client's files does so with its first handshake.
    chgrp -R www-data /etc/quadhsm && chmod -R g+rX /etc/quadhsm
    sed -i 's/^timeout_ms:.*/timeout_ms: 500/' /etc/quadhsm/client.yaml
    node_kill alpha beta
    fails_with 1 'alert internal error' shake_hands 8 "${targets[@]}" || return 1
    node_start alpha
    node_restart beta
    for target in "${targets[@]}"; do
        serves_soon "$target" || return 1
    done
}

check "the keys get their certificates" makes_keys
check "nginx starts with its keys in the cluster" starts
[ "$failed" -eq 0 ] || finish
check "RSA and P-256 serve TLS 1.2 and 1.3" shake_hands 40 "${targets[@]}"
before=$(workers)
begin_storm "${targets[@]}"
check "the first node hangs" hangs alpha
check "the second node hangs" hangs beta
check "both nodes are killed in turn" pair_roll
check "with one node left handshakes go on" shake_hands 40 "${targets[@]}"
check "the workers are those of before" [ "$(workers)" = "$before" ]
check "with one node left nginx reloads" reloads
check "the new workers serve" shake_hands 40 "${targets[@]}"
check "no handshake of the storm failed" end_storm
check "when all nodes have died and are back nothing is restarted" survives_the_loss_of_all
check "so it is with workers that are new then" begins_without_nodes
tail -n 1 "$work/storm.log"
guide_close
finish
