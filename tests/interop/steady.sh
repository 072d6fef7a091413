# Applications that go on while nodes are killed. Sourced by bash after lib.sh, not run.
# shellcheck shell=bash disable=SC2154
steady=

# Lets the application work for a second, or until a loop has done a whole round that began after now. A round that
# makes a change does not end while a node of the pair is dead.
let_work() {
    local first=0 rounds=0 turn

    [ -z "$steady" ] || read -r first _ <"$work/steady.result"
    for ((turn = 0; turn < 20 && rounds < first + 2; turn++)); do
        sleep 0.05
        [ -z "$steady" ] || read -r rounds _ <"$work/steady.result"
    done
}

# Kills each node of the pair once and lets both come back. STOP ends the application and says
# whether all went well.
lose_each_node() { # STOP
    local name status=0

    for name in alpha beta; do
        node_kill "$name"
        let_work
        node_restart "$name" || status=1
    done
    "$1" && return "$status"
}

# Kills both nodes at once and starts them again. What is asked for meanwhile waits for them.
lose_all_nodes() { # STOP
    local status=0

    pair_restart && let_work || status=1
    "$1" && return "$status"
}

# Repeats a command until steady_stop(), or until the scenario has died.
steady_loop() { # COMMAND...
    local done=0 failed=0 longest=0 took begun

    until [ -e "$work/steady.stop" ] || ! kill -0 $$; do
        begun=${EPOCHREALTIME/./}
        if ! "$@" >"$work/steady.output" 2>&1 </dev/null; then
            failed=$((failed + 1))
            cat "$work/steady.output" >>"$work/steady.failures"
        fi
        took=$(((${EPOCHREALTIME/./} - begun) / 1000))
        longest=$((took > longest ? took : longest))
        done=$((done + 1))
        echo "$done times, $failed failed, longest $longest ms" >"$work/steady.new"
        mv "$work/steady.new" "$work/steady.result"
        # Short commands would otherwise take a whole processor while a node starts.
        [ "$took" -ge 50 ] || sleep 0.02
    done
    [ "$failed" -eq 0 ]
}

steady_start() { # COMMAND...
    steady_end
    rm -f "$work"/steady.*
    steady_loop "$@" &
    steady=$!
    soon test -s "$work/steady.result"
}

# Succeeds if the command never failed.
steady_stop() {
    local status=1

    touch "$work/steady.stop"
    if [ -n "$steady" ]; then
        wait "$steady"
        status=$?
    fi
    steady=
    cat "$work/steady.result"
    [ ! -e "$work/steady.failures" ] || head -n 30 "$work/steady.failures"
    return "$status"
}

steady_end() {
    [ -z "$steady" ] || steady_stop >"$work/steady.end"
}
at_end steady_end

steady_outlives() { # COMMAND...
    steady_start "$@" && lose_each_node steady_stop
}

steady_outlives_both() { # COMMAND...
    steady_start "$@" && lose_all_nodes steady_stop
}

# Prints what the last steady_stop() saw.
steady_say() { # WHAT
    echo "$1: $(cat "$work/steady.result")"
}
