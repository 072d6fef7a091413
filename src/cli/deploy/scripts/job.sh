# shellcheck shell=sh
# Stores the job and the list of stolen hosts. No other script removes them.
: "${job?}"    # or empty
: "${stolen?}" # or empty
. ./lib/job.sh

store() { # NAME TEXT
    [ -n "$2" ] || return 0
    printf '%s\n' "$2" | install -T -m 600 /dev/stdin "/etc/quadhsm/$1.new" && sync "/etc/quadhsm/$1.new" &&
        mv -fT "/etc/quadhsm/$1.new" "/etc/quadhsm/$1" || exit
}

[ -d /etc/quadhsm ] || mkdir -m 755 /etc/quadhsm || exit
make_lock
check_job
store deploy.stolen "$stolen"
store deploy.job "$job"
sync /etc/quadhsm
