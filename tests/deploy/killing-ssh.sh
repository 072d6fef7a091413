#!/bin/bash
# Calls $QH_SSH for kills.sh. It kills the process group $QH_GROUP before the first call with these arguments, and after the
# second one. The arguments differ from step to step, because they contain the host and the size of the script.
call=$QH_POINTS/$(cksum <<<"$*")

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
