#!/bin/bash
# On a system that cannot build, the scripts say so, install nothing, and turn to an engine. Here the systems and the engines are
# stand-ins; run-source.sh has a real engine. Ends with "N passed, N failed".
# shellcheck disable=SC2016 # the stand-ins expand their code
set -u
# shellcheck source=tests/containers/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/containers/foreign.sh
. "$top_srcdir/tests/containers/foreign.sh"
unset QH_ENGINE QH_CACHE

plant() { printf '#!/bin/sh\n%s\n' "$2" >"path/$1" && chmod +x "path/$1"; } # PROGRAM CODE
plant_engine() { plant "$1" "case \$1 in info) echo '$2' ;; run) echo $1 \"\$@\" && exit 9 ;; esac"; } # PROGRAM INFO
can_build() { system_become "$@" && sh -c '. scripts/container.sh && system_can_build'; }

is_refused() { # NAME
    local script

    for script in quickstart test install-deps package; do
        check_refused "on $1, scripts/$script says so" 1 "cannot be built on $1" "scripts/$script"
    done
}

run mount -t tmpfs tmpfs /run
run cp -r "$top_srcdir/scripts" .
mkdir path && PATH=$work/path:$PATH
plant apt-get "touch '$work/installed'"
plant docker false
plant podman false

plant getconf 'echo glibc 2.39'
check "Debian 13 builds" can_build debian 13
check "Debian's unstable builds" can_build debian ''
check "Ubuntu 24.04 builds" can_build ubuntu 24.04 debian
check "a system that is derived from it builds" can_build linuxmint 22 'ubuntu debian'
plant getconf 'echo glibc 2.35'
for system in 'linuxmint 21 ubuntu' 'debian 11 -' 'ubuntu 22.04 debian' 'rhel 9.4 fedora'; do
    # shellcheck disable=SC2086 # the system is words
    run system_become $system
    is_refused "${system% *}"
done
check "the help needs no engine" prints '^Usage: scripts/test' scripts/test --help
check_refused "nor does a wrong option" 2 'no option --slow' scripts/test --slow
run file_cover /etc/os-release ''
plant uname 'echo Darwin'
is_refused macOS
check_refused "a silent engine is named" 1 'docker does not answer' scripts/quickstart
check "nothing was installed or built" test ! -e installed -a ! -e build

plant id 'echo 501'
plant_engine podman '    rootless: true'
check_refused "the next engine gets the arguments, and gives its status" 9 '^podman run .* scripts/test --quick$' scripts/test --quick
check_refused "the caller is root in a rootless engine" 9 ' --user 0:0 ' scripts/quickstart
plant_engine docker 'Server:'
check_refused "and keeps the own id in another" 9 '^docker run .* --user 501:501 ' scripts/quickstart
check_refused "the caller may choose the engine" 9 '^podman run ' env QH_ENGINE=podman scripts/quickstart
check_refused "the size of a campaign is passed on" 9 ' --env SIM_SEEDS ' env SIM_SEEDS=1 scripts/test sim
plant docker '[ "$1" = info ]'
check_refused "a failed image has a remedy" 1 QH_BASE_IMAGE scripts/quickstart
finish
