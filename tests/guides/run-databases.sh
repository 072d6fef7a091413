#!/bin/bash
# MariaDB with encrypted tables on a pair of nodes: the keys of file_key_management lie wrapped beside the
# database, and are unwrapped by an RSA key of the token at each start, while each node is killed once.
#
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/steady.sh
. "$(dirname "$0")/steady.sh"
# shellcheck source=tests/interop/datakey.sh
. "$(dirname "$0")/datakey.sh"
PATH=$PATH:/usr/sbin:/sbin
need mariadbd mariadb mariadb-install-db
[ -e /usr/lib/mysql/plugin/file_key_management.so ] || skip "MariaDB has no file_key_management"
start_pair
start_engine
# The defaults write and read a log of 96 MB.
small=(--innodb-log-file-size=4M --innodb-log-buffer-size=2M --innodb-buffer-pool-size=16M)

make_keys() {
    printf '1;%s\n' "$(openssl rand -hex 32)" | wrap "$work/keys.cms"
}

install_database() {
    mariadb-install-db --no-defaults --datadir="$work/data" --auth-root-authentication-method=normal \
        --skip-test-db --user="$(id -un)" "${small[@]}"
}

ask() { # SQL
    mariadb --no-defaults --user=root --socket="$work/mariadb.sock" --batch --skip-column-names -e "$1"
}

# The clear keys are there only while the server starts.
start_database() {
    local status

    unwrap "$work/keys.cms" >"$work/keys" || return 1
    process_start mariadb mariadbd --no-defaults --user="$(id -un)" --datadir="$work/data" "${small[@]}" \
        --socket="$work/mariadb.sock" --skip-networking --plugin-load-add=file_key_management \
        --file-key-management-filename="$work/keys" --innodb-encrypt-tables=FORCE --innodb-encrypt-log=ON
    process_soon mariadb ask 'SELECT 1'
    status=$?
    rm "$work/keys"
    return "$status"
}

encrypts() {
    start_database && ask 'CREATE DATABASE shop; CREATE TABLE shop.cards (holder TEXT);
        INSERT INTO shop.cards VALUES ("Ada Lovelace")' && process_stop mariadb &&
        not grep -rl 'Ada Lovelace' "$work/data"
}

restarts() {
    start_database && prints '^Ada Lovelace$' ask 'SELECT holder FROM shop.cards' && process_stop mariadb
}

check "a key and its certificate are made" makes_key
check "MariaDB's keys are wrapped" make_keys
run install_database
check "a table is encrypted on disk" encrypts
check "the table is read after a restart" restarts
[ "$failed" -eq 0 ] || finish
check "MariaDB is restarted while each node is killed once" steady_outlives restarts
steady_say "MariaDB, started and stopped"
check "a start waits while both nodes are gone" steady_outlives_both restarts
steady_say "MariaDB, both nodes gone"
run make_keys
# InnoDB decrypts its log with the wrong key, and finds no valid record.
check_refused "with other keys the table is not read" 1 'InnoDB: (Missing FILE_CHECKPOINT|Log scan aborted)' restarts
finish
