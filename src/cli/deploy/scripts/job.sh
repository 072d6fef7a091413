# shellcheck shell=sh
# Stores the job and the list of stolen hosts. No other script removes them. Prints "unwritable" if the disk takes neither.
: "${job?}"    # or empty
: "${stolen?}" # or empty
. ./lib/job.sh

store() { # NAME TEXT
    [ -n "$2" ] || return 0
    printf '%s\n' "$2" | install -T -m 600 /dev/stdin "/etc/quadhsm/$1.new" && sync "/etc/quadhsm/$1.new" &&
        mv -fT "/etc/quadhsm/$1.new" "/etc/quadhsm/$1" || exit
}

is_writable() {
    { [ -d /etc/quadhsm ] || mkdir -m 755 /etc/quadhsm; } && probe=$(mktemp /etc/quadhsm/deploy.XXXXXX) || return
    printf '%s\n' "$job" "$stolen" >"$probe"
    set -- $?
    rm -f "$probe"
    return "$1"
}

if ! is_writable; then
    check_job
    echo unwritable
    exit 0
fi
make_lock
check_job
store deploy.stolen "$stolen"
store deploy.job "$job"
sync /etc/quadhsm
