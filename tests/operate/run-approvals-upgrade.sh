#!/bin/bash
# Approvals are open while a node is upgraded from the second release, and while it goes back. A witness stays old, so
# the format stays as it is. Each build's command shows and signs the texts of the other build. Ends with
# "N passed, N failed".
#
# Not on production.sh: one node changes its build, and the scenario signs with the command of each build.
set -u
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
released_find 4bab16c || skip "$released"
old=$released/quadhsm

runs() { # NODE FOLDER
    node_daemon[$1]=$2/quadhsmd
    node_command[$1]=$2/quadhsm
}

# A change shows that the node has a majority again.
move() { # FOLDER
    node_stop alpha
    runs alpha "$1"
    node_restart alpha && soon key generate --type aes:256 --label "moved-$((++moves))"
}
moves=0

as() { "$quadhsm" "${@:2}" --user "$1" --user-key "$work/$1.pem"; } # NAME ARGUMENT...

# The command has to wait for an approval, whose id is then in $id.
waits() { # COMMAND...
    ! "$@" >"$work/waits" 2>&1 || return 1
    id=$(sed -n 's/.*approval \([0-9a-f]\{8\}\) needs.*/\1/p' "$work/waits")
    [ -n "$id" ] || { cat "$work/waits" && return 1; }
}

approve() { # SIGNING_COMMAND COMMAND...
    waits "${@:2}" && "$1" approval sign "$id" --key "$work/ben.pem" --yes
}

is_whole() { # COMMAND...: it prints all letters of the long label, and the end of the sentence
    "$@" >"$work/whole" && [ "$(grep -o xa4 "$work/whole" | wc -l)" = 700 ] && grep -q parameters "$work/whole"
}

export_key() { # LABEL
    rm -f "$work/wrapped"
    key export --wrapped --label "$1" --wrapping-key "$work/rsa.pub" --out "$work/wrapped"
}

node_config alpha east hsm
node_config omega north witness
runs alpha "$released"
runs omega "$released"
run cluster_make alpha omega
run partition_make apps
for name in anna ben; do
    run openssl genpkey -algorithm ed25519 -out "$work/$name.pem"
    run officer user add $name --role so --key "$work/$name.pem"
done
openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 2>/dev/null | openssl pkey -pubout -out "$work/rsa.pub"
long=$(printf '\xc3\xa4%.0s' {1..700})
run key generate --type aes:256 --label 'a "key"' --extractable
run key generate --type aes:256 --label "$long" --id 77 --extractable
run officer partition create one
run officer partition create two
run officer approval policy --needed 1

check "this build's command signs a text of the release" approve "$quadhsm" as anna partition delete one --yes
check "also that of an export" approve "$quadhsm" export_key 'a "key"'
check_refused "the release cannot bind a token" 1 'must run the new version' as anna cluster token --node beta
run move "$bin"
check "after the upgrade another officer cannot take the approval" waits as ben partition delete one --yes
check "its asker can" as anna partition delete one --yes
check "the export is still approved" export_key 'a "key"'

check "the release's command shows and signs a new text" prints 'delete the partition "two"' \
    approve "$old" as anna partition delete two --yes
check "it shows a long one to its end" is_whole approve "$old" export_key 77
check "and lists both" prints 'allows once: delete the partition "two"' "$old" approval list
run move "$released"
check "the release accepts the approval of the newer node" as anna partition delete two --yes
check "and that of the export" export_key 77
finish
