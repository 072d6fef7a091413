#!/bin/bash
# `quadhsm deploy` with four hosts that run Debian 12 with systemd and sshd: a cluster from nothing, an application
# that signs, a second run that changes nothing, changed settings and roles, an upgrade that fails, the way back, and an
# upgrade that works while the replica is away. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2 [omega]=10.77.0.3 [rho]=10.77.0.4)

# The later description has another timing, another preferred region and a partition whose name is no command. It also
# gives the vote of beta to rho.
describe() { # REPAIR-AFTER [later]
    local timing=region prefer=west beta=hsm rho=replica

    [ $# -eq 1 ] || timing=cross-region prefer='south, east' beta=replica rho=hsm
    cat >pair.yaml <<END
cluster: example
admin: ops
packages: packages
timing: $timing
ssh:
  config: ssh_config
regions: [east, west, north, south]
prefer: [$prefer]
repair_after: $1
hosts:
  - name: alpha
    region: east
    address: ${address[alpha]}
  - name: beta
    region: west
    role: $beta
    address: ${address[beta]}
  - name: omega
    region: north
    role: witness
    address: ${address[omega]}
    ssh:
      user: helper
      sudo: true
  - name: rho
    region: south
    role: $rho
    address: ${address[rho]}
clients:
  - name: www1
    partitions: [apps]
partitions:
  - name: apps
END
    [ $# -eq 1 ] || cat >>pair.yaml <<'END'
  - name: "it's $(touch /tmp/no); \"web\""
    max_staleness: 10m
END
}

roles_init() {
    "$quadhsm" role init --partition apps --role po --password-file "$so_password" --new-pin-file "$pins/po" &&
        "$quadhsm" role init --partition apps --role co --pin-file "$pins/po" --new-pin-file "$pins/co" &&
        "$quadhsm" role init --partition apps --role cu --pin-file "$pins/po" --new-pin-file "$pins/cu"
}

main_pids() {
    local name

    for name in alpha beta omega rho; do
        remote "$name" 'systemctl show --property=MainPID --value quadhsmd'
    done
}

has_role() { prints "^$1 +[a-z]+ +$2 +[0-9]" deploy status; } # NAME ROLE
repairs_after() { prints "\"repair_after_s\": $1," "$quadhsm" cluster status --json; } # SECONDS

# ---- the scenario

hosts_make
describe 10m
check_refused "hosts whose keys are not known are refused" 3 "Host key verification failed" deploy plan
run mv "$work/known_hosts.later" "$work/known_hosts"
check "the plan lists every step" prints '^16 steps; nothing was changed' deploy plan
cat "$work/printed"
check "the plan changed nothing" remote alpha 'test ! -e /etc/quadhsm'

began=$SECONDS
process_start apply "$quadhsm" deploy apply pair.yaml --password-file "$so_password"
check "an apply begins" apply_reaches apply grep -q '^done: alpha: make the cluster' "$work/apply.log"
process_stop apply KILL
check "after its end another one goes on, to a pair with a witness and a replica" soon deploy_officer apply
cat "$work/apply.log" "$work/check.out" "$work/wait.out"
printf '    it took %s seconds\n' $((SECONDS - began))
check "all nodes run this build" soon all_run "$version"
check "the client's key is here alone" test -s example/www1/client.key

pids=$(main_pids)
check "a second run changes nothing" prints '^nothing was changed' deploy_officer apply
check "programs are told so, too" prints '"changed": 0' deploy_officer apply --json
check "and restarts nothing" test "$(main_pids)" = "$pids"

# Where the other scenarios have the officer's client.
run cp -r example/ops admin
run cp admin/client.yaml admin/app.yaml
check "one host is a replica" has_role rho replica
check "repair is on" repairs_after 600
run roles_init
run key generate --type ec:P-256 --label key
app_start
app_tell "an application signs"
check "the leader is in the preferred region" soon is_leader beta

describe 10m later
check "while repair is on, a role stays" prints '^note: rho has the role replica instead of hsm' deploy plan
check "and the status shows the difference" has_role rho 'replica \(file: hsm\)'
describe off later
check "a changed file changes one node after the other" deploy_officer apply
cat "$work/check.out"
check "the replica is promoted" has_role rho hsm
check "the former leader is a replica" has_role beta replica
check "repair is off" repairs_after 0
check "no text became a command there" remote alpha 'test ! -e /tmp/no'
check "nor here" test ! -e /tmp/no
check "all nodes have the change" prints '^nothing to do' deploy plan
app_tell "reconfigured"

newer=${version/git20/git21}
run packages_copy broken "${version/git20/git22}"
run packages_copy newer "$newer"
check_refused "an upgrade to a broken build stops at the replica, so it costs no vote" 1 \
    'stopped at beta, which stays drained' deploy_officer upgrade --packages broken
cat "$work/check.out"
app_tell "a broken build was installed"
check "the way back mends it" deploy_officer upgrade --back packages
cat "$work/check.out"
check "all nodes run the first build" soon all_run "$version"
app_tell "back"

run remote beta 'systemctl stop quadhsmd ssh'
check_refused "an upgrade goes from node to node, and passes over a replica that is not reached" 3 \
    '^all other nodes run' deploy_officer upgrade --packages newer
cat "$work/check.out"
run nsenter --target "$(system_leader beta)" --mount --pid systemctl start ssh
check "the next run upgrades the replica" prints '^done: beta runs' deploy_officer upgrade --packages newer
check "all nodes run the newer build" soon all_run "$newer"
check "it says its version" test "$(remote beta 'quadhsm --version')" = "quadhsm $newer"
check "the roles have stayed" has_role beta replica
check "the leader is in the region that is preferred now" soon is_leader rho
app_tell "upgraded"
check_refused "older packages need --back" 1 'is newer than' deploy_officer upgrade
deploy status
app_finish

for host in alpha rho; do
    run cp broken/quadhsm{,-node}_*.deb "$host/root/root"
    run remote "$host" 'dpkg -i /root/quadhsm*git22*.deb && ! systemctl restart quadhsmd'
done
check "the way back mends two broken voters while a replica serves" deploy_officer upgrade --back newer
check "so that all nodes run that build again" soon all_run "$newer"
finish
