#!/bin/bash
# A cluster whose officers have only names and keys is backed up, lost and restored. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
recovery=(--recovery "$work/recovery.txt")
file=$work/first.qhbackup

anna() { # ARGUMENT...
    "$quadhsm" "$@" --user anna --user-key "$work/anna.pem"
}

restore() { # NODE FILE OPTION...
    "$quadhsm" cluster restore "$2" --config "$work/$1.yaml" --daemon "$bin/quadhsmd" "${@:3}"
}

run cluster_single
run app_prepare
run officer backup key --out "$work/recovery.txt"
run openssl genpkey -algorithm ed25519 -out "$work/anna.pem"
run officer user add anna --role so --key "$work/anna.pem"
run anna user remove --role so --yes
check "a backup is made" "$quadhsm" cluster backup "$file"
run disk_lose alpha
check "a cluster without a shared password is restored" restore alpha "$file" "${recovery[@]}" --yes
check "it starts" node_restart alpha
check "it has its key" soon key show key
check "its officer logs in" soon anna partition create after
finish
