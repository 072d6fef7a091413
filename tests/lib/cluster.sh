# A cluster of real daemons for a test scenario, made with the real command. Sourced by bash, not run.
# scenario.sh has the checks, the waiting and the end of a scenario. A scenario reads like this:
#
#   . "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"
#   run cluster_pair
#   run partition_make apps
#   check "a key is made" key generate --type ec:P-256 --label first
#   node_kill alpha
#   check "the other node has the key" key show first
#   run node_restart alpha
#   finish
#
# The nodes of a pair are alpha and beta, in region east. Those of a quad are also gamma and delta, in
# region west. A witness is omega, in region north. For other clusters a scenario calls node_config for
# each node, then cluster_make. The cluster has the simplest settings; production.sh makes one as the
# guides advise.
# shellcheck shell=bash disable=SC2034
! declare -F cluster_make >/dev/null || return 0 # production.sh has sourced it
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "${BASH_SOURCE[0]}")/scenario.sh"

quadhsm=$bin/quadhsm
so_password=$work/so.password # a file, as are the PINs of po, co and cu in $pins
pins=$work/pins
partition=apps # whose keys key() uses
declare -A node_number=() node_role=()
# A node is a process that has the node's name.
declare -n node_pid=process_pid
# The programs of a node that runs another build: node_daemon[alpha]=/elsewhere/quadhsmd, and
# node_command[alpha]=/elsewhere/quadhsm for its control socket. Other nodes run this build.
declare -A node_daemon=() node_command=()
# The security officer's client. client_make() makes others.
export QUADHSM_CONFIG=$work/admin/client.yaml

mkdir -p "$pins"
printf 'the officer of these tests\n' >"$so_password"
printf 'po-pin-1234' >"$pins/po"
printf 'co-pin-1234' >"$pins/co"
printf 'cu-pin-1234' >"$pins/cu"
chmod 600 "$so_password" "$pins"/*

officer() { # COMMAND... as the security officer
    "$quadhsm" "$@" --password-file "$so_password"
}

# ---- nodes

# Prints the section of a node's configuration for one of its ports.
node_port_section() { # NAME peer|client PORT
    printf '%s:\n  listen: %s.%s:%s\n' "$2" "$net" "${node_number[$1]}" "$3"
}

node_unlock_section() { # NAME
    printf 'unlock:\n  method: file\n  file: %s/%s.key\n' "$work" "$1"
}

# Writes NODE.yaml. Extra lines of YAML may follow.
node_config() { # NAME REGION hsm|replica|witness [LINE...]
    local name=$1 region=$2 role=$3 number

    shift 3
    number=${node_number[$name]:-$((${#node_number[@]} + 1))}
    node_number[$name]=$number
    node_role[$name]=$role
    {
        printf 'node: %s\nregion: %s\nrole: %s\ndata: %s\n' "$name" "$region" "$role" "$work/$name"
        node_port_section "$name" peer 7601
        if [ "$role" != witness ]; then
            node_port_section "$name" client 7600
            case "$*" in
            *unlock:*) ;;
            *) node_unlock_section "$name" ;;
            esac
        fi
        printf '%s\n' "$@"
    } >"$work/$name.yaml"
}

socket() { # NAME
    printf '%s/%s/control.sock' "$work" "$1"
}

# Runs "quadhsm node ACTION" at the control socket of a node.
node_control() { # ACTION NAME [OPTION...]
    "${node_command[$2]:-$quadhsm}" node "$1" --control "$(socket "$2")" "${@:3}"
}

node_status() { # NAME
    node_control status "$1" --json
}

node_is() { # NAME STATES: one of uninitialized, locked, ready, drained, stopping, stale and starting, or several with |
    [[ $(node_status "$1") =~ \"state\":\ \"($2)\" ]]
}

node_is_ready() { # NAME
    node_is "$1" ready
}

node_leads() { # NAME
    [[ $(node_status "$1") == *'"leading": true'* ]]
}

node_revision() { # NAME
    node_status "$1" | sed -nE 's/.*"revision": *([0-9]+).*/\1/p'
}

node_has() { # NAME REVISION
    [ "$(node_revision "$1")" -ge "$2" ]
}

# ---- waiting for nodes

# await.c has the conditions. SECONDS is as for wait_for, and the end of the process NAME also ends the waiting.
await() { # NAME SECONDS CONDITION ARGUMENT...
    local pid=0

    [ -z "$1" ] || pid=${process_pid[$1]:-0}
    "$top_builddir/tests/lib/qh-await" $((busy_factor * $2)) "$pid" "${@:3}" </dev/null && return
    [ ! -f "$work/$1.log" ] || { printf 'the log of %s:\n' "$1" && tail -n 20 "$work/$1.log"; }
    return 1
}

sockets() { # NAME...
    local name

    for name in "$@"; do
        socket "$name" && echo
    done
}

# The sockets of the other nodes that run and are not frozen. A program that is no node gets a path at which nobody listens.
sockets_beside() { # NAME
    local name

    for name in "${!process_pid[@]}"; do
        [ "$name" = "$1" ] || ! process_runs "$name" || pid_is_frozen "${process_pid[$name]}" || sockets "$name"
    done
}

node_await_answer() { # NAME
    await "$1" "$soon_seconds" answer "$(socket "$1")"
}

node_await_ready() { # NAME [SECONDS]
    await "$1" "${2:-$soon_seconds}" ready "$(socket "$1")"
}

# A node calls itself ready before it has heard of the leader, and has the leader's entries before the leader knows. This waits
# until the leader counts on the node, and until it and the other sound nodes have the leader's changes. Without a majority
# of running nodes, it returns at once.
node_settle() { # NAME
    local -a paths

    mapfile -t paths <<<"$(sockets "$1" && sockets_beside "$1")"
    await "$1" 30 settled "${paths[@]}"
}

# Waits until no running node is connected to this one. It does not wait for an election, which callers must get through.
node_await_missed() { # NAME
    local paths

    paths=$(sockets_beside "$1")
    [ -n "$paths" ] || return 0
    mapfile -t paths <<<"$paths"
    await "" "$soon_seconds" missed "$1" "${paths[@]}"
}

# Waits until each of these nodes has all changes that one of them has now. Each command is a new client, and may read from
# any node.
nodes_catch_up() { # NAME...
    local -a paths

    mapfile -t paths <<<"$(sockets "$@")"
    await "" "$soon_seconds" caught-up "${paths[@]}"
}

# ---- starting, stopping and disturbing nodes

# Returns when the node answers at its control socket, which may be before it is ready.
node_start() { # NAME
    process_start "$1" "${node_daemon[$1]:-$bin/quadhsmd}" --config "$work/$1.yaml"
    node_await_answer "$1"
}

# Starts a member, and waits only until it is ready. This is for a node that cannot settle, or whose settling is the test.
node_restart_apart() { # NAME
    node_start "$1" && node_await_ready "$1" 30
}

# Starts a member, and waits until it is ready and has settled.
node_restart() { # NAME
    node_restart_apart "$1" && node_settle "$1"
}

# Returns the exit status of the node, when the others miss it.
node_stop() { # NAME [SIGNAL]
    local status

    [ -n "${process_pid[$1]:-}" ] || return 0
    process_stop "$@"
    status=$?
    node_await_missed "$1" || fail_later "the other nodes do not miss $1"
    return "$status"
}

# The nodes die at the same moment.
node_kill() { # NAME...
    local name
    local -a killed=()

    # The nodes die together. A client takes one death after the other for the work of its call.
    for name in "$@"; do
        [ -z "${process_pid[$name]:-}" ] || { killed+=("$name") && child_signal KILL "${process_pid[$name]}" "${process_parent[$name]}"; }
    done
    for name in "$@"; do
        process_stop "$name" KILL
    done
    for name in "${killed[@]}"; do
        node_await_missed "$name" || fail_later "the other nodes do not miss $name"
    done
}

# A frozen node is like a machine that hangs: its connections stay, and nobody answers. This returns at once, because the
# seconds in which nobody has noticed are what most scenarios test. node_await_missed waits for their end.
node_freeze() { # NAME
    process_signal "$1" STOP
}

node_thaw() { # NAME...
    local name

    for name in "$@"; do
        process_signal "$name" CONT || return 1
    done
    for name in "$@"; do
        node_settle "$name" || { fail_later "$name has not settled after its thaw" && return 1; }
    done
}

# Makes a node the leader, unless it is.
node_lead() { # NAME
    node_leads "$1" || { officer cluster transfer "$1" && node_leads "$1"; }
}

# Chance decides who wins an election, and a pause of the machine can cause one at any time.
given_leader() { # NAME
    run soon node_lead "$1"
    run node_settle "$1"
}

# Makes a cluster of one node, and the security officer's client in FOLDER.
node_init() { # NAME [FOLDER]
    node_start "$1" && node_control init "$1" --cluster test --admin admin \
        --out "$work/${2:-admin}" --password-file "$so_password"
}

node_join() { # NAME
    local -a option=()

    [ "${node_role[$1]}" = hsm ] || option=("--${node_role[$1]}")
    node_start "$1" &&
        officer cluster token "${option[@]}" >"$work/token" &&
        node_control join "$1" --token-file "$work/token"
}

# ---- the TLS keys of nodes

tls_key_is_sealed() { # NODE
    [ -s "$work/$1/tls/node.key.sealed" ] && [ ! -e "$work/$1/tls/node.key" ]
}

# Succeeds if the node has the pins of the TLS keys of these nodes on its disk.
node_has_pins() { # NODE PEER...
    local peer pin

    for peer in "${@:2}"; do
        pin=$(openssl x509 -in "$work/$peer/tls/node.crt" -noout -pubkey | openssl pkey -pubin -outform DER | sha256sum) &&
            od -An -v -tx1 "$work/$1/pins" | tr -d ' \n' | grep -q "${pin%% *}" || return 1
    done
}

# As PEM, or as DER: the bytes are those between the version of an ECPrivateKey and its secret number.
has_private_key() { # FOLDER
    files_have 'PRIVATE KEY|\x02\x01\x01\x04\x20' "$1"
}

# ---- clusters

# Makes a cluster of nodes that have a configuration and waits until it has settled.
cluster_make() { # NAME...
    local name

    node_init "$1" && node_await_ready "$1" || return 1
    for name in "${@:2}"; do
        node_join "$name" && node_await_ready "$name" || return 1
    done
    node_settle "${*: -1}"
}

cluster_single() {
    node_config alpha east hsm
    cluster_make alpha
}

cluster_pair() { # [--witness]
    node_config alpha east hsm
    node_config beta east hsm
    [ $# -eq 0 ] || node_config omega north witness
    cluster_make alpha beta ${1:+omega}
}

cluster_quad() { # [--witness]
    node_config alpha east hsm
    node_config beta east hsm
    node_config gamma west hsm
    node_config delta west hsm
    [ $# -eq 0 ] || node_config omega north witness
    cluster_make alpha beta gamma delta ${1:+omega}
}

# Kills each node of a pair once, so that the one that serves a client is among them. beta stays dead.
pair_roll() { # [SECONDS]
    node_kill alpha
    sleep "${1:-1}"
    node_restart alpha && node_kill beta
}

# Kills both nodes of a pair, so that for a while there is none, and starts them again.
pair_restart() {
    node_kill alpha beta
    node_start alpha && node_restart beta && node_await_ready alpha 30
}

# ---- partitions, clients and keys

# Runs "quadhsm" with a time-out of a minute, because a busy machine takes long to hash passwords and PINs.
patiently() { # ARGUMENT...
    local config=${QUADHSM_CONFIG%/*}/patient.yaml

    { sed '/^timeout_ms:/d' "$QUADHSM_CONFIG" && echo "timeout_ms: 60000"; } >"$config" &&
        QUADHSM_CONFIG=$config "$quadhsm" "$@"
}

# Runs a command that is to fail after its whole time-out, with a shorter one.
hastily() { # COMMAND...
    local config=${QUADHSM_CONFIG%/*}/hasty.yaml

    { sed '/^timeout_ms:/d' "$QUADHSM_CONFIG" && echo "timeout_ms: 4000"; } >"$config" && QUADHSM_CONFIG=$config "$@"
}

# Runs an application whose module says on standard error why a call fails. A PKCS#11 code does not tell a refusal from a time-out.
with_reasons() { # COMMAND...
    QUADHSM_LOG=stderr "$@"
}

# A partition with all its roles.
partition_make() { # NAME
    patiently partition create "$1" --password-file "$so_password" &&
        patiently role init --partition "$1" --role po --password-file "$so_password" --new-pin-file "$pins/po" &&
        patiently role init --partition "$1" --role co --pin-file "$pins/po" --new-pin-file "$pins/co" &&
        patiently role init --partition "$1" --role cu --pin-file "$pins/po" --new-pin-file "$pins/cu"
}

# A client that may use these partitions. Its configuration is $work/NAME/client.yaml.
client_make() { # NAME PARTITION...
    local name=$1

    shift
    officer client enroll "$name" "${@/#/--partition=}" --out "$work/$name"
}

# Succeeds if the client's cache lists the node. A short command may end before it has fetched the list.
client_knows() { # NODE
    "$quadhsm" cluster status && grep -qaF "$1" "${QUADHSM_CONFIG%/*}/endpoints.cache"
}

# Runs "quadhsm key ACTION" as the crypto officer of $partition.
key() { # ACTION [ARGUMENT...]
    "$quadhsm" key "$1" --partition "$partition" --pin-file "$pins/co" "${@:2}"
}

# The format version that this tree writes.
format_current() {
    sed -n 's/^#define FORMAT_CURRENT (\([0-9]*\)u .*/\1/p' "$top_srcdir/src/hsm/formats.h"
}
