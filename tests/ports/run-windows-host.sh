#!/bin/bash
# The client in programs for Windows, under Wine: the layer for the system, unloading and exit, the log, the cache of
# nodes, and the renewal of the certificate. Needs libfaketime.
#
# Reads top_builddir. Ends with "N passed, N failed".
with_network() {
    windows_build all tests
}
# shellcheck source=tests/ports/wine.sh
. "$(dirname "$0")/wine.sh"
# shellcheck source=tests/lib/clock.sh
. "$(dirname "$0")/../lib/clock.sh"
dll=$objects/quadhsm-pkcs11.dll
app=$work/app

# Prints how the program has ended, after its output. A program that hangs fails.
host() { # MODE
    local begun=$SECONDS status meaning=

    timeout 200 "$wine" "$objects/qh-host.exe" "$1" "$(windows_path "$dll")" "$objects/qh-plugin.dll"
    status=$?
    case $status in
    124) meaning=", because it hung until the time-out" ;;
    137) meaning=", which is SIGKILL; Wine's server sends that to a process that outlives its Windows program by half a second" ;;
    esac
    echo "qh-host $1 has ended after $((SECONDS - begun)) s with the status $status$meaning"
    return "$status"
}

exits() { # MODE
    fails_with 7 '^C_Finalize in DllMain: 0x0$' host "$1" && return
    echo "expected were the status 7 and the line \"C_Finalize in DllMain: 0x0\""
    return 1
}

exits_each_time() {
    local round

    for round in {1..10}; do
        echo "round $round:"
        exits exit || return
    done
}

is_renewed() {
    [ "$(certificate_end "$app/client.crt")" -gt "$first_end" ]
}

restart_nodes_at() { # OFFSET
    node_stop alpha && node_stop beta && clock "$1" && node_start alpha && node_restart beta &&
        wait_for 30 node_is_ready alpha
}

start_wine
mkdir "$work/system"
check "the layer for the system keeps its promises" \
    prints '^[1-9][0-9]* passed, 0 failed' wine "$objects/qh-system.exe" "$(windows_path "$work/system")"

start_nodes
check "the module survives FreeLibrary, and keeps the thread's last error" host unload
check "C_Finalize works under the loader's lock" prints '^C_Finalize in DllMain: 0x0' host release
check "a program ends with its own status while threads are in calls" exits_each_time
QUADHSM_LOG=stderr,trace check "it also ends while a thread holds the lock of the log" exits stuck
check "a DLL that was loaded before the module finalizes it at the exit" exits late
check "that DLL can call the module when a thread ends" grep -x 'C_GetInfo at the end of a thread: 0x0' "$work/printed"
check "the module does not use the heap during the exit" grep -x 'change of the heap: 0x0' "$work/printed"
QUADHSM_CONFIG=$work/missing.yaml QUADHSM_LOG=stderr \
    check_refused "the log says why a call fails" 1 '^quadhsm: .*missing.yaml' host unload
QUADHSM_CONFIG=$work/missing.yaml QUADHSM_LOG='' WINEDEBUG=-all,+eventlog \
    check_refused "by default the reason goes to the event log" 1 'ReportEvent.*qh-host.exe.*missing.yaml' host unload

# ---- the cache

sed -i "/$net.2:/d" "$app/client.yaml"
rm -f "$app/endpoints.cache"
run signers_start "$wine" "$objects/qh-signers.exe" "$dll"
check "a client that knows one node stores the other" soon grep -qaF "$net.2" "$app/endpoints.cache"
run signers_stop
node_kill alpha
check "a new program finds the other node in the cache" host unload
rm "$app/endpoints.cache"
QUADHSM_LOG=stderr check_refused "without the cache it finds none" 1 "^quadhsm: C_GetSlotList: .*$net.1:.*refused" hastily host unload
run node_restart alpha

# ---- renewal

first_end=$(certificate_end "$app/client.crt")
chmod 600 "$app/client.crt" # Wine shows the mode as an access control list, and back
run restart_nodes_at +760d
run signers_start "$wine" "$objects/qh-signers.exe" "$dll"
check "a program that signs renews its certificate" wait_for 30 is_renewed
check "none of its calls fails" signers_stop
check "the file keeps its access control list" is_private "$app/client.crt"
run restart_nodes_at +1200d
check "the first certificate has ended by now" test "$(date +%s)" -gt "$first_end"
check "a new program connects with the renewed one" host unload
finish
