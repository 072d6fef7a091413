#!/bin/bash
# A plain quad under systemd, with approvals, shares and two gateways, loses a region. It recovers with one command, and is whole
# after a second one, while a program signs. Then all hosts are lost, and one command restores them from an SFTP server. Each
# command is killed once. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/package/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/deploy/operator.sh
. "$(dirname "$0")/../deploy/operator.sh"
address=([alpha]=10.77.0.1 [beta]=10.77.0.2 [gamma]=10.77.0.3 [delta]=10.77.0.4 [gate1]=10.77.0.8 [gate2]=10.77.0.9
    [store]=10.77.0.20)

# Kills the command when it has finished a step that matches.
killed_after() { # PATTERN ACTION [ARGUMENT...]
    process_start "$2" "$quadhsm" deploy "$2" "$file" "${@:3}" "${login[@]}"
    apply_reaches "$2" grep -Eq "^done: $1" "$work/$2.log" || return
    process_stop "$2" KILL
    [ $? -eq 137 ]
}

need curl openssl rclone
hosts_make
run ln -s known_hosts.later known_hosts
run store_prepare
describe alpha:east beta:east gamma:west delta:west gate1:gateway gate2:gateway
echo 'backups: {to: "store:backups", rclone_config: rclone.conf}' >>"$file"
run cluster_deploy
run shop_prepare
run signer_start

# ---- a region is lost, and returns

run host_off gamma delta gate2
run soon is_cut_off alpha
run soon is_cut_off beta
command=(recover --keep east --fenced 'gamma,delta' "${shares[@]}")
check "a recovery is killed" killed_after '(alpha|beta)' "${command[@]}"
run with_officers_once deploy "${command[@]}"
check "the next run gives both survivors a vote" voters 2
check "a key can be made" key_make recovered
check "the remaining gateway serves" shop_decrypts gate1
check "no signature has failed" signer_is_content

run host_on gamma delta
run host_wipe gate2
command=(replace gamma delta gate2 --yes "${consent[@]}")
check "a replacement is killed" killed_after gamma "${command[@]}"
run with_officers_once deploy "${command[@]}"
check "the next run makes the quad whole" soon is_whole
check "both gateways serve" programs_work

# dpkg replaces a library in this way.
# shellcheck disable=SC2016 # the host has the variable
run remote beta 'library=$(realpath /usr/lib/*/libcrypto.so.3) && cp $library $library.new && mv $library.new $library'
check "the status names a node on a replaced library" prints '^beta .*librar' deploy status
check "a restart is killed" killed_after . restart --yes
check "the next run finishes it" deploy restart --yes
check "no node has the old library" prints_no librar deploy status
check "or is left down or drained" is_whole
check "still no signature has failed" signer_is_content
signer_stop

# ---- all hosts are lost

check "a replaced node copies a backup to the server" remote gamma 'systemctl start quadhsm-backup'
run host_wipe "${nodes[@]}" "${gateways[@]}"
command=(restore store:backups "${recovery[@]}" "${consent[@]}" --yes)
check "a restore is killed" killed_after 'alpha: .*restore' "${command[@]}"
run with_officers_once deploy "${command[@]}"
check "the next run brings the whole cluster back" soon is_whole
check "it has the newest key" key show recovered
check "earlier clients, tokens and ciphertexts work" programs_work
check "its backups go to the server again" remote delta 'systemctl start quadhsm-backup'
finish
