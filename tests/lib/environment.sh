# What `make check` gives to each test besides the folders: $f is the test's name. Sourced by sh, not run.
# shellcheck shell=sh disable=SC2154
#
# No test writes to this machine's syslog.
export QUADHSM_LOG="${QUADHSM_LOG:-syslog=/dev/null}"

# The commands take no defaults and no logins from the person who runs the tests.
unset QUADHSM_DEV_HOME QUADHSM_PARTITION QUADHSM_PIN_FILE QUADHSM_PASSWORD_FILE

# With quickhash.so a PIN costs no time. These tests have the real Argon2id: the unit tests of it, scenarios whose
# nodes get other environments, and whatever measures. So does every test that is started by hand.
case $f in
tests/chaos/run-chaos.sh | tests/chaos/run-faults.sh | tests/chaos/run-hosts.sh) ;;
tests/unit/crypto/core/unit | tests/package/* | tests/drill/* | tests/torture/* | tests/bench/*) ;;
*)
    # The address sanitizer of gcc must be the first library of a process.
    quickhash=$top_builddir/tests/lib/.libs/quickhash.so
    case $CC:$QH_SANITIZE in
    *clang*:* | *:no | *:thread) [ ! -f "$quickhash" ] || export LD_PRELOAD="$quickhash" ;;
    esac
    ;;
esac

# A node withdraws when its disk stalls for a second, which is a fault that a scenario does not expect. With QH_BUSY_DISK=yes
# these scenarios therefore keep their files in memory, if there is room. The exceptions have one node, boot a container, or
# need /dev/shm for something else.
case $f in
tests/integration/run-damage.sh | tests/integration/run-offline.sh | tests/integration/run-single.sh) ;;
tests/integration/run-debian.sh | tests/integration/run-reasons.sh | tests/operate/run-backup-files.sh) ;;
tests/operate/run-reboot.sh | tests/operate/run-restart.sh | tests/operate/run-system.sh) ;;
tests/integration/*.sh | tests/operate/*.sh | tests/security/*.sh | tests/year/*.sh | tests/wan/*.sh | \
    tests/history/*.sh | tests/monitoring/*.sh | tests/chaos/run-chaos.sh | tests/chaos/run-hosts.sh | \
    tests/ports/run-portable.sh | tests/ports/run-signers.sh | tests/gateway/*.sh)
    if [ "${QH_BUSY_DISK:-no}" = yes ] && [ -z "${TMPDIR:-}" ] && [ -w /dev/shm ] &&
        findmnt --bytes --noheadings --output AVAIL,OPTIONS /dev/shm |
        awk '{ fits = $1 > 4e9 && $2 !~ /noexec/ } END { exit !fits }'; then
        export TMPDIR=/dev/shm
    fi
    ;;
esac
