#!/bin/bash
# Measures a cluster whose partition has QH_OBJECTS keys (1,000,000), and before that one with a tenth of them. It prints both
# figures, and how much more each key costs at the full size. A pause is the slowest change of a client that makes a key in
# another partition every 10 ms. A pause should not grow with the keys.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
full=${QH_OBJECTS:-1000000}
keys=("$bin/tests/integration/qh-keys" --pin-file "$pins/co")
declare -A figures=() kinds=()
names=()

now_ms() { printf '%s' $(($(date +%s%N) / 1000000)); }
memory() { awk -v field="$2:" '$1 == field { printf "%d", $2 * 1024 / 1000000 }' "/proc/${node_pid[$1]}/status"; } # NODE FIELD
disk() { du --summarize --block-size=1000000 "$1" | cut -f1; }
slowest() { sed -nE 's/.*the slowest in ([0-9]+) ms/\1/p' "$1"; }
term() { node_status alpha | sed -nE 's/.*"term": *([0-9]+).*/\1/p'; }

note() { # cost|pause NAME VALUE
    [ -n "${kinds[$2]:-}" ] || names+=("$2")
    kinds[$2]=$1
    figures[$count $2]=$3
}

timed() { # NAME COMMAND...
    local from

    from=$(now_ms)
    run "${@:2}"
    note cost "$1, ms" $(($(now_ms) - from))
}

# Runs the command, and notes the pause of changes until SECONDS after it.
watched() { # NAME SECONDS COMMAND...
    rm -f "$work/watch.log"
    process_start watch "${keys[@]}" --partition other --watch
    run process_soon watch grep -q watching "$work/watch.log"
    "${@:3}"
    sleep "$2"
    run process_stop watch
    note pause "pause during $1, ms" "$(slowest "$work/watch.log")"
}

# The usual wait asks less often than a small node needs to start.
until_ready() { # NODE
    process_start "$1" "$bin/quadhsmd" --config "$work/$1.yaml"
    until node_is_ready "$1"; do
        process_runs "$1" && sleep 0.05 || return 1
    done
}

fill_to() { # FIRST COUNT
    run "${keys[@]}" --partition apps --threads 32 --first "$1" --count "$2"
}

# The last fifth of the keys is enough for at least one snapshot. The first keys are the reference, with small snapshots.
fill() {
    fill_to 0 $((full / 100))
    note pause "slowest of the first $((full / 100)) new keys, ms" "$(slowest "$work/run.out")"
    fill_to $((full / 100)) $((count * 4 / 5))
    fill_to $((count * 4 / 5)) "$count"
    note pause "slowest of the last fifth, with snapshots, ms" "$(slowest "$work/run.out")"
}

measure_one_node() {
    timed "making the keys" fill
    note cost "memory after that, MB" "$(memory alpha VmRSS)"
    note cost "data directory, MB" "$(disk "$work/alpha")"
    if [ "$count" -eq 1000000 ]; then
        run fails_with 1 'the partition is full' key generate --type aes:256 --label more
    fi
    node_kill alpha
    timed "restart" until_ready alpha
    note cost "most memory during it, MB" "$(memory alpha VmHWM)"
    timed "key list" key list
    timed "cluster status" "$quadhsm" cluster status
}

measure_backup() {
    local recovery=(--recovery "$work/recovery")

    run officer backup secret --out "$work/recovery"
    watched "a backup" 0 timed "backup create" "$quadhsm" backup create "$work/backup"
    note cost "backup file, MB" "$(disk "$work/backup")"
    timed "backup verify" "$quadhsm" backup verify "$work/backup" "${recovery[@]}"
    node_config gamma east hsm
    timed "backup restore" "$quadhsm" backup restore "$work/backup" "${recovery[@]}" --config "$work/gamma.yaml" \
        --daemon "$bin/quadhsmd" --yes
    run until_ready gamma
    node_kill gamma
}

# Each change needs both nodes, so each pause of one node shows.
measure_pair() {
    local passphrase=(--passphrase-file "$so_password") term_before

    node_config beta east hsm 'unlock:' '  method: passphrase'
    run node_start beta
    run officer cluster token --out "$work/token"
    watched "a join" 1 timed "join" node_control join beta --token-file "$work/token" "${passphrase[@]}"
    note cost "most memory of the leader, MB" "$(memory alpha VmHWM)"
    note cost "most memory of the new node, MB" "$(memory beta VmHWM)"
    node_kill beta
    run node_start beta
    run soon node_leads alpha
    partition=other run soon key generate --type aes:256 --label back
    term_before=$(term)
    watched "an unlock" 1 timed "unlock" node_control unlock beta "${passphrase[@]}"
    watched "partition delete" $((1 + count / 80000)) run officer partition delete apps --force --yes
    note pause "elections during unlock and delete" $(($(term) - term_before))
}

for count in $((full / 10)) "$full"; do
    run cluster_single
    run partition_make apps
    run partition_make other
    measure_one_node
    measure_backup
    measure_pair
    node_kill alpha beta
    rm -rf "$work"/{alpha,beta,gamma}* "$work"/{admin,backup,recovery,token}
done

printf '%-52s %10s %10s %12s\n' keys $((full / 10)) "$full" 'ratio a key'
for name in "${names[@]}"; do
    awk -v name="$name" -v kind="${kinds[$name]}" -v tenth="${figures[$((full / 10)) $name]}" -v full="${figures[$full $name]}" \
        'BEGIN { printf "%-52s %10d %10d", name, tenth, full; if (kind == "cost") printf " %12.2f", full / tenth / 10; print "" }'
done
