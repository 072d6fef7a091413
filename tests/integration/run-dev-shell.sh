#!/bin/bash
# The shell of `quadhsm dev`: doc/try.md, `dev stop` and `dev start`, the status pages, and each command without a
# PIN. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"

need curl openssl pkcs11-tool python3 setsid

export XDG_RUNTIME_DIR=$work
cd "$work" || exit 1

page() { curl -sSf --noproxy '*' "$1"; }

# Runs a command of doc/try.md in the environment of its shell.
# shellcheck source=/dev/null
try() (. hsm/env && guide_sh "$@") # WORDS

# The status ends with 5 without a quorum.
status_is_as_shown() { # WORDS OF THE PAGE'S LINE
    local line

    line=$(grep -F -- "$1" "$top_srcdir/doc/try.md") || return 1
    try 'quadhsm status' >status
    grep -xF -- "$line" status || { cat status && return 1; }
}

# ---- doc/try.md, in a folder of a release that had neither a witness nor pages

run "$quadhsm" dev --dir hsm -- "$quadhsm" key generate --type aes:256 --name old
run rm hsm/quadhsm-dev/alpha.page.json
run cp "$top_srcdir/README.md" .
run mkdir build
guide_open doc/try.md
# The first command would build the tree in build/, and pass its further options to `quadhsm dev`.
first=$(guide_block "$top_srcdir/doc/try.md" 'Start a cluster' | head -n 1)
# shellcheck disable=SC2086 # the options are words
process_start try "$quadhsm" dev --dir hsm ${first#scripts/quickstart --shell }
run process_soon try grep -q '^Ctrl-C' try.log
guide_done "$first"
guide_place='Start a cluster'
check "the cluster is healthy, as the page shows" soon status_is_as_shown 'healthy: '
guide_place=Sign
for words in 'key generate' 'key public' 'key sign' pkcs11-tool; do
    check "signing: $words" try "$words"
done
check "OpenSSL accepts the command's signature" prints '^Verified OK$' try 'signature build/first.sig'
check "and that of the module" prints '^Verified OK$' try 'signature build/module.sig'
guide_place='Lose a region'
for words in 'dev stop' 'key sign' 'key generate'; do
    check "without a region: $words" try "$words"
done
check "it is degraded, as the page shows" soon status_is_as_shown 'degraded: '
guide_place='Lose the majority'
check "a third node is stopped" try 'dev stop'
check "the last data node signs" try 'key sign'
check_refused "but makes no key" 5 'changes wait' try 'key generate'
guide_done 'quadhsm key generate late'
check "it has no quorum, as the page shows" soon status_is_as_shown 'no quorum: '
guide_done 'quadhsm status'
check "the nodes start again" prints 'stopped: none' try 'dev start'
check "the list has the key of the outage" prints ' meanwhile ' try 'key list'
check "but not the refused one" not grep ' late ' printed
guide_place='Undo a mistake'
for words in 'backup secret' 'backup create' 'key destroy' restore-key; do
    check "undoing: $words" try "$words"
done
check "the trail has the key's destruction" prints 'destroy' try 'audit list'
guide_place=
check_refused "the doctor objects" 1 '^cluster dev is not ready for production$' try doctor
guide_done 'quadhsm doctor'
check "the cluster ends" process_stop try
guide_close

# ---- stopping and starting

check "its end leaves no socket for orders" not test -e hsm/quadhsm-dev/dev.sock
check_refused "dev stop needs a cluster" 2 'DIR/env' "$quadhsm" dev stop east
check_refused "that runs" 1 'no cluster is ready' "$quadhsm" dev stop east --dir hsm
# Two nodes cannot have one port, so all must move.
run python3 -c 'import json, sys
layout = json.load(open(sys.argv[1]))
layout["ports"][1] = layout["ports"][0]
json.dump(layout, open(sys.argv[1], "w"))' hsm/quadhsm-dev/layout.json
process_start dev "$quadhsm" dev --dir hsm
run process_soon dev grep -q '^Ctrl-C' dev.log
# shellcheck source=/dev/null
. hsm/env
check "the witness stays, also with new ports" soon prints ' healthy: 5 of 5' "$quadhsm" status
check "so do the keys" "$quadhsm" key show old
check "the command prints the page of its environment" grep -qx "status page: $QUADHSM_DEV_PAGE" dev.log
check_refused "an unknown name gets the known ones" 2 'witness\) or a region \(east, west, north' "$quadhsm" dev stop alpha south
check "and stops nothing" prints '^node +alpha' "$quadhsm" node status
check "a region is stopped" "$quadhsm" dev stop east
check "the status names it" soon prints 'region east unreachable' "$quadhsm" status
check "so does the page" soon prints 'region east' page "$QUADHSM_DEV_PAGE"
check "node status asks a node that runs" prints '^node +gamma' "$quadhsm" node status
check "the answer names another page when that one goes" prints '^status page of gamma: ' "$quadhsm" dev stop delta witness
check "which works" page "$(grep -o 'http://.*' printed)"
check "the last node signs" "$quadhsm" key sign release --in README.md --out last.sig
check "all nodes can be stopped" prints '"running": \[\]' "$quadhsm" dev stop west --json
check "one starts without a majority" prints '^running: beta;' "$quadhsm" dev start beta
run mv "$QUADHSM_DEV_HOME/alpha/node.yaml" aside
check_refused "a node that cannot start shows its log" 1 'alpha/node.yaml' "$quadhsm" dev start alpha
run mv aside "$QUADHSM_DEV_HOME/alpha/node.yaml"
check "another shell starts the others" prints 'stopped: none' env -u QUADHSM_DEV_HOME "$quadhsm" dev start --dir hsm
check "and the cluster heals" soon prints ' healthy: 5 of 5' "$quadhsm" status

# ---- no command asks for a PIN

mkdir copies && echo 'a chosen secret' >chosen
run openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out own.pem
run openssl genpkey -algorithm rsa -pkeyopt rsa_keygen_bits:2048 -out rsa.pem
run openssl pkey -in rsa.pem -pubout -out rsa.pub

# The rows run in this order, and each must succeed. A row with "|" must print these words instead, which follow any login.
mapfile -t rows <<'END'
status | voters
doctor | lacking
cluster status
cluster check | QUADHSM
cluster exposure
cluster format
cluster limits --partitions 20
cluster monitor on
cluster repair
cluster stolen
cluster token --out token
cluster transfer gamma | gamma
cluster unlock-policy
cluster unlock-shares --need 2 --of 2 --out shares
backup secret --out recovery --replace
backup handed-out 7YQ2-M0FJ | this is neither
trash keep 7d
backup create backup
backup record backup
backup copy copies
backup restore-key backup old --partition dev --recovery recovery | still has it
backup restore-partition backup dev --recovery recovery --yes
client enroll shop --partition dev --out shop
client grant shop --partition dev --role cu --yes
client deny shop --partition dev --role co --yes
client list
client renew shop --dir shop
client revoke shop --yes
gateway create gw --serve transit --host localhost --make-certificate --out gw
gateway connect app --for transit --role cu --gateway gw --host localhost --token
gateway reassign --gateway gw | no user of the partition waits
credential add app --role cu --token
credential list
credential remove 5f1c0a9e7b3d2468 --yes | no credential with this id
issuer add ci --url https://localhost --refresher dev
issuer change ci --session-lifetime 2h
issuer list
issuer remove ci --yes
user add ann --role co --new-password-file chosen
user gateways app --role cu --gateway gw
user list --partition dev
user reset ann --role co --new-password-file chosen
user passwd ann --role co --password-file chosen --new-password-file chosen
user unlock ann --role co
rights set ann --role co --unlimited --yes
rights grant app encrypt old --role cu --yes
rights list
rights explain app encrypt old --role cu
rights who old
rights revoke app encrypt old --role cu --yes
user remove ann --role co --yes
role unlock --role cu
role passwd --role cu --new-pin-file hsm/quadhsm-dev/cu.pin --yes
role init --role cu --new-pin-file hsm/quadhsm-dev/cu.pin --yes
role reset --recovery recovery --new-password-file hsm/quadhsm-dev/so.password
login --role po --partition dev
logout
key generate --type aes:256 --label data
key import own.pem --label own
key list --role cu
key show own
key name data
key rotate data
key versions data
key set data --rotate-every 90d
key tag data --set owner=me
key disable data
key enable data
key state data:v1 compromised --yes
key encrypt data --in chosen --out sealed
key decrypt data --in sealed
key sign own --in chosen --out own.sig
key verify own --in chosen --signature own.sig
key public own
key request own --subject /CN=own
key uri own
key export own --public --out own.pub
key restrict own --yes
key wrapping-key --out wrapping.pub
key trust rsa.pub --label escrow
key trusted
key distrust escrow
key destroy own --yes
trash list
trash restore own
key destroy own --yes
trash purge own --yes
approval ask release --uses 1 --within 1h | approvals are off
approval list
approval show 3f2a90c1 | no such approval
approval sign 3f2a90c1 --key own.pem --yes | no such approval
approval refuse 3f2a90c1 --key own.pem --yes | no such approval
approval cancel 3f2a90c1 | no such approval
approval policy
audit key
audit list
audit export trail
bench --threads 1 --seconds 1
support --out bundle --config hsm/quadhsm-dev/alpha/node.yaml --log hsm/quadhsm-dev/alpha.log
node status
node show-admin | in a cluster already
node clear-crashes
node unlock | unlocked already
node rekey --method file
node init --cluster other --admin ann --out ann | belongs to a cluster
node join --token-file token
node drain beta
node undrain beta
node demote beta --yes
node promote beta --yes
cluster prefer west east
node remove nobody --yes | no node of this name
node replace nobody --yes | no node of this name
zeroize key data --whole --yes
partition create other
partition rules dev --login 1h
partition rules dev --role po
partition delete other --yes
trash list-partitions
trash restore-partition other
partition delete other --yes
trash purge-partition other --yes
partition reset dev --yes
zeroize partition mine --confirm mine
cluster freeze
zeroize node | destroys node alpha
zeroize cluster --confirm dev
END
# These act on the hosts of a deploy file or on another token, whose secrets are the user's own.
exempt='^(deploy|migrate) '

rows_cover_all() {
    local command

    while read -r command; do
        # shellcheck disable=SC2086 # a group and a name
        [[ $command =~ $exempt || ! $("$quadhsm" $command --help) =~ $'\n  --'(pin-file|password-file|control)\  ]] ||
            printf '%s\n' "${rows[@]}" | grep -qE "^$command( |\$)" || { echo "$command has no row" && return 1; }
    done < <("$quadhsm" help --all | awk '$1 == "quadhsm" { print $2, ($3 ~ /^[a-z]/ ? $3 : "") }')
}

# Without a terminal, a command that would ask for a PIN fails.
needs_no_pin() { # ROW
    # shellcheck disable=SC2086 # the command is words
    setsid -w "$quadhsm" ${1% | *} >said 2>&1 && [[ $1 != *' | '* ]] && return
    cat said
    [[ $1 == *' | '* ]] && grep -q -- "${1#* | }" said
}

check "each command that can log in or use a node's socket has a row" rows_cover_all
run setsid -w "$quadhsm" partition create mine
run setsid -w "$quadhsm" role init --partition mine --role po --new-pin-file chosen
check_refused "the PIN of po is not tried in another partition" 1 'no terminal' setsid -w "$quadhsm" trash list --partition mine
run setsid -w "$quadhsm" role init --partition mine --role co --pin-file chosen --new-pin-file chosen
for _ in 1 2 3 4 5; do
    run fails_with 4 'with QUADHSM_PIN_FILE' "$quadhsm" key list --partition mine
done
check_refused "that of co cannot lock it" 2 'could lock co here' "$quadhsm" key list --partition mine
check "a file of the user's own counts in each partition" env QUADHSM_PIN_FILE=chosen setsid -w "$quadhsm" key list --partition mine
check "an empty trash says that it is off" prints 'the trash is off' "$quadhsm" trash list
check_refused "so does a key that is not in it" 1 'the trash is off' "$quadhsm" trash restore gone
for row in "${rows[@]}"; do
    check "$row" needs_no_pin "$row"
done
finish
