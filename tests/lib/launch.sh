#!/bin/sh
# Runs a test with the environment that it may expect. `make check` and scripts/test both start each test this way.
#
#   launch.sh TEST [ARGUMENT...]    in a build directory; TEST is a program below it, or a script of the tree
set -u
# With the first, cd prints the folder. The second turns off the assertions of the tests in Python.
unset CDPATH PYTHONOPTIMIZE
top_srcdir=$(cd "$(dirname "$0")/../.." && pwd)
top_builddir=$PWD
setting() { sed -n "/^$1 = /{s///p;q}" Makefile; }
CC=$(setting CC)
QH_SANITIZE=$(setting QH_SANITIZE)
export top_srcdir top_builddir CC QH_SANITIZE
name=tests/${1##*tests/}
shift

# No test writes to this machine's syslog.
export QUADHSM_LOG="${QUADHSM_LOG:-syslog=/dev/null}"

# The commands take no defaults and no logins from the person who runs the tests.
unset QUADHSM_DEV_HOME QUADHSM_PARTITION QUADHSM_PIN_FILE QUADHSM_PASSWORD_FILE
# The doctor gives the same remedies if the tests run in a pod.
unset KUBERNETES_SERVICE_HOST

# With quickhash.so a PIN costs no time. These tests have the real Argon2id: the unit tests of it, scenarios whose
# nodes get other environments, and whatever measures. So does every test that is started by hand.
case $name in
tests/chaos/run-chaos.sh | tests/chaos/run-faults.sh | tests/chaos/run-hosts.sh) ;;
tests/unit/crypto/core/unit | tests/package/* | tests/drill/* | tests/torture/* | tests/bench/*) ;;
tests/integration/run-debian.sh | tests/checks/*) ;;
*)
    # The address sanitizer of gcc must be the first library of a process.
    quickhash=$top_builddir/tests/lib/.libs/quickhash.so
    case $CC:$QH_SANITIZE in
    *clang*:* | *:no | *:thread) [ ! -f "$quickhash" ] || export LD_PRELOAD="$quickhash" ;;
    esac
    ;;
esac

[ ! -f "$name" ] || exec "./$name" "$@"
exec "$top_srcdir/$name" "$@"
