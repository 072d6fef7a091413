# shellcheck shell=sh
# What every script begins with.
set -u
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin

# The tarball's programs come first, because the host may also have the client's package of another build.
tarball_version=/usr/local/lib/quadhsm/version
[ ! -e $tarball_version ] || PATH=/usr/local/sbin:/usr/local/bin:$PATH

fail() { # MESSAGE
    echo "$1" >&2
    exit 1
}

# A script goes on when its `quadhsm deploy` is killed. The next one waits for its end, because it would otherwise judge
# a change that is half done.
lock=/etc/quadhsm/deploy.lock

hold_lock() {
    [ ! -r $lock ] || { exec 9<$lock && flock -w 120 9; }
}

# A script calls this before it changes the host. One that only looks leaves no file behind.
make_lock() {
    [ -e $lock ] || { install -m 600 /dev/null $lock && hold_lock; }
}

[ "$(id -u)" = 0 ] || fail 'only root can do this: write user: root, or sudo: true'
hold_lock
