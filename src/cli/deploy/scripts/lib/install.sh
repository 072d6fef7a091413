# shellcheck shell=sh
# What the scripts that install share. The files come on standard input, and are stored in $folder.
: "${files?}" # NAME SIZE NAME SIZE ...
. ./system.sh

umask 022
folder=$(mktemp -d /var/tmp/quadhsm.XXXXXX) || exit
trap 'rm -rf "$folder"' EXIT
trap 'exit 1' HUP INT TERM
chmod 755 "$folder" || exit

logged() { # COMMAND...
    "$@" </dev/null >>"$folder/log" 2>&1 9<&-
}

fail_with_log() {
    fail "$(tail -n 12 "$folder/log")"
}

set -- $files
while [ $# -gt 0 ]; do
    head -c "$2" >"$folder/$1" || exit
    [ "$(stat -c %s "$folder/$1")" = "$2" ] || fail "$1 did not arrive whole"
    shift 2
done
