#!/bin/bash
# Events reach the real journal with their fields, and other lines with their priority. A journald of the scenario's own
# runs in a mount namespace, where /run is empty. Needs root. Ends with "N passed, N failed".
set -u
if [ -z "${QH_OWN_RUN:-}" ] && unshare --mount true 2>/dev/null; then
    QH_OWN_RUN=yes exec unshare --mount --propagation private "$BASH" "$0"
fi
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"
journald=/lib/systemd/systemd-journald
[ -n "${QH_OWN_RUN:-}" ] || skip "no mount namespace can be made here (needs root)"
[ -x "$journald" ] || skip "systemd-journald is not installed"
need journalctl python3

journal_start() {
    mount -t tmpfs tmpfs /run && mkdir -p /run/systemd/journald.conf.d || return 1
    printf '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=no\nForwardToSyslog=no\nForwardToWall=no\n' \
        >/run/systemd/journald.conf.d/scenario.conf
    process_start journald "$journald" && process_soon journald test -S /run/systemd/journal/stdout
}

# Starts a daemon as systemd does: its stderr is a stream to the journal, and JOURNAL_STREAM says so.
cat >"$work/journaled" <<END
#!/usr/bin/python3
import os, socket, sys
stream = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
stream.connect("/run/systemd/journal/stdout")
# Identifier, unit, priority, priorities as prefix, and three places to forward to.
stream.sendall(b"quadhsmd\n\n6\n1\n0\n0\n0\n")
os.dup2(stream.fileno(), 2)
status = os.fstat(2)
os.environ["JOURNAL_STREAM"] = f"{status.st_dev}:{status.st_ino}"
os.execv("$bin/quadhsmd", ["quadhsmd"] + sys.argv[1:])
END
chmod +x "$work/journaled"

journal() { # PATTERN [OPTION...]: does a line of the journal match?
    prints "$1" journalctl --no-pager --output=cat "${@:2}"
}

node_config alpha east hsm "unlock:" "  method: file" "  file: $work/alpha.key" # for the error at the end
run journal_start
node_daemon[alpha]=$work/journaled
run cluster_make alpha
check "an event is found by its name" soon journal 'info leading: node=alpha' QUADHSM_EVENT=leader-changed
check "and by its fields" journal 'info leading: node=alpha' QUADHSM_NODE=alpha QUADHSM_LEADER=alpha
check "other lines are in the journal, too" soon journal '^[^ ]+ info started: node=alpha' --identifier=quadhsmd
chmod 644 "$work/alpha.key"
node_stop alpha
process_start alpha "$work/journaled" --config "$work/alpha.yaml"
check "a node whose key file others may read does not start" eval 'soon not process_runs alpha && not process_wait alpha'
check "it says why, as an error" soon journal 'error the key file is open to others' --priority=err --identifier=quadhsmd
finish
