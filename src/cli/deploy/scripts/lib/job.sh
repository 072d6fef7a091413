# shellcheck shell=sh
# Keeps two runs from changing the same hosts.
: "${cluster?}" # its name
: "${counter?}" # of the newest job that the run has seen
. ./base.sh

check_job() {
    grep -sqF "\"cluster\":\"$cluster\"" /etc/quadhsm/deploy.job || return 0
    present=$(sed -n 's/^{"counter":"\([0-9]\{1,15\}\)".*/\1/p' /etc/quadhsm/deploy.job)
    [ "${present:-0}" -le "$counter" ] || fail 'another run of `quadhsm deploy` has taken the hosts over; let it end'
}
