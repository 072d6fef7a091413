#!/bin/bash
# Rights and PINs during an upgrade: while a node runs the release, which would misread them, overlaps and roles of
# clients are refused with what to do, and everything else works. Afterwards they work, too. Ends with "N passed,
# N failed".
#
# Not on production.sh: a node runs the first release, which knows no named officers, approvals or shares.
set -u
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
released_find || skip "$released"

passwd() { # OLD NEW [OPTION...]
    "$quadhsm" role passwd --partition apps --role co --pin-file "$1" --new-pin-file "$2" "${@:3}"
}

limit() { officer client grant www --partition apps --role cu --yes; }

as_www() { # PIN-FILE [PROGRAMS]: with the module of this build, or of the programs
    QUADHSM_CONFIG=$work/www/client.yaml timeout 60 pkcs11-tool --module "${2:-$bin}/.libs/libquadhsm-pkcs11.so" \
        --login --pin "$(cat "$1")" --list-objects
}

need pkcs11-tool
node_config alpha east hsm
node_config beta east hsm
node_daemon[alpha]=$released/quadhsmd
node_command[alpha]=$released/quadhsm
run cluster_make alpha beta
run app_prepare
run client_make www apps
printf 'next-co-pin' >"$work/next"
app_start

check_refused "an overlap is refused with what to do" 1 "all nodes must run the new version" \
    passwd "$pins/co" "$work/next" --overlap 1h
check "the PIN is still the old one" as_www "$pins/co"
check "a PIN is changed as the release does it" passwd "$pins/co" "$work/next"
check "the new module logs in at both builds" as_www "$work/next"
check_refused "a client is not limited yet" 1 "all nodes must run the new version" limit
app_tell "one node runs the release"

node_stop alpha
unset "node_daemon[alpha]" "node_command[alpha]"
run node_restart alpha
check "once all nodes are upgraded a client can be limited" soon limit
check "its module logs in as cu" as_www "$pins/cu"
check_refused "the release's module cannot, because it wants to be co" 1 'C_Login failed.*CKR_USER_NOT_LOGGED_IN' \
    as_www "$pins/cu" "$released"
check "a PIN changes with an overlap" passwd "$work/next" "$pins/co" --overlap 1h
app_tell "all nodes are upgraded"
app_finish
finish
