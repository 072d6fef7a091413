# Kills a command of `quadhsm deploy` at each of its steps. Sourced by bash after hosts.sh, not run.
#
# A run is killed at the first point that no run before it has reached: before a call of ssh, after that call, or at a line
# "done:". The next run must go on from there, so one disaster serves for all kills.
# shellcheck shell=bash disable=SC2154

# Runs the command in a process group of its own, with killing-ssh.sh as its ssh.
run_to_next_point() { # ACTION [ARGUMENT...]
    local line group output

    exec {output}< <(QH_GROUP=$BASHPID QH_POINTS=$work/points QH_SSH=$(command -v ssh) PATH=$work/points:$PATH \
        exec setpriv --pdeathsig KILL setsid "$quadhsm" deploy "$1" "$file" "${@:2}" "${login[@]}" 2>&1)
    group=$!
    while IFS= read -r line <&"$output"; do
        printf '%s\n' "$line"
        [[ $line == done:* ]] && mkdir "$work/points/$(cksum <<<"$line")" 2>/dev/null && kill -s KILL -- "-$group" 2>/dev/null
    done
    exec {output}<&-
    wait "$group"
}

points_forget() {
    rm -rf "$work/points" && mkdir "$work/points" && ln -s "$top_srcdir/tests/deploy/killing-ssh.sh" "$work/points/ssh"
}

# Leaves the command unfinished, at the first point at which the condition holds.
killed_until() { # CONDITION ACTION [ARGUMENT...]
    points_forget || return
    until "$1"; do
        with_officers run_to_next_point "${@:2}" >>"$work/kills.log"
        [ $? -eq 137 ] || { cat "$work/asked" && return 1; }
    done
}

# Leaves what a colleague has: the deploy file, the files of the command line, and the administrator's client as it was at first.
# The results of a reseal stay too. colleague.sh also takes these.
machine_change() {
    local name

    for name in "${gateways[@]}"; do
        rm -rf "${work:?}/$name" "$work/$name.csr" || return
    done
    rm -rf "$work/admin" && cp -a "$work/points/admin" "$work/admin"
}

# Succeeds if the command does so in the end, and no run has failed except for want of approvals. Each run is on a new machine,
# unless $after_kill names another function.
survives_kills() { # ACTION [ARGUMENT...]
    local kills status

    points_forget && cp -a "$work/admin" "$work/points" || return
    for ((kills = 0; kills < 300; kills++)); do
        echo "---- deploy $* after $kills kills" >>"$work/kills.log"
        with_officers run_to_next_point "$@" >>"$work/kills.log"
        status=$?
        [ "$status" -eq 137 ] || break
        rm -f "$work/stolen-hosts" && "${after_kill:-machine_change}" || return
    done
    (output_restore && echo "    deploy $1 was killed $kills times")
    cat "$work/asked"
    [ "$status" -eq 0 ] && [ "$kills" -gt 0 ]
}
