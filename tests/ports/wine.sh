# Runs programs for Windows under Wine, in a network that has only loopback. Sourced by bash in place of lib.sh, not run.
#
#   with_network() { windows_build all tests; }     optional: what needs downloads
#   . "$(dirname "$0")/wine.sh"
#   start_wine
#   start_nodes
#   check "it signs" wine "$objects/quadhsm.exe" key sign ...
#
# $wine is the program behind wine(), for process_start. Windows programs understand the paths below $work as they are.
# The Windows installation of Wine has 700 MB. It stays in build/ports/windows/wine/, and one scenario uses it at a time.
# shellcheck shell=bash disable=SC2034
windows=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/build/ports/windows
objects=$windows/objects
wine=/usr/lib/wine/wine64
wineserver=/usr/lib/wine/wineserver64
export WINEPREFIX=$windows/wine WINEDEBUG=${WINEDEBUG:--all}
export WINEDLLOVERRIDES='mscoree=;mshtml=;winemenubuilder.exe='
unset DISPLAY WAYLAND_DISPLAY

windows_build() { # TARGET...
    "$windows/../../../scripts/packaging/windows-build.sh" "$@"
}

windows_package() {
    if [ -n "${QH_RELEASE-}" ]; then
        rm -rf "$windows/package" && install -D -t "$windows/package" "$QH_RELEASE"/client/*.zip
    else
        QH_PACKAGE_OUTPUT=$windows/package "$windows/../../../scripts/package" --windows
    fi
}

if [ -z "${QH_OWN_NETWORK:-}" ]; then
    for program in "$wine" x86_64-w64-mingw32-gcc-win32; do
        command -v "$program" >/dev/null || { echo "skipped: $program is not installed" && exit 77; }
    done
    mkdir -p "$windows" || exit 1
    ! declare -F with_network >/dev/null || with_network || exit
fi
# shellcheck source=tests/interop/network.sh
. "$(dirname "${BASH_SOURCE[0]}")/../interop/network.sh"
# shellcheck source=tests/ports/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# Wine reads names and arguments in the character set of the locale.
export LC_ALL=C.UTF-8
umask 022 # a file that inherits its access control list is then not private

wine() { # PROGRAM [ARGUMENT...]
    "$wine" "$@"
}

# This ends the programs of our installation, and no others.
stop_wine() {
    "$wineserver" --kill
    process_stop wineserver
}

# Wine's server opens all sockets. So the server of another scenario, which is in another network, must not be used.
start_wine() {
    exec {wine_lock}>"$windows/.wine-lock" && flock "$wine_lock"
    mkdir -p "$WINEPREFIX"
    "$wineserver" --wait
    process_start wineserver "$wineserver" --foreground --persistent
    at_end stop_wine
    run process_soon wineserver "$wineserver" --kill=0
    # The services that Wine starts keep this output open. They must not get the lock, because they can outlive the server.
    "$wine" wineboot.exe >"$work/wineboot.log" 2>&1 </dev/null {wine_lock}>&- || give_up "Wine does not start"
}

windows_path() { # PATH
    printf 'Z:%s\n' "${1//\//\\}"
}

# Unpack what windows_package has made into C:\Program Files\Quadhsm, which is $installed.
windows_install() {
    installed="$WINEPREFIX/drive_c/Program Files/Quadhsm"
    rm -rf "$installed" "$WINEPREFIX/drive_c/ProgramData/Quadhsm"
    run unzip "$windows"/package/*.zip -d "$installed"
}

# Wine stores an access control list as a mode, in which the group has the owner's rights.
is_private() { # FILE
    stat -c %a "$1" | grep '0$'
}
