#!/bin/bash
# What nodes do by themselves is in the audit trail as well, once each: who votes, also after a recovery that no leader
# saw, which format the cluster writes, and new certificates. The clock runs years ahead for these. Needs libfaketime
# (Debian: libfaketime). Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/../operate/lib.sh"
# shellcheck source=tests/lib/clock.sh
. "$(dirname "$0")/../lib/clock.sh"

# Does the trail have these events of the operation, and no others? Each is a pattern for its details.
are() { # OPERATION PATTERN...
    officer audit list --operation "$1" --json >"$work/events" && python3 - "$work/events" "${@:2}" <<'END2'
import json, re, sys

found = [event["details"] for event in json.load(open(sys.argv[1]))]
print(*found, sep="\n")
sys.exit(len(found) != len(sys.argv) - 2 or not all(map(re.fullmatch, sys.argv[2:], found)))
END2
}
all_stop() { node_stop alpha && node_stop beta; }
all_start() { node_start alpha && node_restart beta && wait_for 30 node_is_ready alpha; }

# Voters that come within one tick share an event.
voters=("voters=alpha")
run cluster_single
check "the trail says who votes" soon are voters "${voters[@]}"
node_config beta east hsm
node_config omega north witness
run node_join beta
voters+=("added=beta voters=alpha,beta")
check "and who was added" soon are voters "${voters[@]}"
run node_join omega
voters+=("added=omega voters=alpha,beta,omega")
check "also a witness" soon are voters "${voters[@]}"
check "a node is removed" officer node remove omega --yes
voters+=("removed=omega voters=alpha,beta")
check "and the trail says when it has lost its vote" soon are voters "${voters[@]}"
check "no other format was written" are cluster_format

run all_stop
node_daemon[alpha]=$bin/tests/security/quadhsmd-later
node_daemon[beta]=$bin/tests/security/quadhsmd-later
run all_start
later_format=$(($(format_current) + 50)) # quadhsmd-later
check "a new build writes another format" soon are cluster_format "format=$later_format"
check "the trail says which nodes read it" are node_format "node=(alpha|beta) format=$later_format" "node=(alpha|beta) format=$later_format"

run all_stop
clock +760d
run all_start
check "each node renews its certificate" soon are node_certificate 'ends=20..-..-..' 'ends=20..-..-..'
run all_stop
clock +6500d
run all_start
run soon "$quadhsm" client renew admin --dir "$work/admin" --control "$(socket beta)" --password-file "$so_password"
check "the leader renews that of the authority" wait_for 45 are authority_certificate 'ends=20..-..-..'

run all_stop
run "$quadhsm" cluster recover --config "$work/alpha.yaml" --daemon "${node_daemon[alpha]}" --yes
run node_restart alpha
check "a recovery is told when the node leads" soon are voters "${voters[@]}" "removed=beta voters=alpha"
public=$(officer audit key)
run officer audit export "$work/trail"
check "the trail is whole" prints 'is whole' "$quadhsm" audit verify "$work/trail" --public-key "$public"
finish
