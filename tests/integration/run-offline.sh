#!/bin/bash
# root runs the commands for a stopped node, whose daemon has a user of its own. The node must start after each of
# them, and clients find a restored node that has a new name. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
[ "$(id -u)" = 0 ] || skip "this needs root"
need setpriv

user=65534
home=$work/home # as /etc/quadhsm
mkdir "$home" "$work/root"
chmod 711 "$work"
chmod 700 "$work/root"
cp "$bin/quadhsmd" "$home/quadhsmd"
printf '#!/bin/sh\nexec setpriv --reuid=%s --regid=%s --clear-groups %s "$@"\n' \
    "$user" "$user" "$home/quadhsmd" >"$home/as-user"
chmod 755 "$home/as-user" "$home/quadhsmd"
chown "$user:$user" "$home"
unset LD_PRELOAD # the daemon's user may not be able to read the library

configure() { # NAME
    node_number[$1]=1
    node_daemon[$1]=$home/as-user
    node_config "$1" east hsm "unlock:" "  method: file" "  file: $home/$1.key"
    chmod 644 "$work/$1.yaml"
}
offline() { # NAME COMMAND...
    "$quadhsm" "${@:2}" --config "$work/$1.yaml" --daemon "$bin/quadhsmd"
}
restore() { offline "$1" cluster restore "$work/root/backup" --recovery "$work/root/recovery" --yes; }
restore_by_daemon() { # NAME
    sed 's/^/>\xc2\xa0/' "$work/root/recovery" | iconv -f UTF-8 -t UTF-16 |
        "$bin/quadhsmd" --config "$work/$1.yaml" --restore-cluster "$work/root/backup"
}
all_is_the_users() { # NAME
    ! find "$work/$1" "$home/$1".* ! -user "$user" | grep .
}

configure alpha
install -d -m 700 -o "$user" -g "$user" "$work/alpha"
run cluster_make alpha
run officer partition create apps
run officer backup key --out "$work/root/recovery"
run "$quadhsm" cluster backup "$work/root/backup"
run node_stop alpha

rm "$work/alpha/lock"
check "the directory is checked" offline alpha node check
check "and keeps its owner" all_is_the_users alpha
check "the node is recovered" offline alpha cluster recover --yes
check "also a second time" offline alpha cluster recover --yes
check "its files keep their owner" all_is_the_users alpha
check "and it starts" node_restart alpha
run node_stop alpha
for file in "$work/alpha/identity" "$work/alpha/nodes"; do
    chown 0 "$file" # as after a start by root
    check_refused "a start names root's ${file##*/} and the cure" 1 "$file belongs to user 0.*chown -R" \
        timeout 30 "$home/as-user" --config "$work/alpha.yaml"
    chown "$user" "$file"
done

configure second
mkdir "$work/second"
check_refused "a data directory of root is refused" 1 "with chown" restore second
check "before anything is written" rmdir "$work/second"
check "a restore makes the data directory" restore second
check "for the daemon's user" all_is_the_users second
check_refused "a finished restore is not repeated" 1 "if an earlier restore made it, start" restore second
echo >"$work/second/boot" # as if the restore had been killed before its last step
check "an interrupted restore is run again" restore second
echo >"$work/second/boot"
check "the daemon reads a recovery secret from a mail" restore_by_daemon second
check "the node starts" node_restart second
check "a client finds it at the old address, under its new name" soon prints apps "$quadhsm" partition list
run node_stop second

# The key file of a node with a passphrase is beside its configuration.
node_number[third]=1
node_config third east hsm "unlock:" "  method: passphrase"
install -m 644 "$work/third.yaml" "$home/node.yaml"
printf 'a passphrase of root' >"$work/root/passphrase"
run "$quadhsm" cluster restore "$work/root/backup" --recovery "$work/root/recovery" --config "$home/node.yaml" \
    --daemon "$bin/quadhsmd" --passphrase-file "$work/root/passphrase" --yes
rm "$home/third.tls-key"
printf '\xef\xbb\xbf%s\r\n' "$(cat "$work/root/passphrase")" >"$work/root/from-windows"
check "a lost key file is restored" "$bin/quadhsmd" --config "$home/node.yaml" --restore-tls-key "$work/root/from-windows"
check "for the daemon's user, too" all_is_the_users third
finish
