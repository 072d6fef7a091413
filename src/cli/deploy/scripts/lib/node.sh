# shellcheck shell=sh
# What the scripts for nodes share.
. ./base.sh

file=/etc/quadhsm/node.yaml
data=/var/lib/quadhsm

as_node() { # COMMAND...
    runuser -u quadhsm -- "$@"
}

check_configuration() {
    as_node quadhsmd --config $file --check >&2
}

stop_node() {
    said=$(systemctl stop quadhsmd </dev/null 2>&1) || [ ! -e "$file" ] || fail "$said"
    ! quadhsm node status >/dev/null 2>&1 || fail 'a node runs there outside the service quadhsmd; stop it'
}

# Fails unless the node answers within 30 seconds.
restart_node() {
    systemctl restart quadhsmd </dev/null >/dev/null 2>&1 || return
    tries=0
    until quadhsm node status >/dev/null 2>&1; do
        tries=$((tries + 1))
        [ $tries -lt 150 ] || return
        sleep 0.2
    done
}

# Fails unless the only voter of a cluster is unlocked and leads within two minutes.
await_leading() {
    tries=0
    until [ "$(quadhsm node status --json 2>/dev/null | grep -oE '"state": ?"ready"|"leading": ?true' | wc -l)" = 2 ]; do
        tries=$((tries + 1))
        [ $tries -lt 600 ] || return
        sleep 0.2
    done
}
