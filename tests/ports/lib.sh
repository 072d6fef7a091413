# What each port must show, on a pair of real nodes of this build. Sourced by bash, not run.
#
#   start_nodes
#   check_failover qemu-aarch64 ./qh-signers ./module.so
#   check_conformance qemu-aarch64 ./qh-conform ./module.so
#
# The commands get QUADHSM_CONFIG and further arguments, with paths below $work.
# shellcheck shell=bash
# shellcheck source=tests/interop/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../interop/lib.sh"
signers=$work/signers
step_rounds=50 # that each thread signs after each fault

# A pair with the partition "interop" and its client. The metrics of the nodes show which node is in use.
start_nodes() {
    refuse_sanitizers
    node_config alpha east hsm metrics: "  local: $net.1:7602"
    node_config beta west hsm metrics: "  local: $net.2:7602"
    run cluster_make alpha beta
    make_partition
    # Under an emulator on a busy machine, a call can take longer than the default.
    printf 'timeout_ms: 60000\n' >>"$QUADHSM_CONFIG"
    run new_key signers rsa:2048
    run key public signers --out "$work/signers.pem"
}

# ---- failover

signed_by() { # NODE
    local address=$net.${node_number[$1]}

    (exec 3<>"/dev/tcp/$address/7602" && printf 'GET /metrics HTTP/1.0\r\nHost: %s\r\n\r\n' "$address" >&3 && cat <&3) |
        awk '/^quadhsm_operations_total\{operation="sign",.*outcome="ok"/ { sum += $2 } END { print sum + 0 }'
}

signers_rounds() {
    awk '$2 ~ /^rounds/ { rounds = $1 } END { print rounds + 0 }' "$work/signers.log"
}

signers_reached() { # ROUNDS
    [ "$(signers_rounds)" -ge "$1" ]
}

signers_reported() { # LINES
    [ "$(wc -l <"$work/signers.log")" -ge "$1" ]
}

# The second line from now has a count that was taken after now.
signers_go_on() {
    wait_while_runs signers 60 signers_reported $(($(wc -l <"$work/signers.log") + 2)) &&
        wait_while_runs signers 60 signers_reached $(($(signers_rounds) + step_rounds)) && return
    grep -av ' rounds' "$work/signers.log"
    return 1
}

signers_start() { # COMMAND... MODULE
    rm -rf "$signers" && mkdir -m 777 "$signers" && : >"$work/signers.log" &&
        process_start signers "$@" "$partition" "$PIN_FILE" signers "$signers" &&
        signers_go_on
}

# Prints the program's last words. If the program has failed, this returns its exit status.
signers_stop() {
    local status

    touch "$signers/stop"
    if wait_for 60 not process_runs signers; then
        process_wait signers
        status=$?
        echo "the program has ended with the status $status"
    else
        status=124
        echo "the program does not end"
    fi
    grep -av ' rounds' "$work/signers.log"
    [ "$status" -eq 0 ] || return "$status"
    grep -aq '^no call failed' "$work/signers.log"
}

# Set $in_use to the node that makes most of the next signatures.
find_node_in_use() {
    local alpha beta

    alpha=$(signed_by alpha) beta=$(signed_by beta)
    signers_go_on || return
    alpha=$(($(signed_by alpha) - alpha)) beta=$(($(signed_by beta) - beta))
    in_use=alpha
    [ "$alpha" -ge "$beta" ] || in_use=beta
    echo "alpha signed $alpha times, and beta $beta times"
    [ $((alpha + beta)) -ge "$step_rounds" ]
}

signatures_verify() {
    local thread

    for thread in 0 1 2 3; do
        printf 'thread %s' "$thread" |
            openssl dgst -sha256 -verify "$work/signers.pem" -signature "$signers/signature.$thread" || return
    done
}

check_failover() { # COMMAND... MODULE: the command runs qh-signers
    local in_use

    run signers_start "$@"
    run find_node_in_use
    node_kill "$in_use"
    check "four threads sign on after the node in use is killed" signers_go_on
    run node_restart "$in_use"
    run find_node_in_use
    node_freeze "$in_use"
    check "they sign on while the node in use is frozen" signers_go_on
    node_thaw "$in_use"
    check "no call failed" signers_stop
    check "OpenSSL verifies the signatures" signatures_verify
    run wait_for 30 node_is_ready "$in_use"
}

# ---- conformance

# The processes of the conformance program expect to see each other's changes at once, so its client prefers one node.
make_conformance_client() {
    run as_officer patiently partition create spare --password-file "$so_password"
    run replicated as_officer "$quadhsm" role init --partition spare --role po --password-file "$so_password" \
        --new-pin-file "$pins/po"
    run replicated as_officer client_make conform interop spare
    printf 'timeout_ms: 60000\nregion: east\n' >>"$work/conform/client.yaml"
}

# All steps of the conformance program, whose totals become a part of the scenario's totals.
check_conformance() { # COMMAND... MODULE: the command runs qh-conform
    local status good bad

    [ -d "$work/conform" ] || make_conformance_client
    QUADHSM_CONFIG=$work/conform/client.yaml "${@:1:$#-1}" --quadhsm --verbose --token interop \
        --pin-file "$pins/co" --so-pin-file "$pins/po" --wrong-pins --destroy-profile \
        --erase-token spare "${!#}" >"$work/report" 2>&1 </dev/null
    status=$?
    grep -avE '^[0-9]+ passed, ' "$work/report"
    read -r good _ bad _ < <(grep -aE '^[0-9]+ passed, ' "$work/report")
    passed=$((passed + ${good:-0})) failed=$((failed + ${bad:-0}))
    check "the conformance program passes" test "$status" -eq 0 -a "${good:-0}" -gt 0
}
