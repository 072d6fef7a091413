# What every test scenario in bash needs: a directory of its own, checks that are counted, waiting for
# conditions, and processes that end with the scenario. Sourced, not run. It knows nothing of clusters;
# cluster.sh adds them.
#
#   check "a key is made" COMMAND...   counts, and the scenario goes on
#   run COMMAND...                     a step that the rest needs: if it fails, the scenario ends
#   soon COMMAND...                    waits until the command succeeds
#   given CONDITION... -- STEP...      makes a state that the next checks need, and leaves nothing to chance
#   files_have PATTERN PATH...         searches files that running programs may be changing
#   process_start NAME COMMAND...      a program in the background
#   at_end FUNCTION                    tidies up what the functions here do not know of
#   finish                             ends the scenario with "N passed, N failed"
#
# The directory stays if the scenario fails, and moves to $QH_FAILURE_FOLDER if there is one. With QH_KEEP=1 it always stays
# where it is. Reads top_builddir.
# shellcheck shell=bash disable=SC2034

export LC_ALL=C
unset CDPATH # with it, cd prints the folder
# The client's log runs, but its lines stay out of this machine's syslog.
export QUADHSM_LOG=${QUADHSM_LOG:-syslog=/dev/null}
# Debian's Python has the packages that scenarios use. scripts/test also puts it first in the PATH.
[ ! -x /usr/bin/python3 ] || hash -p /usr/bin/python3 python3
top_srcdir=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
top_builddir=$(cd "${top_builddir:-.}" && pwd)
bin=$top_builddir
work=$(mktemp -d "${TMPDIR:-/tmp}/qh-test.XXXXXX") || exit 1
# Addresses that belong to this process, so that scenarios can run side by side. Nodes have the first
# ones of the network. A server that the scenario starts itself listens at $host.
net=127.$((64 + $$ % 160)).$(($$ / 160 % 250))
host=$net.250
scenario_pid=$BASHPID
passed=0
failed=0
declare -A process_pid=() process_parent=()
at_end_functions=()
commands_begun=()          # by attempt, and not yet ended
uncounted=$work/.uncounted # failures that $failed lacks, one a line
scenario_output=$(readlink "/proc/$scenario_pid/fd/1")
[ -z "${QH_KEEP:-}" ] || printf 'what this leaves is kept: %s\n' "$work"

# ---- the end

at_end() { # FUNCTION
    at_end_functions=("$1" "${at_end_functions[@]}")
}

# The output of the scenario names the place.
work_keep() {
    local kept=$work

    if [ -n "${QH_FAILURE_FOLDER:-}" ] && mkdir -p "$QH_FAILURE_FOLDER" 2>/dev/null && mv "$work" "$QH_FAILURE_FOLDER"; then
        kept=$QH_FAILURE_FOLDER/${work##*/}
    fi
    printf 'the files of this scenario are kept: %s\n' "$kept"
}

scenario_end() { # EXIT-STATUS
    local name log

    # Bash also runs the trap in a command of a pipe that has an unset variable.
    [ "$BASHPID" -eq "$scenario_pid" ] || return 0
    trap - EXIT
    for name in "${at_end_functions[@]}"; do
        "$name"
    done
    for name in "${!process_pid[@]}"; do
        process_stop "$name" KILL
    done
    if [ "$failed" -gt 0 ]; then
        for log in "$work"/*.log; do
            [ -f "$log" ] || continue
            printf -- '---- the end of %s\n' "${log##*/}"
            tail -n 40 "$log" | sed '$a\' # with a line end
        done
    fi
    [ -z "${QH_KEEP:-}" ] || return 0
    if [[ $failed -eq 0 && ($1 -eq 0 || $1 -eq 77) ]]; then rm -rf "$work"; else work_keep; fi
}
trap 'scenario_end $?' EXIT
# timeout signals the scenario and then its group. The second signal must not cut the tidying short.
trap 'trap "" HUP INT TERM; exit 1' HUP INT TERM

# Inside a check or a step, sends the output to the scenario's own again. Bash keeps a copy of each descriptor that it has
# redirected. No program inherits that copy, as it would inherit one of ours.
output_restore() {
    local path

    [ "${#commands_begun[@]}" -gt 0 ] || return 0
    [ -n "$scenario_output" ] || { fail_later "without /proc, what a check says about itself is lost: ${commands_begun[0]}" && return; }
    for path in "/proc/$BASHPID"/fd/[1-9]*; do
        [ "$(readlink "$path")" != "$scenario_output" ] || { exec >&"${path##*/}" && return; }
    done
}

# A failure that cannot be counted where it occurs: it may be in a subshell, or its output may be hidden.
fail_later() { # WHY
    printf '%s\n' "${*//$'\n'/ }" >>"$uncounted"
}

# Bash calls this in a subshell. A script that sends the message to /dev/null expects that the program may be missing.
command_not_found_handle() { # COMMAND...
    local message="${BASH_SOURCE[1]-$0}: line ${BASH_LINENO[0]}: $1: command not found"

    [ /dev/fd/2 -ef /dev/null ] || fail_later "$message"
    printf '%s\n' "$message" >&2
    return 127
}

count_uncounted() {
    local why

    [ -s "$uncounted" ] || return 0
    while IFS= read -r why; do
        printf 'FAILED: %s\n' "$why"
        failed=$((failed + 1))
    done <<<"$(awk '!seen[$0]++' "$uncounted")"
    rm -f "$uncounted"
}

finish() {
    local command

    [ "$BASHPID" -eq "$scenario_pid" ] || give_up "finish was called"
    # After a failure, give_up may have been called from one of them.
    [ "$failed" -gt 0 ] || for command in "${commands_begun[@]}"; do
        fail_later "an error of the shell has broken off: $command"
    done
    count_uncounted
    scenario_end 0
    printf '%s passed, %s failed\n' "$passed" "$failed"
    [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
    exit
}

# A subshell ends only itself. The scenario still needs its directory, and fails at its end.
give_up() { # WHY
    [ "$BASHPID" -eq "$scenario_pid" ] || { fail_later "in a subshell: $*"; exit 1; }
    output_restore
    printf 'FAILED: %s\n' "$*"
    failed=$((failed + 1))
    finish
}

# The scenario cannot run here. This is neither a success nor a failure.
skip() { # WHY
    output_restore
    printf 'skipped: %s\n' "$*"
    count_uncounted
    [ "$failed" -eq 0 ] || finish
    exit 77
}

# A part of the scenario cannot run here, and the rest goes on. The runner looks for this line.
skip_part() ( # WHAT WHY
    output_restore
    printf 'skipped: %s, because %s\n' "$1" "$2"
)

need() { # PROGRAM...
    local program

    for program in "$@"; do
        command -v "$program" >/dev/null || skip "$program is not installed"
    done
}

# Sets released to the folder of a released build. If this tree cannot make it, this fails and released says why.
# A build that goes wrong ends the test.
released_find() { # [COMMIT]
    released=$("$top_srcdir/tests/lib/released-build.sh" "$@")
    case $? in
    0) ;;
    77) return 1 ;;
    *) give_up "$released" ;;
    esac
}

# Prints the path of libfaketime, or nothing.
faketime_find() {
    local file

    for file in /usr/lib{/*,64,}/faketime/libfaketimeMT.so.1; do
        [ ! -e "$file" ] || { printf '%s\n' "$file" && return; }
    done
}

# ---- checks

# Runs the command of a check. After some errors, such as one in arithmetic, bash leaves all functions and goes on with the
# script's next line, so the command is never counted.
attempt() { # COMMAND...
    [ $# -gt 0 ] || { fail_later "a command is missing in: ${FUNCNAME[*]:1}" && return 127; }
    commands_begun+=("$*")
    "$@"
    set -- $?
    unset 'commands_begun[-1]'
    return "$1"
}

# Spares most outputs the processes of shell_errors. read succeeds if it stops early, at a zero or at its limit.
may_have_shell_errors() { # FILE
    local text

    [ -s "$1" ] && { read -r -d '' -n 65536 text <"$1" || [[ $text == *': line '[0-9]* ]]; }
}

# Prints the lines of FILE in which bash says that a script of tests/ is broken. What other shells and programs say, and a
# failed redirection, may be just what a check expects. scripts/testing/outcome.py looks for the same in the log.
shell_errors() { # FILE
    local line

    may_have_shell_errors "$1" || return 0
    command -p grep -aE '^[^:]*tests/[^:]*: line [0-9]+: ' "$1" 2>/dev/null | while IFS= read -r line; do
        [[ $line == "$top_srcdir"/tests/* || $line =~ ^(\.\.?/)*tests/ ]] || continue
        case ${line#*: line *: } in
        *': command not found' | *': unbound variable' | *': bad substitution' | *'(error token is '* | 'syntax error'*) ;;
        '[: '* | 'test: '*) ;;
        "$work"/*) continue ;;
        *'.sh: No such file or directory' | *'.sh: Permission denied' | *'.py: Permission denied') ;;
        "$bin"/*': No such file or directory' | "$top_srcdir"/tests/*': No such file or directory') ;;
        "$top_srcdir"/scripts/*': No such file or directory') ;;
        *) continue ;;
        esac
        printf '%s\n' "$line"
    done
    return 0
}

# Only check and run judge. Conditions pass such lines on, because an attempt that is repeated does not count.
fail_if_broken() { # FILE
    local errors

    ! may_have_shell_errors "$1" || errors=$(shell_errors "$1")
    [ -z "${errors-}" ] || fail_later "${errors%%$'\n'*}"
}

# Counts one check and shows what the command printed if the check failed.
count_check() { # STATUS SENTENCE COMMAND...
    local status=$1 sentence=$2

    shift 2
    # The count would be lost. In "check SENTENCE list | grep key", nobody would judge the grep either.
    [ "$BASHPID" -eq "$scenario_pid" ] || fail_later "a check is in a pipe or another subshell: $sentence"
    if [ "$status" -eq 0 ]; then
        passed=$((passed + 1))
        printf 'ok: %s\n' "$sentence"
        fail_if_broken "$work/check.out"
    else
        failed=$((failed + 1))
        (
            output_restore
            printf 'FAILED: %s\n' "$sentence"
            tail -n 40 "$work/check.out" | sed 's/^/    /'
            printf '    (%s)\n' "$*"
        )
    fi
}

check() { # SENTENCE COMMAND...
    [ $# -gt 1 ] || give_up "the check \"$*\" has no command"
    attempt "${@:2}" >"$work/check.out" 2>&1 </dev/null
    count_check $? "$@"
    # Python also ends with status 1 after an exception.
    [ "$2" != not ] || ! grep -qasE 'Traceback \(most recent|^(Syntax|Indentation|Tab)Error: ' "$work/check.out" ||
        fail_later "an exception is no answer: $1"
}

# The command must fail with this exit status, and its output must match.
check_refused() { # SENTENCE STATUS PATTERN COMMAND...
    local sentence=$1 expected=$2 pattern=$3 status

    [ "$expected" -ne 0 ] || give_up "the check \"$sentence\" expects status 0, which is no refusal: use check and prints"
    shift 3
    attempt "$@" >"$work/check.out" 2>&1 </dev/null
    status=$?
    if [ "$status" -eq "$expected" ] && grep -qE -- "$pattern" "$work/check.out"; then
        count_check 0 "$sentence" "$@"
    else
        printf 'exit status %s, expected %s and /%s/\n' "$status" "$expected" "$pattern" >>"$work/check.out"
        count_check 1 "$sentence" "$@"
    fi
}

run() { # COMMAND...
    attempt "$@" >"$work/run.out" 2>&1 </dev/null || give_up "$*: $(cat "$work/run.out")"
    fail_if_broken "$work/run.out"
}

# The opposite of a condition, such as grep or test. Only status 1 means "no", so a missing file or program fails. A command
# of the product has many reasons for that status, and needs check_refused or fails_with.
not() { # CONDITION...
    "$@"
    [ $? -eq 1 ]
}

# Succeeds if the command does and prints a line that matches. The output stays in $work/printed.
prints() { # PATTERN COMMAND...
    if attempt "${@:2}" >"$work/printed" 2>&1 && grep -Eq -- "$1" "$work/printed"; then
        shell_errors "$work/printed" >&2
        return 0
    fi
    cat "$work/printed"
    return 1
}

# Succeeds if the command does and prints no line that matches. "not prints" would also succeed if the command failed.
prints_no() { # PATTERN COMMAND...
    if attempt "${@:2}" >"$work/printed" 2>&1 && not grep -Eq -- "$1" "$work/printed"; then
        shell_errors "$work/printed" >&2
        return 0
    fi
    cat "$work/printed"
    return 1
}

# What check_refused asks for, as a condition to wait for.
fails_with() { # STATUS PATTERN COMMAND...
    local status

    [ "$1" -ne 0 ] || { fail_later "fails_with expects status 0, which is no refusal: use prints" && return 127; }
    "${@:3}" >"$work/printed" 2>&1
    status=$?
    cat "$work/printed"
    [ "$status" -eq "$1" ] && grep -Eq -- "$2" "$work/printed" && return 0
    printf 'exit status %s, expected %s and /%s/\n' "$status" "$1" "$2"
    return 1
}

# Inverts a byte of a file. A fixed value would leave one of 256 random files as it is.
byte_invert() { # FILE OFFSET
    local byte

    byte=$(od -An -tu1 -j "$2" -N 1 "$1") && [ -n "$byte" ] || return 1
    printf '%b' "\\0$(printf %o $((byte ^ 255)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

# When a certificate ends, in seconds since 1970.
certificate_end() { # FILE
    date -d "$(openssl x509 -noout -enddate -in "$1" | cut -d= -f2)" +%s
}

# ---- waiting

soon_seconds=20
busy_factor=4 # busy machines are slower

# Waits until the command succeeds, and prints its last output if it never does. SECONDS is what a
# quiet machine needs at the most. The real bound is $busy_factor times that.
wait_for() { # SECONDS COMMAND...
    wait_while_runs "" "$@"
}

# The same, but the end of a process also ends the waiting, unless its name is empty.
wait_while_runs() { # NAME SECONDS COMMAND...
    local name=$1 end=$((SECONDS + busy_factor * $2)) pause_ms=50 pause

    shift 2
    until attempt "$@" >"$work/wait.out" 2>&1 </dev/null; do
        if [ $# -eq 0 ] || [ "$SECONDS" -ge "$end" ] || { [ -n "$name" ] && ! process_runs "$name"; }; then
            cat "$work/wait.out"
            return 1
        fi
        # Most attempts start a program. A scenario that waits for long leaves the processors to others.
        printf -v pause '0.%03d' "$pause_ms"
        sleep "$pause"
        pause_ms=$((pause_ms < 250 ? pause_ms * 5 / 4 : pause_ms < 500 ? pause_ms + 10 : pause_ms))
    done
    shell_errors "$work/wait.out" >&2
}

soon() { # COMMAND...
    wait_for "$soon_seconds" "$@"
}

# A precondition that holds only by luck fails now and then, and blames the check that follows. This takes the step until the
# condition holds. The step may fail, because only the condition counts. The scenario ends if it never holds.
given() { # CONDITION... -- STEP...
    local -a condition=()

    while [[ $# -gt 0 && $1 != -- ]]; do
        condition+=("$1")
        shift
    done
    [[ ${#condition[@]} -gt 0 && $# -gt 1 ]] || give_up "write \"given CONDITION... -- STEP...\""
    run soon holds_or_after "${#condition[@]}" "${condition[@]}" "${@:2}"
}

holds_or_after() { # WORD-COUNT CONDITION... STEP...
    "${@:2:$1}" && return
    "${@:$1+2}"
    "${@:2:$1}"
}

# ---- processes

# Starts a program in the background. Its output is added to $work/NAME.log, its process id is
# ${process_pid[NAME]}. The kernel kills it if this shell dies without tidying up.
process_start() { # NAME PROGRAM [ARGUMENT...]
    setpriv --pdeathsig KILL "${@:2}" >>"$work/$1.log" 2>&1 </dev/null &
    process_pid[$1]=$!
    process_parent[$1]=$BASHPID
    ! pid_is_frozen $! || : >"$work/.frozen-$!" # an earlier process had this id
}

# After STOP, the threads of a process go on until one of them has taken the signal. A thread that
# waits for a disk (D) stops before it runs again.
process_signal() { # NAME SIGNAL
    kill -s "$2" "${process_pid[$1]}" || return 1
    case $2 in
    STOP) echo frozen >"$work/.frozen-${process_pid[$1]}" && pid_await_leaving "${process_pid[$1]}" RS ;;
    CONT) : >"$work/.frozen-${process_pid[$1]}" ;;
    esac
}

pid_await_leaving() { # PID STATES: for all its threads
    while grep -Eqs "^State:\s+[$2]" "/proc/$1"/task/*/status; do
        sleep 0.01
    done
}

# Has this scenario stopped the process? Its state would not tell, because scripts/test --shake also pauses nodes.
pid_is_frozen() { # PID
    [ -s "$work/.frozen-$1" ]
}

process_runs() { # NAME
    [ -n "${process_pid[$1]:-}" ] && kill -0 "${process_pid[$1]}" 2>/dev/null
}

# Waits until a process ends by itself, and returns its exit status.
process_wait() { # NAME
    local pid=${process_pid[$1]}

    unset "process_pid[$1]"
    wait "$pid" 2>/dev/null
}

pid_is_child() { # PID PARENT
    local line

    read -r line 2>/dev/null <"/proc/$1/stat" && [[ ${line##*) } == ?" $2 "* ]]
}

# If a process ended long ago, another one may have its id. So a signal goes only to a child of PARENT.
child_signal() { # SIGNAL PID [PARENT]
    ! pid_is_child "$2" "${3:-$scenario_pid}" || kill -s "$1" "$2" 2>/dev/null
}

# Ends a process, frozen ones too, and returns its exit status. Without such a process this does
# nothing.
process_stop() { # NAME [SIGNAL]
    local pid=${process_pid[$1]:-}

    [ -n "$pid" ] || return 0
    child_signal "${2:-TERM}" "$pid" "${process_parent[$1]}"
    child_signal CONT "$pid" "${process_parent[$1]}"
    process_wait "$1"
}

# The same, and prints its output.
process_result() { # NAME [SIGNAL]
    local status

    process_stop "$@"
    status=$?
    cat "$work/$1.log"
    return "$status"
}

# Waits until the command succeeds, but no longer than the process runs.
process_soon() { # NAME COMMAND...
    wait_while_runs "$1" "$soon_seconds" "${@:2}" || {
        printf 'the log of %s:\n' "$1"
        tail -n 20 "$work/$1.log"
        return 1
    }
}

# ---- the files of running programs

# Stops a process and its descendants, and adds to $held those that are not frozen.
pid_hold() { # PID
    local child

    if ! pid_is_frozen "$1" && kill -s STOP "$1" 2>/dev/null; then
        held+=("$1")
        pid_await_leaving "$1" RSD
    fi
    for child in $(cat "/proc/$1"/task/*/children 2>/dev/null); do
        pid_hold "$child"
    done
}

# A running node renames and removes files, so a search or a copy of its directory would fail by chance, or miss a file.
# This copies while all programs of process_start are stopped.
files_copy() { # PATH... FOLDER
    local name status=0
    local -a held=()

    for name in "${!process_pid[@]}"; do
        ! pid_is_child "${process_pid[$name]}" "${process_parent[$name]}" || pid_hold "${process_pid[$name]}"
    done
    cp -aH "$@" || status=2
    [ "${#held[@]}" -eq 0 ] || kill -s CONT "${held[@]}" 2>/dev/null
    return "$status"
}

# Runs the command once, with a folder that has such a copy as its last argument. The status is 2 if there is no copy.
files_search() { # PATH... -- COMMAND...
    local copy=$work/searched
    local -a paths=()

    while [[ $# -gt 0 && $1 != -- ]]; do
        paths+=("$1")
        shift
    done
    [ $# -gt 1 ] && rm -rf "$copy" && mkdir "$copy" && files_copy --backup=numbered "${paths[@]}" "$copy" || return 2
    "${@:2}" "$copy"
}

# Prints the files that have the pattern, a Perl expression. With "\Q" at its start, it is plain text.
files_have() { # PATTERN PATH...
    files_search "${@:2}" -- grep -rlaP -e "$1"
}

# ---- ports

listens() { # HOST PORT
    (exec 3<>"/dev/tcp/$1/$2") 2>/dev/null
}

# Prints a port of 127.0.0.1 at which nobody listens, for programs that listen at all addresses. The
# kernel gives out none below 32768 by itself.
free_port() {
    local port=$((20000 + $$ % 12000))

    while listens 127.0.0.1 "$port"; do
        port=$((port + 1))
    done
    printf '%s\n' "$port"
}
