# Random faults on one layout, which may take its majority away. Sourced by the scenarios run-layout-*.sh, not run.
#
# Two clients work meanwhile, and `quadhsm cluster status` runs again and again on their hosts. The history must be correct,
# and in each round the status must agree with what the client on the same host got; status.py has the rules.
#
# LAYOUT_ROUNDS: how many random faults follow the five listed ones; each takes about 15 seconds. Without it there are 2.
# QH_SEED chooses other faults. CHAOS_KEEP names a folder for the histories, the faults, the statuses and the logs.
# shellcheck shell=bash disable=SC2034
# shellcheck source=tests/chaos/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
PATH=$PATH:/usr/sbin:/sbin
need iptables python3 ssh ssh-keygen sshd
rounds=${LAYOUT_ROUNDS:-2}

# Changes may wait for as long as the majority is away. Keys must stay usable all the time.
layout_plan() { # SIDE SIDE
    local each="pin_file: $pins/co, processes: 1, rate: 10"

    cat <<END
ssh: {config: ssh.conf, program: $chaos}
faults:
  - {fault: narrow, target: leader, for: 14s, pause: 2s}
  - {fault: narrow, target: $2, clients: true, for: 25s, pause: 2s}
  - {fault: flap, target: $2, for: 14s, pause: 2s}
  - {fault: pause, target: $1, for: 14s, pause: 2s}
  - {fault: overload, target: leader, for: 14s, pause: 2s}
random: {rounds: $rounds, at_least: 10s, for: 14s, pause: 2s, long_every: 5, long_for: 25s, clients: true,
         faults: [flap, flap, narrow, narrow, pause, pause, overload, overload, kill, freeze, cut, cut-link, forget],
         targets: [$(printf '%s, ' "${voters[@]}")leader, leader, $1, $2]}
workload:
  partition: apps
  max_failed_signatures: 0
  max_signature_pause_ms: 10000
  max_change_pause_ms: 60000
  clients:
    - {name: library, ssh: library, config: $work/library/client.yaml, $each, threads: 3}
    - {name: module, ssh: module, config: $work/module/client.yaml, $each, threads: 2,
       module: $bin/.libs/libquadhsm-pkcs11.so}
END
}

# The sides are the two nodes of a pair, or the two regions of a quad.
layout_run() { # SIDE SIDE VOTER...
    local name

    voters=("${@:3}")
    [ ${#voters[@]} = 2 ] || node_lines=('timing: cross-region')
    cluster_apart
    run partition_make apps
    run ssh_make
    client_host_make library "${region_of[$1]:-$1}" "$net.11"
    client_host_make module "${region_of[$2]:-$2}" "$net.12"
    regions_apart east west 70
    regions_apart east north 140
    regions_apart west north 160
    layout_plan "$1" "$2" >>"$plan"

    status_watch library
    status_watch module
    game_day --seed "${QH_SEED:-1}"
    check "the game day succeeds" test $? = 0
    for name in library module; do
        status_explains "$name"
        python3 "$status_py" compare "$work/$name.status" "$out/$name.jsonl" "$out/faults.jsonl"
        check "the status agrees with what the $name got" test $? = 0
    done
    check "all faults are made and undone" said "^$((rounds + 5)) faults, 0 refused, 0 failed"
    check "one correct HSM could have given all answers" said '^correct: '
    check "pauses and failures stay within their limits" not said '^limit exceeded'
    check "all voters count at the end" soon status_says "(healthy|degraded): ${#voters[@]} of ${#voters[@]}"
    check "no node claims that changes were lost" not grep 'the cluster went back' "$work"/*.log
    [ -z "${CHAOS_KEEP:-}" ] || cp "$out"/* "$work"/*.{log,status} "$CHAOS_KEEP"
}
