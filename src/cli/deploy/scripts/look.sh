# shellcheck shell=sh
# Prints the state of a node's host as lines NAME=VALUE, followed by the node's status. It changes nothing.
: "${version?}" # of the operator's packages, or empty
. ./lib/node.sh
. ./lib/show.sh
. ./lib/copies.sh

show_configuration "$file"
show_package quadhsm-node "$version"
show_service quadhsmd

echo "timer=$(systemctl is-enabled quadhsm-backup.timer 2>/dev/null)"
echo "ticks=$(systemctl is-active quadhsm-backup.timer 2>/dev/null)"
show_copies
show_retention
quadhsm gateway reassign --help >/dev/null 2>&1 || [ $? != 2 ] || echo reassign=unknown

run=$(systemctl show --property=InvocationID --value quadhsmd 2>/dev/null)
journalctl --quiet --output=cat "_SYSTEMD_INVOCATION_ID=$run" 2>/dev/null |
    head -n 200 | grep -q 'there are no metrics' && echo metrics=failed

if [ -e "$data/identity" ]; then
    echo data=yes
    # Half the cluster's id, the node's id, generation, starts and flags (raft-glue/disk/identity.c).
    echo "identity=$(od -An -w40 -t u8 --endian=little -j 24 -N 40 "$data/identity")"
fi
echo "now=$(date +%s)"
echo "authority=$(sed -n '/^-----END/q; /^-----BEGIN/!p' "$data/tls/ca.crt" 2>/dev/null | tr -d '\n')"
for name in job stolen; do
    [ -z "$(find /etc/quadhsm/deploy.$name -type f -uid 0 -size -256k 2>/dev/null)" ] || echo "$name=$(head -n 1 /etc/quadhsm/deploy.$name)"
done
[ ! -e "$data/hold-format" ] || echo marker=yes
[ ! -e "$data/recovered" ] || echo recovered=yes
[ ! -e "$data/join-attempt" ] || echo request=yes
! ls -d "$data"/set-aside-* >/dev/null 2>&1 || echo aside=yes
[ ! -x /usr/bin/quadhsm-chaos ] || echo chaos=yes
! command -v firewall-cmd >/dev/null || echo "firewalld=$(systemctl is-active firewalld 2>/dev/null)"

# A node may run although its configuration, which names the socket, has become unreadable.
echo status=
{
    quadhsm node status --json || {
        socket=$(find /run/quadhsm -type s) && [ -S "$socket" ] && quadhsm node status --json --control "$socket"
    }
} 2>/dev/null
exit 0
