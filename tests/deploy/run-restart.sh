#!/bin/bash
# `quadhsm deploy restart` and `upgrade` with hosts that are off, nodes that would stay locked, packages that do not fit, and a
# kill. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

# Restarts a service with a copy of a library, and replaces that copy as dpkg would.
library_replace() { # HOST UNIT
    remote "$1" "library=\$(ldd /opt/$2 | grep -o '/[^ ]*/libsodium[^ ]*') && install \$library /mnt &&
        LD_LIBRARY_PATH=/mnt systemctl restart $2 && install \$library /mnt"
}

killed_after_one() {
    process_start restart "$quadhsm" deploy restart "$file" --yes "${login[@]}"
    wait_for 120 grep -q '^done: omega' "$work/restart.log" || return
    process_stop restart KILL
    true
}

run hosts_make alpha beta omega gate1
describe alpha:east beta:west omega:north gate1:gateway
run sed -i 's/name: omega,/& role: witness,/; /^approvals:/d' "$file"
run remote gate1 'printf "#!/bin/sh\necho glibc 2.28\n" | install /dev/stdin /usr/sbin/getconf'
check_refused "one old system stops the first apply" 1 'gate1: has glibc 2.28' cluster_deploy
check "before any host changes" remote alpha 'test ! -e /usr/sbin/quadhsmd'
run remote gate1 'rm /usr/sbin/getconf'
run cluster_deploy
run signer_start

check "fresh hosts need no restart" prints_no librar deploy status
run library_replace omega quadhsmd
run library_replace gate1 quadhsm-gateway
check "the status names the hosts on replaced libraries" soon prints 'deploy restart .* omega gate1$' deploy status
check "also in JSON" test "$(deploy status --json | grep -c '"replaced_libraries": true')" = 2

stops=$(node_stops "${nodes[@]}")
check_refused "an unknown host is refused" 2 'no host or gateway nobody' deploy restart nobody --yes
check_refused "the command asks first" 2 yes deploy restart
run officer cluster unlock-policy --members deny
check_refused "the policy would leave a node locked" 1 'members allow' deploy restart --yes
run officer cluster unlock-policy --members allow
run remote beta 'sed -i.kept "s/method: member/method: passphrase/" /etc/quadhsm/node.yaml'
check_refused "so would a passphrase" 1 passphrase deploy restart --yes
run remote beta 'mv /etc/quadhsm/node.yaml.kept /etc/quadhsm/node.yaml'
run mkdir "$work/newer"
run touch "$work/newer"/quadhsm{,-node}_2_all.deb
check_refused "an upgrade needs the files of all hosts" 1 'gate1: .*needs quadhsm-gateway_2' deploy upgrade --packages "$work/newer"
check "no node has stopped so far" test "$(node_stops "${nodes[@]}")" = "$stops"

stops=$(node_stops omega)
check "a restart begins with the witness, and is killed" killed_after_one
check "the next run goes on to the gateway" prints '^done: gate1' deploy restart --yes
check "the witness has restarted once" test "$(node_stops omega)" = $((stops + 1))
check "no host is drained or has an old library" prints_no 'librar|drained' deploy status

host_off gate1
check_refused "a host that is off is passed over" 3 '^done: omega' deploy restart omega gate1 --yes
check "no signature has failed" signer_is_content
signer_stop

given_leader alpha
host_off beta
run node_await_missed beta
stops=$(node_stops alpha omega)
check_refused "an upgrade also passes over hosts" 3 'passed over beta, gate1' deploy upgrade
check_refused "the last unlocked node is not restarted" 1 'no other node is unlocked' deploy restart alpha --yes
check_refused "nor one that the majority needs" 1 majority deploy restart omega --yes
check "neither has stopped" test "$(node_stops alpha omega)" = "$stops"
finish
