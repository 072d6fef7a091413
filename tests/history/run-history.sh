#!/bin/bash
# Clients work on a cluster while its leader is killed and frozen, through the client library and through
# the PKCS#11 module. One HSM could have given all of their answers; faults that are planted into
# the history are found. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
history=$bin/quadhsm-history
module=$bin/.libs/libquadhsm-pkcs11.so
own=(--partition apps --pin-file "$pins/co")
pin=(--po-pin-file "$pins/po" --cu-pin-file "$pins/cu")

find_leader() {
    for leader in alpha beta gamma; do
        ! node_leads "$leader" || return 0
    done
    return 1
}

# Changes of a recorder that have succeeded, also after the fault that came last.
changes() { grep -cE '"op":"(create|change|destroy)".*"result":"ok"' "$work/$1.jsonl"; } # RECORDER
note_changes() {
    before_library=$(changes library)
    before_module=$(changes module)
}
go_on() {
    [ "$(changes library)" -ge $((before_library + 60)) ] && [ "$(changes module)" -ge $((before_module + 60)) ]
}

# Does COMMAND..., and notes it as a fault that has lasted until both recorders went on.
fault() { # FAULT COMMAND...
    local start

    start=$(date +%s.%3N)
    note_changes
    "${@:2}" "$leader" && wait_for 30 go_on || return 1
    printf '{"time":%s,"end":%s,"fault":"%s","target":"%s"}\n' "$start" "$(date +%s.%3N)" "$1" "$leader" \
        >>"$work/faults.jsonl"
}

judge() { "$history" check "$work"/*.jsonl --faults "$work/faults/faults.jsonl" "$@" 2>&1; }
# The history with the pattern replaced in all lines, because a single signature may be one that cannot be checked.
plant() { # SED-PATTERN SED-REPLACEMENT
    sed "s/$1/$2/" "$work/library.jsonl" >"$work/planted"
    ! cmp -s "$work/planted" "$work/library.jsonl" || return 1
    "$history" check "$work/planted" "$work/module.jsonl"
}
# The history with a fault in a creation that no other call can explain.
plant_call() { # lost|refused
    python3 "$top_srcdir/tests/history/plant.py" "$1" "$work/library.jsonl" >"$work/planted" &&
        "$history" check "$work/planted" "$work/module.jsonl"
}

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm
run cluster_make alpha beta gamma
run partition_make apps
run client_make load apps
run key generate --type ec:P-256 --label site

# --- the partition must be its own
check_refused "a partition with another key is refused" 1 'objects of somebody else, such as "site"' \
    "$history" run "${own[@]}" --out "$work/none"
run key destroy site --yes
run nodes_catch_up alpha beta gamma
export QUADHSM_CONFIG=$work/load/client.yaml

# --- two recorders, and faults
process_start library "$history" run "${own[@]}" "${pin[@]}" --seconds 0 --out "$work/library.jsonl"
process_start module "$history" run "${own[@]}" --module "$module" --seconds 0 --seed 2 --out "$work/module.jsonl"
check "both recorders work" wait_for 20 test -s "$work/module.jsonl" -a -s "$work/library.jsonl"
note_changes
check "and make changes" wait_for 20 go_on
run soon find_leader
check "they go on when the leader is killed" fault kill node_kill
run node_restart "$leader"
check "a leader is there" soon find_leader
check "they go on when the leader is frozen" fault freeze node_freeze
run node_thaw "$leader"
check "the PIN of cu was changed" wait_for 20 eval \
    "[ \$(grep -c '\"op\":\"set-pin\".*\"result\":\"ok\"' '$work/library.jsonl') -ge 3 ]"
check "the first recorder ends in order" process_stop library
check "the second one is killed" eval 'process_stop module KILL; [ $? -eq 137 ]'
run soon not pgrep -f "$work/module.jsonl"
mkdir "$work/faults"
mv "$work/faults.jsonl" "$work/faults/"

# --- the verdict
check "one HSM could have given all answers" prints '^correct: ' judge
sed -n 's/^/    /p' "$work/printed"
check "programs can read the verdict" prints '"verdict": "correct"' judge --json
check_refused "a wrong PIN of po ends the run" 1 'logging in as po: wrong PIN' \
    "$history" run "${own[@]}" --po-pin-file "$pins/co" --cu-pin-file "$pins/cu" --out "$work/none"
check "the report shows the faults" eval "judge --report '$work/report.html' &&
    grep -q '<strong>Correct</strong>' '$work/report.html' && grep -q '<td>freeze</td>' '$work/report.html'"
check "a last line that is cut off does no harm" \
    eval "head -c -20 '$work/module.jsonl' >'$work/cut' &&
    '$history' check '$work/library.jsonl' '$work/cut' --faults '$work/faults/faults.jsonl'"
check_refused "a second object of one creation is found" 1 '^change made twice' plant '"count":1,' '"count":2,'
check_refused "a wrong signature is found" 1 '^wrong signature' plant '"signature":"....' '"signature":"0000'
check_refused "a lost key is found" 1 '^lost key' plant_call lost
check_refused "a key that a refused creation made is found" 1 '^refused change' plant_call refused
check_refused "a damaged line is named" 2 'planted:[0-9]+: "op" is not known' plant '"op":"sign"' '"op":"sing"'

# --- a long list has several pages. A client that spreads its calls gets them from different nodes.
has_listed() { grep -qs "\"op\":\"list\".*\"result\":\"ok\",\"$1\"" "$work/pages"; } # NEXT-FIELD
{ cat "$QUADHSM_CONFIG" && echo 'spread: true'; } >"$work/load/spread.yaml"
process_start spread "$history" run "${own[@]}" --config "$work/load/spread.yaml" --threads 1 --seconds 0 --out "$work/pages"
check "a short list names its node" soon has_listed node
for i in {1..9}; do
    run key generate --type ec:P-256 --id "0$i" --label "quadhsm-history.0000000000000001-$i:$(printf '%32000s' x)"
done
check "a list from several nodes names none" soon has_listed found
# The checker judges only the keys that this run has created.
run soon grep -q '"op":"create".*"result":"ok"' "$work/pages"
run process_stop spread
check "and its history is correct" prints '^correct: ' "$history" check "$work/pages"

# --- with approvals, officers would have to approve each new PIN
admin() { "$quadhsm" "$@" --config "$work/admin/client.yaml"; } # ARGUMENT...
cu_has_its_pin() {
    "$quadhsm" role passwd --partition apps --role cu --pin-file "$pins/cu" --new-pin-file "$pins/cu"
}
run openssl genpkey -algorithm ed25519 -out "$work/anna.pem"
run admin user add anna --role so --key "$work/anna.pem" --password-file "$so_password"
run nodes_catch_up alpha beta gamma
process_start late "$history" run "${own[@]}" "${pin[@]}" --threads 1 --seconds 0 --out "$work/late"
run soon grep -qs '"op":"set-pin".*"result":"ok"' "$work/late"
run admin approval policy --needed 1 --all --password-file "$so_password"
check "a run leaves PINs alone when approvals are switched on" soon grep -q 'goes on without PINs' "$work/late.log"
check "it ends in order" process_stop late
check "its history is correct" prints '^correct: ' "$history" check "$work/late"
check "it has set the PIN of cu back" soon cu_has_its_pin
run nodes_catch_up alpha beta gamma
check_refused "the next run does not begin" 1 'leave out --po-pin-file' \
    "$history" run "${own[@]}" "${pin[@]}" --out "$work/none"
check "at most one approval was asked for" test "$(admin approval list --json | grep -c '"text"')" -le 1

# --- what is left behind
check "clean destroys the keys" prints '^[1-9][0-9]* keys destroyed' "$history" clean "${own[@]}" "${pin[@]}"
check "all of them" prints '^0 keys destroyed' "$history" clean "${own[@]}"
run nodes_catch_up alpha beta gamma
check "cu has its PIN again" "$quadhsm" role passwd --partition apps --role cu --pin-file "$pins/cu" \
    --new-pin-file "$pins/co"
run nodes_catch_up alpha beta gamma
check_refused "officers must approve a PIN that clean has to set" 1 'quadhsm approval sign' \
    "$history" clean "${own[@]}" "${pin[@]}"
id=$(sed -n 's/.*approval sign \([0-9a-f]*\) .*/\1/p' "$work/check.out")
run admin approval sign "$id" --key "$work/anna.pem" --yes
run nodes_catch_up alpha beta gamma
check "then clean sets it" "$history" clean "${own[@]}" "${pin[@]}"
check "and cu has it" soon cu_has_its_pin
finish
