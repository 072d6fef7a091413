#!/bin/bash
# doc/guides/tutorial.md on three empty machines with systemd. The scenario itself is the workstation.
# shellcheck source=tests/guides/machines.sh
. "$(dirname "$0")/machines.sh"
need openssl pkcs11-tool

nodes=(alpha beta omega)
node_number=([alpha]=1 [beta]=2 [omega]=3)
node_role=([alpha]=hsm [beta]=hsm [omega]=witness)

on_all() { # WORDS
    local name

    for name in "${nodes[@]}"; do
        on "$name" "$1" || return
    done
}

status_is_as_shown() { # healthy|degraded
    local line

    line=$(grep "^tutorial  $1" "$top_srcdir/$guide_file") && soon prints "^$line" ops 'quadhsm status'
}

others_join() {
    local name

    for name in beta omega; do
        ops "--out $name.token" && ops "scp $name.token" && on "$name" "--token-file ~/$name.token" || return
    done
    ops 'rm beta.token'
}

application_signs() {
    prints '^Verified OK' ops 'bash sign.sh'
}

# All machines share the home folder, so the files only have to exist.
stand_in scp <<'END'
for word in "${@:1:$#-1}"; do
    [ "$word" = -r ] || [ -e "${word#*:}" ] || exit 1
done
END
types 'restore the cluster here.*' tutorial
unset QUADHSM_CONFIG
guide_open doc/guides/tutorial.md

# The machines see this machine's /usr.
run ln -s "$QH_PACKAGES"/*.deb .
check "the packages of the nodes are installed" guide_sh ./quadhsm-node_
check "and those of the workstation" guide_sh ./libquadhsm0_
for name in "${nodes[@]}"; do
    run machine_make "$name" "$net.${node_number[$name]}"
    run machine_start "$name"
done
guide_text 'node: alpha' >"$(node_yaml alpha)"
guide_text 'node: alpha' alpha=beta 10.0.0.1=10.0.0.2 >"$(node_yaml beta)"
guide_text 'node: omega' >"$(node_yaml omega)"
check "the nodes start" on_all 'systemctl start'

check "the cluster is made" on alpha 'node init'
run soon node_is_ready alpha
run ops 'scp -r'
run ops 'export QUADHSM_CONFIG'
check "the officer logs in" ops 'quadhsm login'
check "a node and a witness join" others_join
check "the cluster is healthy" status_is_as_shown healthy

check "a partition is made" ops 'partition create'
check "po gets a PIN" ops '--role po'
check "co gets a PIN" ops '--role co'
check "a key is made" ops '--label site'
check "its public half is saved" ops 'key public'
check "the application is enrolled" ops 'client enroll'
guide_text pkcs11-tool >sign.sh
check "it signs" application_signs

check "a node is stopped" on alpha 'systemctl stop'
check "the status names it" status_is_as_shown degraded
check "the application signs at the other node" application_signs
check "a key is made meanwhile" ops '--label second'
check "the node is started" on alpha 'systemctl start'
check "the cluster heals" status_is_as_shown healthy

check "the recovery secret is made" ops 'backup secret'
check "and a backup" ops 'backup create'
check "which can be restored" prints 'can be restored' ops 'backup verify'

check "all nodes are stopped" on_all 'systemctl stop'
check "and lose their data" on_all 'rm -r'
run ops 'scp first.qhbackup'
check "the backup is restored" on alpha 'backup restore'
check "the secret is removed" on alpha shred
check "the nodes start again" on_all 'systemctl start'
run soon node_is_ready alpha
check "the application signs with its old key" application_signs
check "the other nodes join again" others_join
check "the cluster is whole" status_is_as_shown healthy
check "it has the key that was made during the failure" \
    prints second as_client www1 "$quadhsm" key list --pin-file "$pins/co"
guide_close
finish
