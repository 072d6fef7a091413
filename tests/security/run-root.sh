#!/bin/bash
# What root on a node's machine gets. A node that is locked has no key, PIN or password in its memory. An unlocked one
# has the keys that it uses, so root there has them, too. Needs root, or the right to read other processes. Ends with
# "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/security/lib.sh
. "$(dirname "$0")/lib.sh"
need pkcs11-tool /usr/bin/python3

printf 'open sesame, please\n' >"$work/passphrase"
printf '%s' 'open sesame, please' >"$work/passphrase.bytes"
head -c 18 /dev/urandom | base64 >"$so_password" # a text that no program has by itself
printf '%s' "$(cat "$so_password")" >"$work/password.bytes"
chmod 600 "$work/passphrase"
in_memory() { "$search" "$1" --pid "${node_pid[alpha]}"; } # FILE

node_config alpha east hsm 'unlock:' '  method: passphrase'
run node_start alpha
run node_control init alpha --cluster test --admin admin --out "$work/admin" --password-file "$so_password" \
    --passphrase-file "$work/passphrase"
run treasure_make
in_memory "$treasure" >"$work/seen"
[ $? -ne 77 ] || skip "memory cannot be searched here"
check "an unlocked node has the key that it uses in its memory" grep found "$work/seen"
check_refused "but not the officer's password, which it checked" 1 none in_memory "$work/password.bytes"
check_refused "nor the passphrase" 1 none in_memory "$work/passphrase.bytes"

# --- other users of the machine, for whom the way to the socket is open here
as_nobody() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
connects() { # as whom the command before it says
    "$@" /usr/bin/python3 -c 'import socket, sys
socket.socket(socket.AF_UNIX).connect(sys.argv[1])' "$(socket alpha)"
}
if [ "$(id -u)" = 0 ]; then
    chmod 711 "$work" "$work/alpha"
    check "root opens the control socket" connects env
    check_refused "other users do not" 1 'PermissionError' connects as_nobody
    check_refused "nor do they read the node's memory" 1 'Permission denied' \
        as_nobody head -c 1 "/proc/${node_pid[alpha]}/environ"
    chmod 700 "$work" "$work/alpha"
else
    skip_part "what other users may do" "it needs root"
fi
check "the daemon filters its own system calls" grep -E '^Seccomp:\s+2$' "/proc/${node_pid[alpha]}/status"
check "a crash leaves no memory on the disk" grep -E 'Max core file size +0 +0 ' "/proc/${node_pid[alpha]}/limits"

# --- a node that waits for its passphrase
run node_stop alpha
run node_start alpha
run soon node_is alpha locked
for file in "$treasure" "$work/password.bytes" "$work/passphrase.bytes"; do
    check_refused "a locked node has nothing of ${file##*/}" 1 none in_memory "$file"
done
check_refused "and uses no key" 1 locked key list
printf 'open barley, please\n' >"$work/other"
check_refused "root cannot unlock it without the passphrase" 4 wrong node_control unlock alpha --passphrase-file "$work/other"
check "whoever has the passphrase can" node_control unlock alpha --passphrase-file "$work/passphrase"
check "then the key works" soon treasure_use
check "and is in the memory again" in_memory "$treasure"
finish
