#!/bin/bash
# The TLS keys of nodes on their disks: never in clear, opened by a key file outside the data directory.
# A locked node and a witness find their peers after a restart without an operator. A copy of a data
# directory without the key file does not start and says why. Certificates are renewed in time. Ends with
# "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

printf 'open sesame, please\n' >"$work/passphrase"
printf 'open barley, please\n' >"$work/other"
chmod 600 "$work/passphrase" "$work/other"
by_passphrase=('unlock:' '  method: passphrase')

join_by_passphrase() { # NAME
    node_start "$1" &&
        "$quadhsm" cluster token --password-file "$so_password" >"$work/token" &&
        node_control join "$1" --token-file "$work/token" --passphrase-file "$work/passphrase"
}
is_private() { [ "$(stat -c %a "$1")" = 400 ]; } # FILE
one_leads() { node_leads alpha || node_leads beta; }
unlock() { node_control unlock "$1" --passphrase-file "$work/passphrase"; } # NAME
refuses() { # PATTERN FILE: the daemon ends by itself with this text in its log
    timeout 60 "$bin/quadhsmd" --config "$2" >"$work/refusal" 2>&1
    [ $? -eq 1 ] && grep -E -- "$1" "$work/refusal"
}

node_config alpha east hsm "${by_passphrase[@]}"
node_config beta east hsm "${by_passphrase[@]}"
node_config gamma east hsm
node_config omega north witness
node_start alpha
check "a node with a passphrase" node_control init alpha --cluster test --admin admin --out "$work/admin" \
    --password-file "$so_password" --passphrase-file "$work/passphrase"
check "a second one" join_by_passphrase beta
check "a partition" partition_make apps
check "a key" key generate --type ec:P-256 --label ec

# --- a power failure, and nobody there
run nodes_catch_up alpha beta
node_kill alpha beta
node_start alpha
node_start beta
check "after a restart of both, one leads" wait_for 20 one_leads
check "while alpha is locked" soon node_is alpha locked
check "and beta, too" soon node_is beta locked
check "alpha is unlocked" unlock alpha
check "beta is unlocked" unlock beta
check "the key is there" key show ec

# --- every kind of node
check "a node with a key file joins" node_join gamma
check "a witness joins" node_join omega
for node in alpha beta gamma omega; do
    check "the TLS key of $node is sealed" tls_key_is_sealed "$node"
    check "and nowhere in its directory" not has_private_key "$work/$node"
done
check "the search finds a private key where there is one" has_private_key "$work/admin"
for file in alpha.tls-key gamma.key omega.tls-key; do
    check "$file is private" is_private "$work/$file"
done
check "a node with a key file has no second one" not test -e "$work/gamma.tls-key"
node_kill omega
check "the witness comes back" node_start omega
check "and follows" wait_for 20 grep -q 'following' "$work/omega.log"

# --- stolen copies of data directories
mkdir "$work/thief"
for node in alpha gamma omega; do
    node_stop "$node"
    cp -a "$work/$node" "$work/thief/$node"
    sed "s#$work/$node#$work/thief/$node#" "$work/$node.yaml" >"$work/thief/$node.yaml"
done
check "a copy of alpha does not start" refuses 'thief/alpha.tls-key.*restore the file' "$work/thief/alpha.yaml"
check "a copy of gamma does not start" refuses 'thief/gamma.key.*needs the key file' "$work/thief/gamma.yaml"
check "a copy of omega does not start" refuses 'thief/omega.tls-key.*join as a new node' "$work/thief/omega.yaml"

# --- a key file that is lost, exchanged or open to others
mv "$work/alpha.tls-key" "$work/alpha.away"
cp -a "$work/beta.tls-key" "$work/alpha.tls-key"
check "another node's key file is refused" refuses 'another one.*--restore-tls-key' "$work/alpha.yaml"
rm -f "$work/alpha.tls-key"
cp "$work/alpha.away" "$work/alpha.tls-key"
chmod 440 "$work/alpha.tls-key"
chgrp 4000 "$work/alpha.tls-key" 2>/dev/null || chmod 404 "$work/alpha.tls-key" # only root can choose any group
check "so is one that others may read" refuses 'chmod 0400' "$work/alpha.yaml"
rm -f "$work/alpha.tls-key"
check_refused "a wrong passphrase makes no new one" 1 "wrong" \
    "$bin/quadhsmd" --config "$work/alpha.yaml" --restore-tls-key "$work/other"
check "the right one does" "$bin/quadhsmd" --config "$work/alpha.yaml" --restore-tls-key "$work/passphrase"
check "alpha starts" node_start alpha
check "and is unlocked" unlock alpha
check "with its key" key show ec
check_refused "a witness has no passphrase" 1 "join as a new node" \
    "$bin/quadhsmd" --config "$work/omega.yaml" --restore-tls-key "$work/passphrase"

# --- certificates that are renewed. This daemon renews them after seconds instead of two years.
renewing=$bin/tests/integration/quadhsmd-renewing
serial() { # NODE: of the certificate that clients see
    openssl s_client -connect "$net.${node_number[$1]}:7600" -alpn quadhsm-client/1 </dev/null 2>/dev/null |
        openssl x509 -noout -serial
}
has_new_serial() { [ "$(serial alpha)" != "$before" ]; }
node_stop alpha
node_daemon[alpha]=$renewing
node_daemon[omega]=$renewing
node_start alpha
before=$(serial alpha)
check "clients see a certificate" test -n "$before"
check "alpha is unlocked with a certificate that is due" unlock alpha
check "clients see a new one without a restart" wait_for 10 has_new_serial
check "the witness comes back" node_start omega
check "and has its own renewed by another node" wait_for 10 grep -q 'certificate of this witness is renewed' "$work/omega.log"
check "gamma trusts the new certificate" node_restart gamma
check "and the cluster works" wait_for 20 key generate --type ec:P-256 --label renewed
run nodes_catch_up alpha beta gamma
check "also at the next start of alpha" node_stop alpha
node_start alpha
check "which opens the same TLS key" unlock alpha
check "and has the new key" key show renewed
finish
