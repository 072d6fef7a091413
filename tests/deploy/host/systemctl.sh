#!/bin/bash
# Stands in for systemctl on a host of ../hosts.sh. It runs the commands of the real units and their drop-ins, as their
# user and with their environment and credentials, but without their sandbox. A timer never fires, and a service that has
# failed stays down. Each start and stop is a line of /var/log/systemctl.log.
set -u
shopt -s nullglob


# Prints the values of a setting, one a line. An empty value resets the list.
setting() { # NAME
    local file line
    local -a lines values=()

    for file in "${unit_files[@]}"; do
        mapfile -t lines <"$file" || continue
        for line in "${lines[@]}"; do
            case $line in
            "$1=") values=() ;;
            "$1="*) values+=("${line#*=}") ;;
            esac
        done
    done
    [ "${#values[@]}" -eq 0 ] || printf '%s\n' "${values[@]//%d/$credentials}"
}

main_pid() {
    local pid

    [ -e "$state.pid" ] && read -r pid <"$state.pid" && [ -d "/proc/$pid" ] && echo "$pid"
}

is_active() { [ -e "$state.active" ] || main_pid >/dev/null; }

# Replaces this process with a command line of the unit.
execute() { # LINE
    local file prefix=''

    set -a +u
    eval "$(setting Environment | sed 's/^/export /')"
    for file in $(setting EnvironmentFile); do
        # shellcheck disable=SC1090 # the file is on the host
        [ ! -e "${file#-}" ] || . "${file#-}"
    done
    [ ! -d "$credentials" ] || export CREDENTIALS_DIRECTORY=$credentials
    [[ $1 == +* ]] || prefix="runuser -u $(setting User) --"
    cd / && umask 077 && eval "exec $prefix ${1#[+-]}"
}

execute_all() { # SETTING
    local line

    while read -r line; do
        (execute "$line") </dev/null >>"$log" 2>&1 || [[ $line == -* ]] || return
    done < <(setting "$1")
}

folders_make() {
    local user kind name source

    user=$(setting User)
    for kind in State:/var/lib Runtime:/run Logs:/var/log Cache:/var/cache; do
        for name in $(setting "${kind%:*}Directory"); do
            install -d -m 700 -o "$user" -g "$user" "${kind#*:}/$name"
        done
    done
    while IFS=: read -r name source; do
        install -D -m 400 -o "$user" "$source" "$credentials/$name" || return
    done < <(setting LoadCredential)
}

# Returns when the daemon says that it is ready, or ends.
daemon_start() {
    local listener

    rm -f "$state".{notify,said}
    socat -u "UNIX-RECV:$state.notify,mode=666" "CREATE:$state.said" &
    listener=$!
    until [ -e "$state.said" ]; do sleep 0.01; done
    NOTIFY_SOCKET=$state.notify execute "$(setting ExecStart)" &
    echo $! >"$state.pid"
    while is_active && ! grep -q READY=1 "$state.said"; do sleep 0.05; done
    kill "$listener"
    is_active
}

start() {
    local condition

    [[ $unit != *.timer ]] || touch "$state.active"
    ! is_active || return 0
    condition=$(setting ConditionPathExists)
    [ -e "${condition:-/}" ] || return 0
    echo "start $unit" >>/var/log/systemctl.log
    echo '-- start' >>"$log"
    folders_make && execute_all ExecStartPre || return
    if [ "$(setting Type)" = oneshot ]; then
        execute_all ExecStart
    else
        # The daemon must not inherit the caller's lock or connection.
        daemon_start </dev/null >>"$log" 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&-
    fi
}

stop() {
    local pid

    rm -f "$state.active"
    pid=$(main_pid) || return 0
    echo "stop $unit" >>/var/log/systemctl.log
    kill "$pid"
    while is_active; do
        [ "$unit" != quadhsm-gateway ] || kill -INT "$pid" 2>/dev/null || true # No load balancer needs its drain.
        sleep 0.05
    done
}

answer() { # YES NO CONDITION...
    local word=$1

    "${@:3}" || word=$2
    [[ $options == *--quiet* ]] || echo "$word"
    [ "$word" = "$1" ]
}

act() { # VERB
    case $1 in
    start) start ;;
    stop) stop ;;
    restart) stop && start ;;
    reload-or-restart) if is_active; then MAINPID=$(main_pid) execute_all ExecReload; else start; fi ;;
    enable) touch "$enabled" && { [[ $options != *--now* ]] || start; } ;;
    disable) rm -f "$enabled" && { [[ $options != *--now* ]] || stop; } ;;
    is-active) answer active inactive is_active ;;
    is-enabled) answer enabled disabled test -e "$enabled" ;;
    show) if [[ $options == *MainPID* ]]; then main_pid || echo 0; else echo "$unit"; fi ;;
    cat) cat "${unit_files[@]}" ;;
    reset-failed) ;;
    *) echo "the stand-in for systemctl lacks $1" >&2 && false ;;
    esac
}

options='' words=()
for word in "$@"; do
    if [[ $word == -* ]]; then options+=" $word"; else words+=("${word%.service}"); fi
done
for unit in "${words[@]:1}"; do
    state=/run/units/$unit log=/var/log/$unit.log credentials=/run/credentials/$unit.service
    enabled=/etc/systemd/system/$unit.enabled
    unit_files=("/opt/units/$unit.service" "/etc/systemd/system/$unit.service.d"/*.conf)
    act "${words[0]}" || exit
done
