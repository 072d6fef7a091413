#!/bin/bash
# A single node grows by the cures of `quadhsm doctor`, as it prints them. These are the cures that a quad never gets;
# tests/operate/run-dev.sh has the others. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
[ "$(stat -f -c %T "${TMPDIR:-/tmp}")" != tmpfs ] || TMPDIR=/var/tmp # the doctor accepts no data in memory
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/doctor.sh
. "$(dirname "$0")/../lib/doctor.sh"
need openssl
cd "$work" || exit 1
export QUADHSM_PASSWORD_FILE=$so_password

# Succeeds if the doctor's report now has this value.
doctor_says() { # PATH PATTERN
    doctor_finds >/dev/null
    doctor_field "$1" | grep -E -- "$2"
}

data_move() { # FROM TO
    node_stop alpha && mv "$1" "$2" && sed -i "s|^data: .*|data: $2|" alpha.yaml || return
    process_start alpha "$bin/quadhsmd" --config alpha.yaml
    soon "$quadhsm" node unlock --control "$2/control.sock" --passphrase-file "$so_password"
}

node_config alpha east hsm
run node_init alpha
check "a single node is offered a passphrase" soon doctor_says unlock_key.alternative.commands.0 passphrase
check "it takes one" cure unlock_key.alternative 0 - --control "$(socket alpha)" --new-passphrase-file "$so_password"
run node_stop alpha
sed -i '/^  file: /d; s/^  method: .*/  method: passphrase/' alpha.yaml
run node_start alpha
check "which unlocks it" soon node_control unlock alpha --passphrase-file "$so_password"
check "and contents the doctor" soon doctor_says unlock_key.status '^ok$'

memory=$(mktemp -d /dev/shm/qh-test.XXXXXX) || give_up "/dev/shm cannot be written"
remove_memory() { rm -rf "$memory"; }
at_end remove_memory
run data_move "$work/alpha" "$memory/alpha"
check "a data directory in memory is named" soon doctor_says unlock_key.what 'data directory of alpha is in memory'
run data_move "$memory/alpha" "$work/alpha"
check "until it is on a disk" soon doctor_says unlock_key.status '^ok$'

check "the keys need a second place" doctor_says third_place.commands.0 'cluster token --out'
node_config beta west hsm
run node_start beta
check "a token is made" cure third_place 0 -
check "an hsm node joins" cure third_place 1 - --control "$(socket beta)"
node_config rho south replica
run node_join rho
check "a replica elsewhere should vote" soon doctor_says third_place.commands.0 promote
check "it is promoted" cure third_place 0 rho --yes
check "any region may then be lost" soon doctor_says third_place.status '^ok$'

for name in ann bob cy; do
    run openssl genpkey -algorithm ed25519 -out $name.pem
done
run officer user add ann --role so --key ann.pem
run officer user add bob --role so --key bob.pem
run officer approval policy --need 2 --all
check "approvals by all officers need a spare" soon doctor_says second_officer.commands.0 'KEY'
read -ra add < <(doctor_field second_officer.commands.0 | sed 's/NAME/cy/; s/KEY/cy.pem/')
check_refused "who waits for an approval" 1 'needs 2 more' "$quadhsm" "${add[@]:1}"
id=$(grep -oE 'approval [0-9a-f]{8} needs' check.out | cut -d ' ' -f 2)
for name in ann bob; do
    run "$quadhsm" approval sign "$id" --key $name.pem --yes
done
check "is then added" "$quadhsm" "${add[@]:1}"
check "and contents the doctor" soon doctor_says second_officer.status '^ok$'
finish
