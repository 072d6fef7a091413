#!/bin/bash
# Backups go to pipes and to folders with wrong dates, and come from pipes. The cluster records those that are safely
# written, and warns when they stop. Needs libfaketime. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
fake=$(faketime_find)
[ -n "$fake" ] || skip "libfaketime is not installed"
need script setsid
secret=$recovery_secret
file=$work/piped.qhbackup
folder=$work/backups

backup() { # PLACE OPTION...: as the timer does
    "$quadhsm" cluster backup "$@" --control "$(socket alpha)"
}

verify() { # FILE
    prints "It can be restored" "$quadhsm" backup verify "$1" --recovery "$secret"
}

# Runs a line of bash that may use this scenario's functions. Every command of a pipe must succeed.
line() { # LINE
    (set -o pipefail && eval "$1")
}

on_terminal() { # LINE: standard input is typed
    script --quiet --return --command "$1" /dev/null
}

is_recorded() {
    prints "backup_age=" "$quadhsm" cluster check
}

through_fifo() {
    mkfifo "$work/fifo" || return 1
    backup "$work/fifo" &
    verify "$work/fifo" && wait $!
}

folder_has() { # PATTERN: of the names, in one line
    [[ $(cd "$folder" && echo *) =~ ^$1$ ]]
}

clock_at() { # +DAYSd: the node starts again
    node_stop alpha
    LD_PRELOAD="${LD_PRELOAD:-} $fake" FAKETIME=$1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 \
        process_start alpha "$bin/quadhsmd" --config "$work/alpha.yaml"
    process_soon alpha node_status alpha && node_unlock alpha
}

run cluster_single

# ---- pipes

check "a cluster that never had a backup passes the check" "$quadhsm" cluster check
check_refused "a backup does not go to a terminal" 2 "terminal" \
    on_terminal "'$quadhsm' cluster backup - --control '$(socket alpha)'"
check_refused "nor among the messages" 2 "2>&1" backup -
check_refused "a reader that ends early is a failure" 1 "broken pipe" line 'backup - | head -c 10 >/dev/null'
check_refused "so is a full disk" 1 "No space" line 'backup - >/dev/full'
check "a backup may go nowhere" line 'backup - >/dev/null'
check "none of these is recorded" prints_no "backup_age=" "$quadhsm" cluster check
check "a backup goes to standard output" prints "standard output has" line 'backup - | cat >"$file"'
check "which gets nothing else" verify "$file"
check "the cluster records it" is_recorded
check "and shows when it was made" prints "^last backup +2[-0-9: ]+ UTC" "$quadhsm" backup show
check "JSON stays out of the pipe" line '"$quadhsm" cluster backup /dev/stdout --json 2>"$work/json" | verify -'
check "and goes with the messages" grep -q '"recorded": true' "$work/json"
check "a FIFO takes a backup and gives it" through_fifo
check "so do substituted processes" line 'backup >(cat >"$work/copy") && wait $! && verify <(cat "$work/copy")'
check_refused "a pipe that ends early is damage" 1 "damaged" line 'head -c -9 "$file" | verify /dev/stdin'
check_refused "without a terminal the secret needs a file" 2 "both come from standard input" \
    line 'setsid --wait "$quadhsm" backup verify - --recovery - <"$file"'
check "with one it is typed" prints "It can be restored" \
    line "on_terminal \"'$quadhsm' backup verify - --recovery - <'$file'\" <'$secret'"
check "without the secret the command says what it has not checked" prints "not checked: .* restored" \
    "$quadhsm" backup verify "$file"
if unshare -rm mount -t tmpfs none /proc 2>/dev/null; then
    check "a backup needs no /proc" unshare -rm sh -c 'mount -t tmpfs none /proc && exec "$@"' sh \
        "$quadhsm" cluster backup "$work/bare.qhbackup"
    check "and is whole" verify "$work/bare.qhbackup"
else
    skip_part "a backup without /proc" "no user and mount namespace can be made here"
fi

# ---- a folder with wrong dates

mkdir "$folder"
run backup "$work/own"
for name in other-2001 test-2001 test-2002 test-2998 test-2999; do
    cp "$work/own" "$folder/${name}0101T000000Z.qhbackup"
done
run backup "$folder" --keep 2
check "files from the future go before older backups" folder_has 'other-[^ ]+ test-2002[^ ]+ test-20[^ ]+'
cp "$work/own" "$folder/test-29990101T000000Z.qhbackup"
run backup "$folder" --keep 1
check "the new backup is the one that is kept" folder_has 'other-[^ ]+ test-20[^ ]+'
check "it is whole" verify "$folder"/test-*

# ---- a folder with backups that others made under this name

cp "$work/own" "$folder/test-20010101T000000Z.qhbackup"
cp "$work/own" "$folder/test-20020101T000000Z.qhbackup"
run byte_invert "$folder"/test-2001* 16 # the cluster's id
run byte_invert "$folder"/test-2002* 48 # its generation
touch "$folder/test-20030101T000000Z.qhbackup"
mkfifo "$folder/test-20040101T000000Z.qhbackup"
check "--keep names the files that it leaves" prints "kept test-2001" backup "$folder" --keep 1
check "and removes only its own backup" folder_has 'other-[^ ]+ (test-200[1-4][^ ]+ ){4}test-20[^ ]+'

# ---- a folder with a file from a node that was behind

run rm "$folder"/*
run backup "$folder/test-20010101T000000Z.qhbackup"
cp "$work/own" "$folder/test-20020101T000000Z.qhbackup"
check "a newer file with an older revision displaces no backup" prints "kept test-2001" backup "$folder" --keep 2
run backup "$folder" --keep 2
check "both go after enough better ones" folder_has 'test-20[1-9][^ ]+ test-20[1-9][^ ]+'

# ---- a folder that all may write

mkdir -m 1777 "$work/shared" && ln -s "$folder" "$work/shared/link"
if [ "$(id -u)" = 0 ] && chown -h 65534 "$work/shared/link" 2>/dev/null; then
    check_refused "--keep does not follow another user's link" 1 "shared/link is not safe" backup "$work/shared/link/" --keep 1
    check "and removes nothing there" folder_has 'test-20[1-9][^ ]+ test-20[1-9][^ ]+'
    run cp "$work/own" "$work/shared/test-20010101T000000Z.qhbackup"
    run install -o 65534 "$work/own" "$work/shared/test-20020101T000000Z.qhbackup"
    run backup "$work/shared" --keep 2
    check "another user's copy displaces no backup" test -e "$work/shared/test-20010101T000000Z.qhbackup"
else
    skip_part "the files of another user" "only root can make them"
fi

# ---- a padded or packed file

cat "$work/own" <(head -c 512 /dev/zero) >"$work/padded"
check_refused "padding is named" 1 "remove any padding" "$quadhsm" backup verify "$work/padded"
gzip -k "$work/own"
check_refused "and so is packing" 1 "is packed" "$quadhsm" backup verify "$work/own.gz"

# ---- backups stop

run clock_at +3d
check_refused "after three days the check warns" 1 "the last backup is 3 days old" "$quadhsm" cluster check
check "unless the owner backs up once a week" "$quadhsm" cluster check --backup-days 8
run backup "$folder"
check_refused "a backup on the node does not end the warning" 1 "no backup has a checked copy" "$quadhsm" cluster check
run "$quadhsm" backup copy "$folder"
check "a checked copy does" "$quadhsm" cluster check
run clock_at +0d
check_refused "a clock that was ahead does not hide the age" 1 "dated in the future" "$quadhsm" cluster check
run "$quadhsm" backup copy "$folder"
check "the next backup corrects the date" "$quadhsm" cluster check
finish
