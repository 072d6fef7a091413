#!/bin/bash
# doc/guides/certificates.md and doc/guides/people.md on a machine with systemd. SoftHSM takes the place of Ann's smart card.
# shellcheck source=tests/guides/machines.sh
. "$(dirname "$0")/machines.sh"
need openssl pkcs11-tool softhsm2-util

serial() { # FILE
    openssl x509 -in "$1" -noout -serial
}

last_day() { # FILE
    date -u -d "@$(certificate_end "$1")" +%F
}

# The folder has another certificate than old.crt, and its client works.
is_renewed() { # FOLDER
    [ "$(serial "$1/client.crt")" != "$(serial old.crt)" ] && "$quadhsm" client check --config "$1/client.yaml"
}

card_make() {
    export SOFTHSM2_CONF=$work/softhsm2.conf
    mkdir card && echo "directories.tokendir = $work/card" >"$SOFTHSM2_CONF" &&
        ln -sf /usr/lib/softhsm/libsofthsm2.so "${MODULE%/pkcs11/*}/opensc-pkcs11.so" &&
        typing openssl pkey -in ann.key -out clear.key && softhsm2-util --init-token --free --label ann --pin 4711 --so-pin 4712 &&
        softhsm2-util --import clear.key --token ann --pin 4711 --label login --id 01
}

shop_logs_in() { # PASSWORD
    env -u QUADHSM_CONFIG pkcs11-tool --module "$MODULE" --token-label web --login --pin "$1" --list-objects
}

# Ends the command with Ctrl-C, once it shows the cluster's health.
screen_shell() { # SCRIPT
    process_start screen env --default-signal=INT QUADHSM_CONFIG=screen/client.yaml bash -c "$1"
    process_soon screen grep healthy screen.log && process_runs screen || return
    process_stop screen INT
    true
}

guide_open doc/guides/certificates.md
run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 400 -subj /CN=Company \
    -addext keyUsage=critical,keyCertSign -keyout hsm-ca.key -out hsm-ca.crt
node_config alpha east hsm
run node_start alpha
check "a cluster begins with the owner's authority" on alpha 'node init'
check "whose certificate verifies the first client" openssl verify -CAfile hsm-ca.crt alice/client.crt
ln -s alice admin
run soon node_is_ready alpha
run partition_make apps
check "the list of clients says when a certificate ends" prints "^alice +[0-9-]+ +$(last_day alice/client.crt) " ops 'client list'
check "the status is shown" prints '^prod +healthy' ops 'cluster status'

run client_make shop apps
cp shop/client.crt old.crt
shop=$(machine_root alpha)/etc/shop/quadhsm
mkdir "${shop%/*}" && cp -a shop "$shop"
check "a client's folder on a node is renewed" on alpha '--dir /etc/shop'
check "and works" is_renewed "$shop"
cp shop/* /etc/quadhsm
check "a client on another machine writes a request" guide_sh 'request shop'
check "the node answers it" on alpha '--csr shop.csr'
cp shop.new/{client,ca}.crt /etc/quadhsm
check "and the copied files work" is_renewed /etc/quadhsm

rm -r /etc/quadhsm
check "a new client makes its own key" guide_sh 'request till'
check "and is enrolled" ops 'enroll till'
check "without giving the key away" test ! -e till.new/client.key
cp till.new/* /etc/quadhsm
check "it works" env -u QUADHSM_CONFIG "$quadhsm" client check
guide_close
rm -r /etc/quadhsm

# The page has no order, and two of its sections add Ann in different ways.
guide_open doc/guides/people.md
check "Ann makes a key" ops genpkey
check "with a public half" ops 'openssl pkey'
check "and becomes an officer" ops '--key ann.pub'
check "she logs in with the file" prints 'passphrase of the key' ops 'web --user ann --user-key'
run card_make
types "PIN of the key's token:" 4711
check "and with a card" prints '^so +ann ' ops 'pkcs11:token'
check "root on a node lists the clients" prints '^alice ' on alpha 'client list'
check "and Ann enrolls an administrator there" on alpha ann-new
check "which works" "$quadhsm" user list --config ann-new/client.yaml --password-file "$so_password"
run officer user remove ann --role so --yes
run officer partition delete web --yes

check "an auditor is added" ops 'user add eve'
run partition_make payments
partition=payments
run key generate --type ec:P-256 --label ledger
check "she reads the trail" prints partition_create as_client shop ops 'audit list'
check "and lists the keys" prints ledger ops '--role auditor --user eve'
check "a screen is enrolled" ops 'enroll screen'
check "and shows the cluster's health" guide_in screen_shell --watch

check "Ann gets a password" ops 'quadhsm user add ann --role so'
check "and so does Bob" ops 'user add bob'
check "she gets a client" ops 'enroll ann-laptop'
check "and so does he" ops 'enroll bob-laptop'
check "the shared password is removed" ops 'user remove --role so'
check_refused "and is no longer valid" 4 password officer user list

check "Ann logs in once" as_client ann ops 'quadhsm login'
check "her next command asks for nothing" prints_no password as_client ann ops 'quadhsm partition create web'
run "$quadhsm" role init --config ann/client.yaml --partition web --role po --new-pin-file "$pins/po"
run "$quadhsm" client enroll web-shop --config ann/client.yaml --partition web --out /etc/quadhsm
check "she logs out" as_client ann ops logout
check_refused "and no login is left" 4 . as_client ann "$quadhsm" login --status

cp "$pins/po" po.pin
check "an application gets a user" ops 'user add shop'
check_refused "whose password is no PIN" 1 CKR_ shop_logs_in "$user_password"
check "until its client names the user" guide_sh 'user: shop'
check "so that it logs in" shop_logs_in "$user_password"

check "Bob is removed" ops 'user remove bob'
check_refused "and no longer logs in" 4 . as_client bob typing "$quadhsm" user list --user bob
check "his client is revoked" ops 'client revoke'
check "and gets nothing" soon fails_with 1 revoked as_client bob "$quadhsm" client check
guide_close
finish
