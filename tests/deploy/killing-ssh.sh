#!/bin/bash
# Calls $QH_SSH for kills.sh. It kills the process group $QH_GROUP before the first call with this host and command, and after the
# second one. The command differs from step to step, because it contains the size of the script.
[[ " $* " != *" -O "* ]] || exec "$QH_SSH" "$@"
call=$QH_POINTS/$(cksum <<<"${*: -2}")

kill_once() { # before|after
    mkdir "$call $1" 2>/dev/null || return 0
    kill -s KILL -- "-$QH_GROUP"
    exit 255
}

kill_once before
"$QH_SSH" "$@"
status=$?
kill_once after
exit "$status"
