# What the scenarios of this folder share: an application that signs all the time, and the waiting for
# the cluster's state. Sourced by bash, not run; after tests/lib/production.sh if the scenario uses that.
# shellcheck shell=bash disable=SC2034
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"

# ---- an application that signs from the beginning of the scenario to its end

# The partition and the key that it uses. Only the officer's commands get more time, because a busy machine
# hashes PINs slowly.
app_prepare() {
    cp "$work/admin/client.yaml" "$work/admin/app.yaml"
    echo "timeout_ms: 60000" >>"$work/admin/client.yaml"
    partition_make apps && key generate --type ec:P-256 --label key
}

app_start() { # [OPTION...] of qh-client
    coproc APP { exec "$bin/tests/integration/qh-client" --config "$work/admin/app.yaml" --partition apps \
        --pin-file "$pins/cu" --label key --threads 2 "$@" 2>>"$work/app.log"; }
    # shellcheck disable=SC2153 # coproc sets it
    app_pid=$APP_PID
    app_in=${APP[1]}
    app_out=${APP[0]}
    app_made=0 app_failed=0 app_gap=0
    told_made=0 told_failed=0 lately_gap=0 # as of the last app_tell
    at_end app_kill
    soon app_signs
}

sockets_of() { find "/proc/$1/fd" -lname 'socket:*' -printf '%l\n' 2>/dev/null; } # PID
has_socket() { sockets_of "$1" | grep -q .; }                                      # PID

app_kill() { child_signal KILL "$app_pid"; }

# The application counts signatures and failures from its start, and the gap from the last question.
app_ask() {
    local gap

    echo >&"$app_in" && read -r -t 60 _ app_made _ app_failed _ gap _ app_node <&"$app_out" || return 1
    [ "$gap" -le "$lately_gap" ] || lately_gap=$gap
}

app_signs() { app_ask && [ "$app_made" -gt 0 ]; }

app_signed_enough() { [ "$app_made" -gt 100 ] || { app_ask && [ "$app_made" -gt 100 ]; }; }

app_signs_more() { # than at the last question
    local made=$app_made

    app_ask && [ "$app_made" -gt "$made" ]
}

app_at() { # NODE: does the application use this node?
    app_ask && [ "$app_node" = "$1" ]
}

app_tell() { # WHAT HAPPENED
    app_ask || return 1
    [ "$lately_gap" -le "$app_gap" ] || app_gap=$lately_gap
    printf '    %-44s %6s signatures, %s failed, longest gap %s ms, at %s\n' "$1" $((app_made - told_made)) \
        $((app_failed - told_failed)) "$lately_gap" "$app_node"
    told_made=$app_made told_failed=$app_failed lately_gap=0
}

# The last line about the application is part of the result.
app_finish() {
    check "the application signed to the end" soon app_signed_enough
    check "no signature failed" test "$app_failed" = 0
    check "no gap was longer than 5 seconds" test "$app_gap" -lt 5000
    printf '    in all: %s signatures, %s failed, longest gap %s ms\n' "$app_made" "$app_failed" "$app_gap"
}

# ---- the cluster, as `quadhsm cluster status` says

voters() { # COUNT: does the cluster have so many voters, all of which answer?
    [[ $("$quadhsm" cluster status --json) =~ \"voters\":\ $1,[[:space:]]*\"voters_alive\":\ $1, ]]
}

leader() {
    "$quadhsm" cluster status --json | python3 -c 'import json, sys
print(next((node["node"] for node in json.load(sys.stdin)["nodes"] if node["leader"]), ""))'
}

is_leader() { [ "$(leader)" = "$1" ]; } # NAME

# The disk of a node is lost, and its machine starts with an empty one.
disk_lose() { # NAME
    node_kill "$1"
    rm -rf "${work:?}/$1" "$work/$1.key"
}
