#!/bin/bash
# The one officer of a cluster that the release has made becomes the first of several. While a node runs the
# release, named users and monitors are refused with what to do, and everything else works. Ends with
# "N passed, N failed".
#
# Not on production.sh: a node runs the first release, which knows no named officers, approvals or shares.
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
released_find || skip "$released"

by_release() { # COMMAND...: functions of cluster.sh with the released command
    local quadhsm=$released/quadhsm

    "$@"
}
upgrade() { # NODE
    node_stop "$1"
    unset "node_daemon[$1]" "node_command[$1]"
    node_restart "$1"
}
printf 'the password of ann' >"$work/ann"
printf 'the password of bob' >"$work/bob"
add() { # NAME
    officer user add "$1" --role so --new-password-file "$work/$1"
}
ann() { # COMMAND...
    "$quadhsm" "$@" --user ann --password-file "$work/ann"
}
users() { # Who is security officer, one name a line; the shared password is "None".
    ann user list --json | python3 -c 'import json, sys
print(*(user["name"] for user in json.load(sys.stdin) if user["role"] == "so"), sep="\n")'
}
officers_are() { # NAME...
    [ "$(users | tr '\n' ' ')" = "$* " ] || { users; return 1; }
}

# The older node gives the first answer, and the newer node the second.
too_early='does not know the operation|all nodes must run the new version'
refuses_monitors() { # Each command may ask another node.
    local i
    for i in 1 2 3 4 5 6; do
        fails_with 1 "$too_early" officer client enroll "screen$i" --monitor --out "$work/screen$i" || return 1
    done
}

# --- a cluster of the release
for node in alpha beta; do
    node_config "$node" east hsm
    node_daemon[$node]=$released/quadhsmd
    node_command[$node]=$released/quadhsm
done
run by_release cluster_make alpha beta
run by_release app_prepare
app_start
app_tell "the release runs"
check_refused "its nodes know no users, which is told" 1 "does not know the operation" add ann

# --- one node is upgraded, then the other
run upgrade beta
check_refused "users wait for all nodes" 1 "$too_early" add ann
check "so do monitors, whichever node is asked" refuses_monitors
check "the officer works as before" officer partition create before
app_tell "one node is upgraded"
run upgrade alpha
check "once all nodes are upgraded ann becomes an officer" soon add ann
check "and bob" add bob
check "the one officer of before is the first of three" officers_are None ann bob
check "and works with the release's command" "$released/quadhsm" partition create after --password-file "$so_password"
check "ann works, too" ann partition create anns
app_tell "all nodes are upgraded"

# --- the shared password is not needed any more
check "ann removes the shared password" ann user remove --role so --yes
check_refused "the release's command says that it is gone" 4 "share no password" \
    "$released/quadhsm" partition create none --password-file "$so_password"
check "two officers are left" officers_are ann bob
for node in alpha beta; do
    node_stop "$node"
    run node_restart "$node"
done
check "after a restart they are officers, too" ann partition create restarted
app_tell "nodes restart"
app_finish
finish
