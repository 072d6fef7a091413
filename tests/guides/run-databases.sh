#!/bin/bash
# doc/guides/databases.md: its scripts wrap a data key with a certificate, and unwrap it with an RSA key of the token. MariaDB
# unwraps the keys of its encrypted tables in this way at each start. Both go on while each node is killed once.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
need mariadbd mariadb mariadb-install-db
[ -e /usr/lib/mysql/plugin/file_key_management.so ] || skip "MariaDB has no file_key_management"
guides_cluster tde mysql
guide_open doc/guides/databases.md

sets_up() {
    settled guide_sh 'key generate' && guide_sh 'key request' && guide_text -encrypt >/usr/local/bin/tde-wrap &&
        guide_text -decrypt >/usr/local/bin/tde-unwrap && chmod 755 /usr/local/bin/tde-*
}

unwraps() { # SIZE
    tde-unwrap "wrapped.$1" | cmp - "key.$1"
}

wraps() { # SIZE
    head -c "$1" /dev/urandom >"key.$1" && tde-wrap "wrapped.$1" <"key.$1" && unwraps "$1"
}

# The last byte of the ciphertext comes before the 18 bytes of the tag.
is_refused() {
    cp wrapped.32 changed && byte_invert changed $(($(stat -c %s changed) - 19)) &&
        fails_with 4 'Error decrypting CMS structure' with_reasons tde-unwrap changed &&
        not grep -a 'quadhsm: C_' printed # OpenSSL says the same if the module fails
}

# The defaults write and read a log of 96 MB.
install_database() {
    printf '%s\n' '[mariadb]' innodb_{log_file_size=4M,log_buffer_size=2M,buffer_pool_size=16M} \
        >/etc/mysql/mariadb.conf.d/55-small.cnf
    rm -rf /var/lib/mysql/* && install -d -o mysql /run/mysqld && mariadb-install-db --skip-test-db --user=mysql
}

ask() { # SQL
    mariadb --batch --skip-column-names -e "$1"
}

# The clear keys are there only while the server starts.
start_database() {
    systemctl start mariadb && [ ! -e /run/mariadb-keys/keys ]
}

encrypts() {
    guide_edit && guide_text innodb_encrypt >/etc/mysql/mariadb.conf.d/60-encryption.cnf && start_database &&
        ask 'CREATE DATABASE shop; CREATE TABLE shop.cards (holder TEXT); INSERT INTO shop.cards VALUES ("Ada Lovelace")' &&
        systemctl stop mariadb && not grep -rl 'Ada Lovelace' /var/lib/mysql
}

restarts() {
    start_database && prints '^Ada Lovelace$' ask 'SELECT holder FROM shop.cards' && systemctl stop mariadb
}

check "a key, its certificate and the scripts are made" sets_up
check "a key file of 5,000 bytes comes back" wraps 5000
check "a key of 32 bytes comes back" wraps 32
check "it is under RSA-OAEP" prints 'algorithm: rsaesOaep' openssl cms -cmsout -print -inform DER -in wrapped.32
check "a changed file is refused" is_refused
check "it is unwrapped while each node is killed once" steady_outlives unwraps 32
steady_say "a data key, unwrapped"
run slot_make_not_removable
check "unwrapping waits while both nodes are gone, and goes on" steady_outlives_both unwraps 32
steady_say "a data key, both nodes gone"
check "MariaDB's keys are wrapped" guide_sh 'rand -hex'
run install_database
check "a table is encrypted on disk" encrypts
check "the table is read after a restart" restarts
[ "$failed" -eq 0 ] || finish
check "MariaDB is restarted while each node is killed once" steady_outlives restarts
steady_say "MariaDB, started and stopped"
check "a start waits while both nodes are gone" steady_outlives_both restarts
steady_say "MariaDB, both nodes gone"
run guide_sh 'rand -hex'
# InnoDB decrypts its log with the wrong key, and finds no valid record.
check_refused "with other keys the table is not read" 1 'InnoDB: (Missing FILE_CHECKPOINT|Log scan aborted)' restarts
guide_close
finish
