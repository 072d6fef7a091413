#!/bin/bash
# A pair is backed up while an application signs, and loses both disks. The cluster starts again on a new
# machine from the backup, a second node joins, and the application's key signs with the old certificate.
# Damaged and foreign files are refused. A partition and a key are also restored one by one. Runs the commands
# of doc/guides/trash.md and doc/guides/backup.md. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
recovery=(--recovery "$work/recovery.txt")
file=$work/monday.qhbackup
folder=$work/backups

mode_is() { # MODE FILE
    [ "$(stat -c %a "$2")" = "$1" ]
}

many() { # COUNT: makes keys many-0 and so on in partition web
    "$bin/tests/integration/qh-keys" --partition web --pin-file "$pins/co" --count "$1"
}

objects() { # PARTITION COUNT
    prints "\"object_count\": $2|\"objects\": $2|^$1 +.* $2 " "$quadhsm" partition list
}

on_node() { # NAME ARGUMENT...: a backup without any client, as a timer makes it
    env -u QUADHSM_CONFIG "$quadhsm" cluster backup "${@:2}" --control "$(socket "$1")"
}

# The machines of the guide are this one, and its users are the one who runs the scenario.
ssh() { # HOST COMMAND
    mkdir -p "$work/$1" && (cd "$work/$1" && sh -c "$2")
}

sudo() { # -u USER COMMAND...
    unset QUADHSM_CONFIG
    "${@:3}"
}

# Starts the node, or does once what the timer's service does. tests/package/run-package.sh has the real systemd.
systemctl() { # ARGUMENT...
    case $* in
    'restart quadhsmd') node_start alpha ;;
    'enable --now quadhsm-backup.timer')
        mkdir "$work/daily" && env -u QUADHSM_CONFIG QUADHSM_BACKUPS="$work/daily" QUADHSM_KEEP=14 sh -c "$(
            sed -n "s|/run/quadhsm/control.sock|$(socket beta)|; s|^ExecStart=@bindir@|$bin|p" "$top_srcdir/conf/quadhsm-backup.service.in")"
        ;;
    *) return 1 ;;
    esac
}

# A node that a subshell had started would end with it.
in_this_shell() { # SCRIPT
    local -

    eval "$1"
}

change_byte() { # FROM TO OFFSET
    cp "$1" "$2" && byte_invert "$2" "$3"
}

restore() { # FILE OPTION...
    "$quadhsm" cluster restore "$1" --config "$work/alpha.yaml" --daemon "$bin/quadhsmd" "${@:2}"
}

app_signs_again() {
    app_ask && [ "$app_made" -gt "$signed" ]
}

sign_once() {
    "$bin/tests/integration/qh-client" --config "$work/admin/app.yaml" --partition apps --pin-file "$pins/cu" \
        --label key --once
}

production_without recovery # the scenario makes the secret
run cluster_pair
run app_prepare
run partition_make web
run many 130
run client_make www web
run app_start

guide_open doc/guides/trash.md
check "a period is chosen" guide officer 'trash keep'
check "a partition is deleted" guide officer 'partition delete '
check "it is among the deleted ones" soon prints "^web +130" guide "$quadhsm" 'trash list-partitions'
check "it comes back" prints "130 keys" guide officer 'trash restore-partition'
guide_close

guide_open doc/guides/backup.md
guide_value=([/var/backups/quadhsm]=$folder [/run/quadhsm/control.sock]=$(socket beta) [signing]=many-7 [payments]=web)

check_refused "without a recovery secret there is no backup" 1 "quadhsm backup secret" "$quadhsm" cluster backup "$file"
check "nothing is left of it" test ! -e "$file"
check "the recovery secret is made" guide officer 'backup secret'
check "only its owner may read it" mode_is 600 "$work/recovery.txt"
check_refused "its file is not overwritten" 1 "recovery.txt: it exists already, and nothing" \
    officer backup secret --replace --out "$work/recovery.txt"
check_refused "a second one only replaces it on demand" 1 "--replace" officer backup key --out "$work/other.txt"
check "and leaves no file" test ! -e "$work/other.txt"
check "the cluster says which one it is" prints "recovery secret +[0-9A-Z]{4}-" "$quadhsm" backup show
check "a backup is made" prints "only the recovery secret" guide "$quadhsm" 'create monday'
check "only its owner may read it" mode_is 600 "$file"
check_refused "it is not overwritten" 1 "nothing is overwritten" "$quadhsm" cluster backup "$file"
run guide "$quadhsm" pipefail
check "one goes through a pipe" guide "$quadhsm" '| ssh'
check "and arrives whole" "$quadhsm" backup verify "$work/vault/monday.qhbackup"
run guide_in in_this_shell 'systemctl enable'
check "the timer's command makes one" "$quadhsm" backup verify "$work"/daily/*.qhbackup
run guide "$quadhsm" 'install -d' quadhsm="$(id -un)"
check "a node makes one on its control socket" guide "$quadhsm" sudo
check "and another one, in place of the first" prints "removed test-" on_node beta "$folder" --keep 1
check "one is left" test "$(find "$folder" -name '*.qhbackup' | wc -l)" = 1
check_refused "other clients may not" 1 "administrators" env QUADHSM_CONFIG="$work/www/client.yaml" "$quadhsm" cluster backup "$work/www.qhbackup"
app_tell "backups were made"

check "without the secret the file is found whole" prints "the file is whole. Only the secret" "$quadhsm" backup verify "$file"
check "with the secret it says what it has" prints "^web +130" guide "$quadhsm" 'verify monday.qhbackup --recovery'
check "the audit key proves its origin without the secret" \
    guide "$quadhsm" --public-key KEY="$(officer audit key | grep -oE '[0-9a-f]{64}')"
check "in a folder the command chooses the file" prints "^chose $folder/test-" guide "$quadhsm" 'verify /var/backups'
check "a drill checks its keys" prints "^web +130 " guide "$quadhsm" 'backup drill'
check "also as JSON" prints '"authentic": true' "$quadhsm" backup verify "$file" "${recovery[@]}" --json
check "it is resealed" prints "was read back" "$quadhsm" backup reseal "$file" "${recovery[@]}" --out "$work/new" --yes
check "and gets the same secrets once more" prints "was read back" "$quadhsm" backup reseal "$file" "${recovery[@]}" \
    --like "$work/new/resealed.qhbackup" --like-recovery "$work/new/recovery.txt" --out "$work/monday" --yes
head -c -5000 "$file" >"$work/cut.qhbackup"
run change_byte "$file" "$work/changed.qhbackup" 20000
run change_byte "$file" "$work/head.qhbackup" 60
for kind in cut changed head; do
    check_refused "a file that is damaged is refused ($kind)" 1 "the backup is damaged" "$quadhsm" backup verify "$work/$kind.qhbackup"
    check_refused "also with the secret ($kind)" 1 "the backup is damaged" "$quadhsm" backup verify "$work/$kind.qhbackup" "${recovery[@]}"
done
# No secret has a U. A punctuation mark would not do: the reader skips it, and may take the line's number for the character.
sed 's/^3: ./3: U/' "$work/recovery.txt" >"$work/typo.txt"
check_refused "a typing error is found in its line" 1 "line 3" "$quadhsm" backup verify "$file" --recovery "$work/typo.txt"
check_refused "what is no backup is refused" 1 "no backup" "$quadhsm" backup verify "$work/alpha.yaml"

check "the partition is deleted again" officer partition delete web --force --yes
run officer partition purge web --yes
check "it is restored from the backup" prints "130 keys" guide officer 'backup restore-partition' --yes
partition=web
check "its keys are there, with its PINs" key show many-129
check "so are its clients" env QUADHSM_CONFIG="$work/www/client.yaml" "$quadhsm" key show many-0 --partition web --pin-file "$pins/co"
check "a key is destroyed" key destroy many-7 --yes
check "it is restored from the backup" guide officer restore-key
check "it is there" key show many-7
check_refused "an existing one is not overwritten" 1 "still has it" officer backup restore-key "$file" many-7 --partition web "${recovery[@]}"
partition=apps
app_finish

run nodes_catch_up alpha beta
run node_kill alpha
check "a node that is left alone still makes a backup, and says so" prints "no majority" on_node beta "$work/alone.qhbackup"
check "it has everything" prints "^web +130" "$quadhsm" backup verify "$work/alone.qhbackup" "${recovery[@]}"
run on_node beta "$folder" --keep 1
check "such a backup displaces no other" test "$(find "$folder" -name '*.qhbackup' | wc -l)" = 2
run node_kill beta
mv "$work/beta" "$work/beta.old"
check_refused "a cluster is restored only where there is no node" 1 "there is a node" restore "$file" "${recovery[@]}" --yes
rm -rf "${work:?}/alpha" "$work"/*.counters
check_refused "a damaged file restores nothing" 1 "the backup is damaged" restore "$work/changed.qhbackup" "${recovery[@]}" --yes
check "the cluster is restored on a new disk" prints "generation [0-9]{5,}000, revision [0-9]{10,}" \
    guide "$quadhsm" 'backup restore ' --yes --config alpha.yaml --daemon "$bin/quadhsmd"
run guide_in in_this_shell 'systemctl restart'
check "it starts, and the shares of the lost cluster unlock it" node_unlock alpha
check "and its log says that others should join" soon grep -q "the cluster was restored from a backup and has only this node" "$work/alpha.log"
app_ask
signed=$app_made
check "the application that saw all this goes on" soon app_signs_again
check "a new one signs with its key and the old certificate" soon sign_once
check "keys are made" soon key generate --type ec:P-256 --label after
run officer partition rules apps --audit all
run sign_once
check "the uses of the new alpha repeat no number of the old one" \
    soon prints '"number": *[0-9]{16}' officer audit list --operation sign --json
partition=web
check "all partitions are there" key show many-129
partition=apps

cp "$work/beta.yaml" "$work/returned.yaml"
sed -i "s|^data: .*|data: $work/beta.old|" "$work/returned.yaml"
process_start returned "$bin/quadhsmd" --config "$work/returned.yaml"
check "a node of the old cluster comes back and is refused" soon grep -q "generation" "$work/returned.log"
process_stop returned
check "a new one of its name joins" node_join beta
check "both vote" soon voters 2
check "keys are made with both" soon key generate --type ec:P-256 --label last
check "the restored cluster makes backups for the same secret" "$quadhsm" cluster backup "$work/second.qhbackup"
check "which it opens" "$quadhsm" backup verify "$work/second.qhbackup" "${recovery[@]}"
guide_close
finish
