# shellcheck shell=sh
# Leaves the marker with which a newer build holds the cluster's format (node/jobs/hold.h). Older builds ignore it.
. ./lib/node.sh

make_lock
[ -d "$data" ] || install -d -m 700 -o quadhsm -g quadhsm "$data" || exit
# A disk that was mounted there belongs to root until the service has started.
runuser -u "$(stat -L -c %U "$data")" -- sh -c "umask 077 && : >>$data/hold-format" && sync "$data/hold-format" "$data"
