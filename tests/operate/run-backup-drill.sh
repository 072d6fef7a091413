#!/bin/bash
# A drill checks keys of each type and state beside a running node, finds a pair that does not match, and leaves nothing
# behind, however it ends. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
need openssl pkcs11-tool setsid
module=$bin/.libs/libquadhsm-pkcs11.so
file=$work/good.qhbackup
scratch=$work/scratch
options=(--recovery "$recovery_secret" --daemon "$bin/quadhsmd")

drill() { # BACKUP OPTION...
    TMPDIR=$scratch "$quadhsm" backup drill "$@" "${options[@]}"
}

piped() {
    drill - < <(cat "$file")
}

nothing_is_left() {
    [ -z "$(ls -A "$scratch")" ]
}

write_half() { # privkey|pubkey OPTION...: of a new key, always with the same id
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 | openssl pkey -outform DER -out "$work/half" "${@:2}" &&
        pkcs11-tool --module "$module" --token-label apps --login --pin "$(cat "$pins/co")" \
            --write-object "$work/half" --type "$1" --id 0a --label 'odd "one"'
}

has_ended() { # PID
    ! grep -qs '^State:.[^Z]' "/proc/$1/status"
}

has_no_socket() { # PID
    prints_no 'socket:' ls -l "/proc/$1/fd"
}

# Starts a drill whose node cannot end, because its report goes to a full pipe. Sets node to its process id.
drill_hold() {
    TMPDIR=$scratch process_start drill setsid "$quadhsm" backup drill "$file" --recovery "$recovery_secret" --daemon "$work/held"
    process_soon drill compgen -G "$scratch/*/drill.counters" && node=$(cat "$work/held.pid")
}

drill_result() {
    local status=0

    process_wait drill || status=$?
    cat "$work/drill.log"
    return "$status"
}

mkdir "$scratch"
run cluster_single
run officer backup keep 7d
run partition_make apps
run partition_make old
for type in rsa:2048 ec:P-224 ec:P-521 ec:secp256k1 ec:brainpoolP256r1 ed25519 ed448 x25519 x448 aes:256 hmac:256; do
    run key generate --type "$type" --label "${type/:/-}"
done
run key generate --type ec:P-256 --name named
run key rotate named
run key disable named
run approved key generate --type ec:P-256 --label marked --approval
run key generate --type ec:P-256 --label gone
run approved key destroy gone --yes
run officer partition rules old --legacy on
run openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:1024 -out "$work/weak.pem"
partition=old run key import "$work/weak.pem" --label weak
run officer partition delete old --force --yes
run "$quadhsm" backup create "$file"

check "a drill passes without a PIN or an officer" prints "^the drill has passed" drill "$file"
cp "$work/printed" "$work/report"
check "the report has the file's hash" grep -E "^SHA-256 +$(sha256sum <"$file" | cut -c-64)$" "$work/report"
check "and its origin" grep "the recovery secret proves its origin" "$work/report"
check "it counts objects, keys, pairs and the trash" grep -E "^apps +27 +14 +12 +2 +0$" "$work/report"
check "also of a deleted partition" grep -E "^old \(deleted\) +2 +1 +1 +0 +0$" "$work/report"
check "the backup can come from a pipe" prints "$(grep ^SHA-256 "$work/report")" piped
check "the report is also JSON" prints '"passed": true' drill "$file" --json
check_refused "another cluster's audit key is refused" 1 "did not make" drill "$file" --public-key "$(printf %064d 1)"

run write_half privkey
run write_half pubkey -pubout
run "$quadhsm" backup create "$work/bad.qhbackup"
check_refused "a pair that does not match is named" 1 '^FAILED: partition apps, .*odd "one".* does not match' \
    drill "$work/bad.qhbackup"
check_refused "also as JSON" 1 '"passed": false' drill "$work/bad.qhbackup" --json
check "these drills have left nothing" nothing_is_left

# ---- a drill that is killed

mkfifo "$work/full"
cat >"$work/held" <<END
#!/bin/sh
echo \$\$ >'$work/held.pid'
exec 1<>'$work/full'
dd if=/dev/zero of='$work/full' oflag=nonblock bs=4096 2>/dev/null
exec '$bin/quadhsmd' "\$@"
END
chmod +x "$work/held"

run drill_hold
check "the node's unlock key is not on the disk" prints '^/proc/self/fd/' readlink "$scratch"/*/unlock.key
check "nor is its TLS key in clear" not files_have "PRIVATE KEY" "$scratch"
# ls fails on a descriptor that a running node closes meanwhile.
kill -STOP "$node"
pid_await_leaving "$node" RSD
if ls -l "/proc/$node/fd" >/dev/null 2>&1; then # Only root may look.
    check "it has no socket" has_no_socket "$node"
fi
kill -KILL "$node"
check_refused "the end of the node fails the drill" 1 "signal 9" drill_result
check "and leaves nothing" nothing_is_left
for signal in TERM KILL; do
    run drill_hold
    process_stop drill "$signal"
    check "SIG$signal for the command ends the node" soon has_ended "$node"
    check "and leaves nothing" soon nothing_is_left
done
run drill_hold
kill -KILL -- "-${process_pid[drill]}"
check "nor does SIGKILL for the process group" soon nothing_is_left
check "the real node works as before" key generate --type aes:256 --label after
finish
