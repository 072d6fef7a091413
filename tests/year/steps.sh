# The words that a generated year is written in. Sourced by bash, not run, by the shell that runs a year
# and by the script that a failed year leaves. The current directory becomes $work, and files are named
# relative to it. These functions know nothing of the model: each line has all that it needs.
# shellcheck shell=bash disable=SC2034
# shellcheck source=tests/lib/production.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/production.sh"
cd "$work" || exit 1
umask 077

client=  # the folder of the client that commands connect as
signers= # the key files of the officers who approve
cutoff=()
quickhash=$bin/tests/lib/.libs/quickhash.so
preload=$(faketime_find):${LD_PRELOAD:-$quickhash}
unset LD_PRELOAD
export FAKETIME_TIMESTAMP_FILE=$work/clock FAKETIME_NO_CACHE=1 NO_FAKE_STAT=1
export FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0

# ---- what a line expects

step() { # COMMAND...
    "$@" >step.out 2>&1 </dev/null
    status=$?
}

step_failed() { # WHY COMMAND...
    give_up "${*:2}: $1"$'\n'"$(tail -n 20 step.out | sed 's/^/    /')"
}

must() { # COMMAND...
    step "$@"
    [ "$status" -eq 0 ] || step_failed "exit status $status" "$@"
    passed=$((passed + 1))
}

# The product may refuse, but not crash, lose its majority or reject the login.
may() { # COMMAND...
    step "$@"
    [ "$status" -le 1 ] || step_failed "exit status $status" "$@"
    return "$status"
}

# In a script, this and `must` stand for a `may` whose outcome the later lines depend on.
refused() { # COMMAND...
    ! may "$@" || step_failed "it is accepted" "$@"
}

# The second run of an interrupted command. The first run may have done all, and changed the password.
again() { # COMMAND...
    step "$@"
    [ "$status" -le 1 ] || [ "$status" -eq 4 ] || step_failed "exit status $status" "$@"
}

# ---- the clock

clock() { # HOURS: ahead of this machine's clock, for all programs of the product at once
    echo "+$1h" >clock.new && mv clock.new clock
}
clock 0

on_clock() { # PROGRAM [ARGUMENT...]
    LD_PRELOAD=$preload "$@"
}

# A killed process leaves these files of libfaketime behind.
clock_tidy() { # PROCESS-ID
    rm -f "/dev/shm/sem.faketime_sem_$1" "/dev/shm/faketime_shm_$1"
}

# ---- commands

running() {
    local name

    for name in "${!node_role[@]}"; do
        [ -z "${process_pid[$name]:-}" ] || echo "$name"
    done
}

# The owner keeps the addresses in a client's configuration up to date.
client_configure() {
    local name

    {
        echo endpoints:
        for name in "${!node_role[@]}"; do
            [ "${node_role[$name]}" = witness ] || echo "  - $(node_host "$name"):7600"
        done
        printf 'ca: %s/ca.crt\ncertificate: %s/client.crt\nkey: %s/client.key\n' "$client"{,,}
        echo 'timeout_ms: 60000'
    } >client.yaml
}
QUADHSM_CONFIG=$work/client.yaml

use_client() { # FOLDER
    client=$1
    client_configure
}

command_run() { # ARGUMENT...
    local pid status

    if [ "${#cutoff[@]}" -eq 0 ]; then
        on_clock "$quadhsm" "$@"
        return
    fi
    env "${cutoff[@]}" LD_PRELOAD="$bin/tests/year/.libs/cutoff.so:$preload" "$quadhsm" "$@" &
    pid=$!
    wait "$pid"
    status=$?
    clock_tidy "$pid"
    return "$status"
}

approve() { # ID [OPTION...]
    local key

    for key in $signers; do
        on_clock "$quadhsm" approval sign "$1" --key "$key" --yes "${@:2}" >/dev/null || return 1
    done
}

approval_in() { # FILE: prints the id that a command has asked officers to sign
    sed -nE 's/.*approval sign ([0-9a-f]+).*/\1/p' "$1" | head -n 1
}

# Runs `quadhsm`. If it asks for an approval, the officers sign, and it runs again.
qh() { # ARGUMENT...
    local -a more=() place=()
    local id status round

    [[ ! " $* " =~ \ --control\ ([^ ]+) ]] || place=(--control "${BASH_REMATCH[1]}")
    for round in 1 2 3; do
        command_run "$@" "${more[@]}" >command.out 2>&1
        status=$?
        cat command.out
        [ "$status" -eq 1 ] && id=$(approval_in command.out) && [ -n "$id" ] || return "$status"
        ! grep -q -e --again command.out || [[ " $* " == *" --again "* ]] || more=(--again)
        approve "$id" "${place[@]}" && settle || return 9
    done
    return 9
}

# Continues with the secret of an interrupted command. A folder without its first share is incomplete.
qh_again() { # OUTPUT ARGUMENT...
    [ ! -d "$1" ] || [ -e "$1/share-1.txt" ] || rm -r "$1"
    if [ -e "$1" ]; then qh "${@:2}" --again; else qh "${@:2}"; fi
}

qh_unless() { # OUTPUT ARGUMENT...: an interrupted run may have made the output
    [ -e "$1" ] || qh "${@:2}"
}

# Runs a command that waits for an approval afterwards, and keeps the id of the approval in $proposal.
propose() { # ARGUMENT...
    command_run "$@" 2>&1 | tee command.out
    proposal=$(approval_in command.out)
    [ -n "$proposal" ]
}

# ---- interruptions, after so many writes of the command (see cutoff.c)

kill_command() { # WRITES COMMAND...
    local -a cutoff=("QH_CUTOFF_AFTER=$1")

    step "${@:2}"
    [ "$status" -le 1 ] || [ "$status" -eq 137 ] || step_failed "exit status $status" "$@"
}

# The command continues in the background, because it may wait for this node. `command_ends` waits for it.
kill_node() { # NODE WRITES ARGUMENT...
    process_start command env "QH_CUTOFF_AFTER=$2" "QH_CUTOFF_PID=${process_pid[$1]}" \
        LD_PRELOAD="$bin/tests/year/.libs/cutoff.so:$preload" "$quadhsm" "${@:3}"
    soon one_has_ended command "$1" && power_off "$1"
}

one_has_ended() { # PROCESS PROCESS
    ! process_runs "$1" || ! process_runs "$2"
}

command_ends() {
    process_wait command
    [ $? -le 5 ]
}

# ---- machines

machine() { # [--replica] NAME REGION witness|file|passphrase|member [KEY-FILE]
    local role=hsm

    [ "$1" != --replica ] || { role=replica && shift; }
    case $3 in
    witness) node_config "$1" "$2" witness ;;
    *) node_config "$1" "$2" "$role" "unlock:" "  method: $3" ${4:+"  file: $work/$4"} \
        "threads:" "  service: 1" "  workers: 1" ;;
    esac
    client_configure
}

power_on() { # NAME...
    local name

    for name in "$@"; do
        process_start "$name" env LD_PRELOAD="$preload" "$bin/quadhsmd" --config "$work/$name.yaml"
    done
    for name in "$@"; do
        process_soon "$name" node_status "$name" || return 1
    done
}

node_end() { # SIGNAL NAME...
    local name pid

    for name in "${@:2}"; do
        [ -z "${process_pid[$name]:-}" ] || process_signal "$name" "$1" 2>/dev/null
    done
    for name in "${@:2}"; do
        pid=${process_pid[$name]:-}
        [ -z "$pid" ] || { process_wait "$name"; clock_tidy "$pid"; }
    done
}

power_off() { # NAME...
    node_end KILL "$@"
}

shut_down() { # NAME...
    node_end TERM "$@"
}

all_off() {
    power_off "${!process_pid[@]}"
}
at_end all_off

# A new machine of the same name gets the same address.
machine_gone() { # NAME...
    local name

    power_off "$@"
    for name in "$@"; do
        rm -rf "${work:?}/$name" "$name".{yaml,counters,tls-key} "$name"-*.key
        unset "node_role[$name]"
    done
    client_configure
}

becomes_ready() { # NAME
    process_soon "$1" node_is "$1" 'ready|drained'
}

# Each command is a new client and may ask any node, so all running nodes must agree before the next one.
nodes_agree() {
    local name state view first='' leader='' pattern

    pattern='"leader": *"([^"]+)".*"term": *([0-9]+).*"revision": *([0-9]+).*"alone": *false'
    for name in $(running); do
        state=$(node_status "$name") || return 1
        echo "$state"
        [[ $state =~ $pattern ]] || return 1
        view=${BASH_REMATCH[*]:1}
        [ "$view" = "${first:=$view}" ] || return 1
        [[ ! $state =~ \"leading\":\ *true ]] || leader=$name
    done
    [ -n "$leader" ]
}

settle() {
    soon nodes_agree
}

voters() { # NAME...
    soon are_voters "$@"
}

# Do exactly these nodes vote, and do they all answer?
are_voters() { # NAME...
    local name

    prints "\"voters\": *$#, *\"voters_alive\": *$#," in_one_line qh cluster status --json || return 1
    cat printed
    for name in "$@"; do
        grep -Eq "\"node\": *\"$name\",[^{}]*\"voter\": *true" printed || return 1
    done
}

in_one_line() { # COMMAND...
    "$@" | tr -d '\n'
}

# ---- what the owner holds

password() { # FILE
    echo "the text of $1" >"$1"
}

key_pair() { # FILE: the public half is FILE.pub
    openssl genpkey -algorithm ed25519 -out "$1" && openssl pkey -in "$1" -pubout -out "$1.pub"
}

key_file() { # FILE
    openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out "$1" &&
        openssl pkey -in "$1" -pubout -out "$1.pub"
}

lose() { # FILE|FOLDER...
    rm -r "$@"
}

# ---- applications

token() { # PARTITION PIN-FILE OPTION...
    on_clock pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label "$1" --login --pin "$(<"$2")" "${@:3}"
}

# An application signs, and OpenSSL verifies with the public key that was written down when the key was new.
signs() { # PARTITION PIN-FILE LABEL ID MECHANISM
    echo "$RANDOM $*" >message
    token "$1" "$2" --sign --id "$4" --mechanism "$5" --signature-format openssl --input-file message \
        --output-file signature && openssl dgst -sha256 -verify "$3.pub" -signature signature message
}

# ---- reseals

is_frozen() { # PARTITION PIN-FILE LABEL ID MECHANISM
    signs "$@" && fails_with 1 'is frozen' qh key generate --type aes:256 --label late --partition "$1" --pin-file "$2"
}

# Has the last command printed the labels with a plus, and none of those with a minus?
has_listed() { # +LABEL|-LABEL...
    local word sign

    for word in "$@"; do
        if grep -qF "\"${word:1}\"" command.out; then sign=+; else sign=-; fi
        [ "$sign" = "${word:0:1}" ] || { echo "expected $word" && return 1; }
    done
}

# ---- the objects of a partition, as files with one id a line

# A schedule may rotate a name at any time, so versions are left out.
note_objects() { # FILE LOGIN...
    on_clock "$quadhsm" key list --json "${@:2}" >objects.json &&
        python3 -c 'import json, sys
sys.stdout.writelines(sorted(row["object"] + "\n" for row in json.load(sys.stdin) if "name" not in row))' <objects.json >"$1"
}

note_new_objects() { # FILE EARLIER-FILE LOGIN...
    note_objects present "${@:3}" && comm -13 "$2" present >"$1" && [ -s "$1" ]
}

has_objects() { # FILE LOGIN...
    note_objects present "${@:2}" && not grep -vxFf present "$1"
}

lacks_objects() { # FILE LOGIN...
    note_objects present "${@:2}" && not grep -xFf present "$1"
}

has_only_objects() { # FILE LOGIN...
    note_objects present "${@:2}" && diff "$1" present
}

# ---- what the checks say about a partition

# Prints how many of the two checks fail and name the partition. They may also fail for other reasons.
checks_naming() { # PARTITION
    local check count=0

    for check in doctor "cluster check"; do
        # shellcheck disable=SC2086 # the words of a command
        on_clock "$quadhsm" $check >verdict 2>&1 || ! grep -q "$1 is closed" verdict || count=$((count + 1))
        cat verdict >&2
    done
    echo "$count"
}

checks_name_none() { # PARTITION
    [ "$(checks_naming "$1")" -eq 0 ]
}

# Kills a restore after ever more writes, until a later run ends by itself. Each time the partition is missing, or both checks name
# it, or it serves all objects of the file. The checks come first, because a closed partition lets a command wait.
stop_restores() { # WRITES PARTITION FILE LOGIN ARGUMENT...
    local -a login cutoff
    local writes ended

    read -ra login <<<"$4"
    for ((writes = $1; writes < 500; writes += 1 + writes / 8)); do
        cutoff=("QH_CUTOFF_AFTER=$writes")
        qh "${@:5}"
        ended=$? cutoff=()
        [ "$ended" -eq 137 ] || { [ "$ended" -eq 0 ] && [ "$writes" -gt "$1" ]; return; }
        settle || return 1
        prints_no "^$2 " qh partition list || [ "$(checks_naming "$2")" -eq 2 ] || has_objects "$3" "${login[@]}" || return 1
    done
    return 1
}

# ---- the evidence of a version is FILE, with the data in FILE.data and the version's number in FILE.version

# A schedule may rotate the key between the two commands.
keep_evidence() { # encrypt|sign FILE NAME LOGIN...
    echo "the data of $2" >"$2.data"
    soon use_newest "$@"
}

# A name that came from an older backup has no newest version while a later one is in the trash. The owner then rotates it.
use_newest() { # encrypt|sign FILE NAME LOGIN...
    qh key versions "$3" --json "${@:4}" | sed -n 's/.*"version": \([0-9]*\).*/\1/p' | tail -n 1 >"$2.version"
    qh key "$1" "$3:v$(<"$2.version")" --in "$2.data" --out "$2" "${@:4}" && return
    qh key "$1" "$3" --in "$2.data" --out "$2" "${@:4}"
    ! grep -q 'newest version of this name is destroyed' command.out || qh key rotate "$3" "${@:4}"
    return 1
}

# After a restore, rotations skip at least 100 numbers, and no year reaches that number otherwise. Two restores rarely lead to the same
# higher number, and only then may a version be under a spare name.
opens() { # decrypt|verify FILE NAME LOGIN...
    local version name

    version=$(<"$2.version")
    for name in "$3"{,.restored,.restored-{2..4}}; do
        if [ "$1" = verify ]; then
            qh key verify "$name:v$version" --in "$2.data" --signature "$2" "${@:4}" && return
        else
            rm -f opened
            qh key decrypt "$name:v$version" --in "$2" --out opened "${@:4}" && cmp opened "$2.data" && return
        fi
        [ "$version" -gt 100 ] || break
    done
    qh key list "${@:4}"
    return 1
}

lock_out() { # PARTITION
    local try

    for try in {1..20}; do
        echo "wrong $try" >wrong.pin
        qh key list --partition "$1" --pin-file wrong.pin
        ! grep -q 'is locked' command.out || return 0
    done
    return 1
}
