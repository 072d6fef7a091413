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
