#!/bin/bash
# `quadhsm dev` as a developer and a CI use it, and `quadhsm doctor` on its quad, whose lacks the doctor's own commands
# cure. Ends with "N passed, N failed".
# Not on production.sh: the cluster is the one that `quadhsm dev` makes, which must lack what production needs.
set -u
[ "$(stat -f -c %T "${TMPDIR:-/tmp}")" != tmpfs ] || TMPDIR=/var/tmp # the doctor accepts no data in memory
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/doctor.sh
. "$(dirname "$0")/../lib/doctor.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"

need curl openssl pkcs11-tool

# The user's own settings, which lead nowhere. The command must neither use nor change them.
export HOME=$work/home XDG_RUNTIME_DIR=$work/home TMPDIR=$work/tmp
export QUADHSM_CONFIG=/nonexistent QUADHSM_PIN_FILE=/nonexistent QUADHSM_PASSWORD_FILE=/nonexistent QUADHSM_PARTITION=real
mkdir "$HOME" "$TMPDIR"
cd "$work" || exit 1

is_empty() { [ -z "$(ls -A "$1")" ]; }

dev_start() { # NAME [OPTION...]
    : >"$work/$1.log"
    process_start "$1" env --default-signal=HUP "$quadhsm" dev "${@:2}" # also under nohup
}

dev_await() { # NAME DIR
    process_soon "$1" grep -qs "^export QUADHSM_DEV_PID=${process_pid[$1]}$" "$2/env"
}

# Runs a command in another folder, with the environment of DIR.
with() { # DIR COMMAND...
    # shellcheck source=/dev/null
    (. "$1/env" && cd / && "${@:2}")
}

node_pids() { # NAME: of a dev
    sed -n 's/^node .* process //p' "$work/$1.log"
}

# A zombie has ended, too. Not every container reaps orphans.
have_ended() { # PID...
    [ $# -gt 0 ] && ! ps -o stat= -p "$*" | grep -qv Z
}

# Makes another program listen on the ports of DIR, until the process "squatter" is stopped.
take_ports() { # DIR
    : >"$work/squatter.log"
    process_start squatter python3 -c 'import contextlib, json, signal, socket, sys
held = []
for port in sum(json.load(open(sys.argv[1]))["ports"], []):
    with contextlib.suppress(OSError):  # it is taken already
        held.append(socket.create_server(("127.0.0.1", port)))
print("listening", flush=True)
signal.pause()' "$1/quadhsm-dev/layout.json"
    process_soon squatter grep -q listening "$work/squatter.log"
}

has_site() { # DIR
    with "$1" "$quadhsm" key show site
}

transit() { # DIR PATH JSON
    # shellcheck disable=SC2016
    with "$1" sh -c 'curl -sS --fail-with-body --noproxy "*" --cacert "$VAULT_CACERT" -H "X-Vault-Token: $VAULT_TOKEN" \
-d "$2" "$VAULT_ADDR/v1/transit/$1"' sh "$2" "$3"
}

clouds_answer() { # DIR
    # shellcheck disable=SC2016
    with "$1" sh -c 'ask() { curl -sS --fail-with-body --noproxy "*" --cacert "$VAULT_CACERT" "$@"; }
ask --aws-sigv4 aws:amz:us-east-1:kms-xks-proxy --user "$XKS_ACCESS_KEY_ID:$XKS_SECRET_ACCESS_KEY" -d "$1" \
    "$XKS_URL/kms/xks/v1/keys/kubernetes/metadata" &&
ask --cert "$AZURE_EKM_CERT" --key "$AZURE_EKM_KEY" -d "$1" "$AZURE_EKM_URL/kubernetes-v1/metadata?api-version=0.1-preview"' \
        sh '{"requestMetadata": {"kmsOperation": "a", "kmsRequestId": "b"}, "request_context": {"correlation_id": "c"}}'
}

decrypts() { # DIR
    prints '"aGk="' transit "$1" decrypt/kubernetes "{\"ciphertext\": \"$sealed\"}"
}

# ---- refusals

mkdir -p foreign alone/{bin,sbin}
echo precious >foreign/env
check_refused "another program's env is refused" 1 'foreign/env' "$quadhsm" dev --dir foreign
check "and stays as it is" prints '^precious$' cat foreign/env
rm foreign/env && mkdir foreign/quadhsm-dev && touch foreign/quadhsm-dev/client
check_refused "so is a foreign folder of the same name" 1 'foreign/quadhsm-dev' "$quadhsm" dev --dir foreign
check "which gets no file" [ "$(ls -A foreign/quadhsm-dev)" = client ]
check_refused "a missing daemon is named" 1 'quadhsm-node.*--disable-node' "$quadhsm" dev --dir unmade --daemon alone/quadhsmd
check "before anything is made" [ ! -e unmade ]
check_refused "a command needs --" 2 'write -- before' "$quadhsm" dev bash
check_refused "a file needs --in" 2 'give a file with --in' "$quadhsm" key sign site file
check_refused "-- needs a command" 2 'command after --' "$quadhsm" dev --
mkdir -p damaged/quadhsm-dev && touch damaged/quadhsm-dev/quadhsm-dev.lock
echo '{"survivor": 4, "ports": [[1, 2]]}' >damaged/quadhsm-dev/layout.json
check_refused "a damaged layout is not taken for an unused folder" 1 'layout.json' "$quadhsm" dev --dir damaged

# An installation whose daemon fails.
cp "$quadhsm" alone/bin/
printf '#!/bin/sh\necho "no room for a node" >&2\nexit 9\n' >alone/sbin/quadhsmd && chmod +x alone/sbin/quadhsmd
check_refused "a node that cannot start ends the command, which shows its log" 1 'no room for a node' alone/bin/quadhsm dev
check_refused "too few descriptors are explained" 1 'ulimit -n 2048' prlimit --nofile=256 "$quadhsm" dev -- true
# shellcheck disable=SC2016
printf '#!/bin/sh\nkill -TERM $PPID\nexec sleep 600\n' >alone/sbin/quadhsmd
check "a signal during the start is in the exit status" prints '^143$' sh -c 'alone/bin/quadhsm dev -- true; echo $?'
check "nothing is left of it" is_empty "$TMPDIR"

# ---- the README

# The first command would build the tree in build/, and then start this shell.
# tests/package/run-quickstart.sh runs the block with that command.
first_signature() {
    cp "$top_srcdir/README.md" . && mkdir build || return 1
    printf '%s\n' "${readme[@]:1}" | "$quadhsm" dev -- sh -e
}

guide_open README.md 'A first signature'
mapfile -t readme < <(guide_block "$top_srcdir/README.md" 'A first signature')
check "the README needs at most five commands for a signature" [ "${#readme[@]}" -le 5 ]
check "the first one opens a shell with a cluster" [ "${readme[0]}" = 'scripts/quickstart --shell' ]
check "no file has a fixed name in a shared folder" not grep /tmp/ <(printf '%s\n' "${readme[@]}")
check "the others make a signature that OpenSSL accepts" prints '^Verified OK$' first_signature
for command in "${readme[@]}"; do
    guide_done "$command"
done
guide_close

# ---- without a folder: two at once, one with a command, as an ordinary user with little locked memory

dev_start killed --gateway
as_user=()
[ "$(id -u)" != 0 ] || ! setpriv --reuid=65534 --regid=65534 --clear-groups test -x "$bin/quadhsmd" ||
    as_user=(setpriv --reuid=65534 --regid=65534 --clear-groups)
chmod 711 "$work" && chmod 1777 "$TMPDIR"
# Sanitizers ignore mlock(), and root has no limit.
if [ "${QH_SANITIZE:-no}" = no ] && [ "$("${as_user[@]}" id -u)" != 0 ]; then
    check_refused "too little locked memory is explained" 1 'ulimit -l 8192' \
        "${as_user[@]}" prlimit --memlock=65536 "$quadhsm" dev -- true
    as_user+=(prlimit --memlock=4194304)
elif [ "${QH_SANITIZE:-no}" = no ]; then
    skip_part "the limit of locked memory" "only root can run the programs of this build"
fi
# shellcheck disable=SC2016
check_refused "a command gets its words, the environment and the module, and gives the status" 7 '^20 words, --json$' \
    "${as_user[@]}" "$quadhsm" dev -- sh -ec 'quadhsm key generate --type ec:P-256 --label site
[ "${QH_SANITIZE:-no}" != no ] || pkcs11-tool --module "$QUADHSM_MODULE" --login --pin "$QUADHSM_PIN" -O | grep "Private Key"
echo "$# words, $1"; exit 7' sh --json {2..20}
run process_soon killed grep -q '^Ctrl-C' killed.log
process_stop killed KILL
# shellcheck disable=SC2046
check "after SIGKILL the node and the gateway end" soon have_ended $(sed -n 's/.*  process //p' killed.log)
check "and nothing is left of either" soon is_empty "$TMPDIR"

# ---- a folder that is relative, too long for a socket, has quotes, and has other files

dir="it's a \"\$dir\"/$(printf 'long%.0s' {1..30})"
mkdir -p "$dir" && echo precious >"$dir/notes"
dev_start dev --dir "$dir"
run dev_await dev "$dir"
check "the environment is all that a key command needs" with "$dir" "$quadhsm" key generate --type ec:P-256 --label site
check "or a command for the node" prints '^node +alpha' with "$dir" "$quadhsm" node status
check_refused "a second command on the folder is refused" 1 'in use' "$quadhsm" dev --dir "$dir"
guide_script() { # DIR: what the guide's script knows as hsm
    ln -sfn "$1" hsm && PATH=$(dirname "$quadhsm"):$PATH \
        sh -c "$(sed -n '/^```sh$/,/^```$/{/```/!p}' "$top_srcdir/doc/guides/developing.md") && quadhsm key show site"
}
check_refused "so the guide's script fails there" 1 'in use' guide_script "$dir"
check "and does not disturb the first" has_site "$dir"
process_stop dev KILL
check "SIGKILL leaves no env" soon [ ! -e "$dir/env" ]
printf '#!/bin/sh\necho "no room for a gateway" >&2\nexit 9\n' >alone/sbin/quadhsm-gateway && chmod +x alone/sbin/quadhsm-gateway
check_refused "a gateway that cannot start ends the command, which shows its log" 1 'no room for a gateway' \
    alone/bin/quadhsm dev --dir "$dir" --gateway --daemon "$bin/quadhsmd"
run rm "$dir/quadhsm-dev/gateway/token" # as after an interrupted start
dev_start dev --dir "$dir" --gateway
run dev_await dev "$dir"
check "the folder gives the same keys again" has_site "$dir"
check "a gateway is added, and the environment is all that a Transit client needs" \
    prints 'vault:v1:' transit "$dir" encrypt/kubernetes '{"plaintext": "aGk="}'
sealed=$(grep -o 'vault:v1:[^"]*' printed)
# shellcheck disable=SC2016
check "it has a socket for Kubernetes" with "$dir" sh -c 'test -S "$QUADHSM_KMS_SOCKET"'
check "and serves both clouds" clouds_answer "$dir"
threads=("/proc/$(cat "$dir/quadhsm-dev/gateway.pid")/task"/*)
check "its unit allows twice the threads of all protocols" \
    test "$(sed -n 's/^TasksMax=//p' "$top_srcdir/conf/quadhsm-gateway.service.in")" -ge $((2 * ${#threads[@]}))
gateway_env=$(grep -E 'VAULT_(ADDR|TOKEN)' "$dir/env")
kill -KILL "$(cat "$dir/quadhsm-dev/gateway.pid")"
check "the gateway can be killed" soon grep -q 'the gateway has ended' dev.log
process_signal dev USR1
check "SIGUSR1 starts it again" soon decrypts "$dir"
check "SIGINT ends the command, although a script has started it" process_stop dev INT
check "the guide's script starts the cluster and uses it" guide_script "$dir"
on_terminal() { python3 -ISc 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))' "$@"; }
# shellcheck disable=SC2016
check "a terminal is told of the cluster, and the PIN also fits cu" prints 'cluster is ready.*stops when sh ends' \
    on_terminal "$quadhsm" dev --dir "$dir" -- sh -c 'echo "$QUADHSM_PIN" | quadhsm key list --role cu --pin-file - &&
quadhsm key list --role cu --pin-file "$QUADHSM_DEV_HOME/cu.pin"'
check "all leave only the cluster and the user's files" [ "$(ls -A "$dir")" = $'notes\nquadhsm-dev' ]

# ---- a quad

run mv "$dir" quad
# The start ends when alpha is the survivor, and the other nodes have no data yet.
# shellcheck disable=SC2016
printf '#!/bin/sh\n[ "$2" != beta/node.yaml ] || exit 9\nexec "%s" "$@"\n' "$bin/quadhsmd" >alone/sbin/quadhsmd
check_refused "a start can end before the quad is complete" 1 'node beta' alone/bin/quadhsm dev --dir quad --quad -- true
dev_start dev --dir quad --quad --gateway
run dev_await dev quad
check "a folder that was moved grows to a quad with the same keys" has_site quad
check "it names four processes" [ "$(node_pids dev | wc -l)" = 4 ]
kill -KILL "$(cat quad/quadhsm-dev/alpha.pid)"
check "the gateway has its address and token again" [ "$(grep -E 'VAULT_(ADDR|TOKEN)' quad/env)" = "$gateway_env" ]
check "and goes on without a node" decrypts quad
check "a node can be killed" soon grep -q 'node alpha has ended' dev.log
check "the others take a change" soon with quad "$quadhsm" key generate --type aes:256 --label late
check "SIGTERM ends the command" process_stop dev TERM
# shellcheck disable=SC2046
check "and all nodes" soon have_ended $(node_pids dev)

for name in gamma gamma/data gamma/unlock.key co.pin so.password client client/client.key; do
    run mv "quad/quadhsm-dev/$name" aside
    check_refused "a start names the missing $name" 1 "quadhsm-dev/$name" "$quadhsm" dev --dir quad -- true
    run cp check.out refusal
    check "and says what to do" grep -E 'restore it|write it' refusal
    run mv -T aside "quad/quadhsm-dev/$name"
done
run mv quad/quadhsm-dev/gamma/unlock.key aside
ln -s unlock.key quad/quadhsm-dev/gamma/unlock.key
check_refused "a file that cannot be reached is not called missing" 1 'symbolic links' "$quadhsm" dev --dir quad -- true
run mv -T aside quad/quadhsm-dev/gamma/unlock.key
run mv quad/quadhsm-dev/client/client.crt aside
echo junk >quad/quadhsm-dev/client/client.crt
check_refused "a start names a damaged certificate" 1 'client.crt.*restore it' "$quadhsm" dev --dir quad -- true
run mv aside quad/quadhsm-dev/client/client.crt

run take_ports quad
dev_start dev --dir quad --json --gateway
run dev_await dev quad
check "when all its ports are taken, the quad moves, with the key that alpha has missed" \
    prints late with quad "$quadhsm" key list
check "the gateway follows it" decrypts quad
check "also for the clouds" clouds_answer quad
check "--json names the nodes" soon python3 -c 'import json, sys
sys.exit([node["node"] for node in json.load(open("dev.log"))["nodes"]] != ["alpha", "beta", "gamma", "delta"])'
process_stop squatter
check "the user's own folders are untouched" is_empty "$HOME"

# ---- the doctor

# shellcheck source=/dev/null
. quad/env
so_password=$QUADHSM_PASSWORD_FILE
home=$QUADHSM_DEV_HOME

restart_nodes() { # NAME...
    local name

    for name in "$@"; do
        kill -KILL "$(cat "$home/$name.pid")" && soon [ ! -e "$home/$name.pid" ] || return 1
    done
    process_signal dev USR1
    for name in "$@"; do
        soon [ -e "$home/$name.pid" ] || return 1
    done
}

run client_make shop dev
QUADHSM_CONFIG=$work/shop/client.yaml check "an application's client cannot tell all" soon doctor_finds \
    {recovery_secret,recent_backup}=lacking keys_in_backup=unknown deleted_keys=lacking second_officer=unknown third_place=lacking unlock_key=unknown
lacks=({recovery_secret,recent_backup,keys_in_backup,deleted_keys,second_officer,third_place,unlock_key}"=lacking")
check "a new quad lacks seven things" soon doctor_finds "${lacks[@]}"
check_refused "the text has each with its command" 1 '^ +quadhsm cluster token --witness' "$quadhsm" doctor
check "a recovery secret is made" cure recovery_secret 0 -
check "the keys get into a backup" cure keys_in_backup 0 -
check "a backup is copied" cure recent_backup 0 .
check "deleted keys are kept" cure deleted_keys 0 -
check "an officer is added" cure second_officer 0 ann --new-password-file "$so_password"
node_config omega north witness
run node_start omega
check "a token is made" cure third_place 0 -
check "a witness joins" cure third_place 1 - --control "$(socket omega)"
check "only the unlock keys remain" soon doctor_finds unlock_key=lacking

run officer backup secret --replace --out recovery2.txt
check "a backup for a replaced secret does not count" soon doctor_finds {recent_backup,unlock_key}=lacking
check "a new one does" cure recent_backup 0 .
run "$quadhsm" key generate --type ec:P-256 --label unsaved
check "a new key can wait for the next one" soon doctor_finds unlock_key=lacking

run mv "$home/beta/unlock.key" aside
check_refused "a missing key file is named" 1 '^lacking .*key file of beta is unreadable' "$quadhsm" doctor
check_refused "also by a rekey" 1 'present key file is missing' "$quadhsm" node rekey --control "$home/beta/control.sock" --file "$work/other.key"
run install -m 400 "$home/gamma/unlock.key" "$home/beta/unlock.key"
check_refused "so is one with another key" 1 '^lacking .*key file of beta is unreadable or was changed' "$quadhsm" doctor
check_refused "which is no wrong password for a rekey" 1 'present key file is missing or was changed' \
    "$quadhsm" node rekey --control "$home/beta/control.sock" --file "$work/other.key"
run mv -f aside "$home/beta/unlock.key"
run soon doctor_finds unlock_key=lacking

place=/dev/shm
[ "$(stat -c %d $place)" != "$(stat -c %d "$home")" ] || place=/tmp
elsewhere=$(mktemp -d $place/qh-test.XXXXXX) || give_up "$place cannot be written"
remove_elsewhere() { rm -rf "$elsewhere"; }
at_end remove_elsewhere
if [ "$(stat -c %d "$elsewhere")" != "$(stat -c %d "$home")" ]; then
    check "a key in memory gets a warning" prints 'a reboot destroys' \
        cure unlock_key 0 "$elsewhere/alpha.key" --control "$home/alpha/control.sock"
    sed -i "s|^  file: .*|  file: $elsewhere/alpha.key|" "$home/alpha/node.yaml"
    run restart_nodes alpha
    check "and does not content the doctor" soon fails_with 1 '^lacking .*reboot destroys the unlock key of alpha' "$quadhsm" doctor
else
    skip_part "unlock keys on another file system" "/dev/shm and /tmp are on that of the nodes"
fi
run soon doctor_finds unlock_key=lacking
check "shares are made" cure unlock_key.alternative 0 -
check "members may give the key" cure unlock_key.alternative 1 -
for name in alpha beta gamma delta; do
    check "$name needs no key file" soon cure unlock_key.alternative 2 - --control "$home/$name/control.sock"
    sed -i '/^  file: /d; s/^  method: .*/  method: member/' "$home/$name/node.yaml"
done
run restart_nodes alpha beta
run soon prints ' healthy: 5 of 5' "$quadhsm" status
run restart_nodes gamma delta
check "SIGUSR1 starts the nodes again, and nothing is lacking" soon doctor_finds
run mv "$home/beta/beta.tls-key" aside
check_refused "the file that opens a node's TLS key is missed too" 1 '^lacking .*key file of beta is unreadable' "$quadhsm" doctor
if [ "$(stat -c %d "$elsewhere")" != "$(stat -c %d "$home")" ]; then
    run cp -p aside "$elsewhere/beta.tls-key"
    run ln -s "$elsewhere/beta.tls-key" "$home/beta/beta.tls-key"
    check_refused "and must outlast a reboot" 1 '^lacking .*reboot destroys the unlock key of beta' "$quadhsm" doctor
fi
run mv -f aside "$home/beta/beta.tls-key"
kill -KILL "$(cat "$home/delta.pid")"
check "the doctor cannot tell about a node that is down" soon doctor_finds health=lacking {unlock_key,same_timing}=unknown
check "SIGHUP ends the command" process_stop dev HUP

finish
