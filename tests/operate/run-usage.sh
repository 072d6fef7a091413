#!/bin/bash
# Who used which key: nodes are killed and cut off while keys are made and used. Afterwards each acknowledged
# event is in the checked trail exactly once. A node that changes its own record is found out. Ends with "N
# passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

audit() { officer audit "$@"; }
verify() { "$quadhsm" audit verify "$1" --public-key "$public" "${@:2}"; }

make_keys() {
    local number=0

    while [ ! -e "$work/enough" ]; do
        number=$((number + 1))
        ! key generate --type ec:P-256 --label "new-$number" >/dev/null 2>>"$work/keys.log" ||
            echo "new-$number" >>"$work/made"
        sleep 0.1 # leaves the processors to other scenarios
    done
}

signed_more() { # COUNT, than at the last call
    local count

    count=$(wc -l <"$work/signed")
    [ "$count" -ge $((signed_before + $1)) ] && signed_before=$count
}

# Everything that was acknowledged, against the checked file.
each_once() {
    verify "$work/trail" --since 1d --json >"$work/events.json" &&
        python3 - "$work/events.json" "$work/signed" "$work/made" <<'END'
import collections, json, sys

events = json.load(open(sys.argv[1]))["events"]
uses = collections.Counter((event["node"], event["number"], event.get("sha256"))
                           for event in events if event["operation"] == "sign" and event["result"] == "done")
keys = collections.Counter(event["objects"][0]["label"]
                           for event in events if event["operation"] == "generate" and event["result"] == "done")
signed = [(node, int(number), digest) for node, number, digest in map(str.split, open(sys.argv[2]))]
made = open(sys.argv[3]).read().split()
wrong = [use for use in signed if uses[use] != 1] + [key for key in made if keys[key] != 1]
print("    %d signatures at %s and %d keys were acknowledged; the trail has %d and %d"
      % (len(signed), " and ".join(sorted({use[0] for use in signed})), len(made), sum(uses.values()), len(keys)))
if len(set(signed)) != len(signed) or not signed or not made:
    wrong.append("two receipts for the same event, or none at all")
sys.exit(print("    wrong:", *wrong[:5]) or 1 if wrong else 0)
END
}

# TRAIL USES: print an export with the cluster's trail of one file and the uses of another one.
mix() {
    python3 - "$@" <<'END'
import sys

def split(name):
    data = open(name, "rb").read()
    at = 8
    while True:  # only the end of the trail names the members, in field 40
        start, at = at, at + 4 + int.from_bytes(data[at:at + 4], "little")
        if b"\xc2\x02\x05alpha" in data[start:at] or at >= len(data):
            return data[:at], data[at:]

sys.stdout.buffer.write(split(sys.argv[1])[0] + split(sys.argv[2])[1])
END
}

verify_piped() { cat "$work/trail" | verify /dev/stdin --operation sign; }
list_head() { [ "$({ audit list | head -3; } 2>&1 | wc -l)" = 3 ]; }

flip() { # FILE OFFSET FROM THE END
    python3 - "$@" <<'END'
import sys

with open(sys.argv[1], "r+b") as file:
    file.seek(-int(sys.argv[2]), 2)
    byte = file.read(1)[0]
    file.seek(-1, 1)
    file.write(bytes([byte ^ 1]))
END
}

node_config alpha east hsm "audit:" "  file: $work/alpha.json"
node_config beta east hsm
node_config omega north witness
run cluster_make alpha beta omega
run app_prepare
run nodes_catch_up alpha beta
public=$(audit key) || give_up "the audit trail has no key"

"$bin/tests/integration/qh-receipts" --config "$work/admin/app.yaml" --partition apps --pin-file "$pins/cu" \
    --label key --until "$work/enough" --save "$work/receipt" >"$work/signed" 2>"$work/receipts.log" &
signer=$!
make_keys &
maker=$!
signed_before=0
check "keys are used" soon signed_more 500
node_kill beta
check "also without beta" soon signed_more 500
run node_restart beta
node_kill alpha
check "and without alpha" soon signed_more 500
run node_restart alpha
node_freeze beta
node_freeze omega
check "alpha is cut off, and keys are used there" soon signed_more 500
node_thaw beta omega
check "and with all again" soon signed_more 500
touch "$work/enough"
check "each signature had a receipt" wait "$signer"
wait "$maker"
run nodes_catch_up alpha beta

check "the trail is exported" audit export "$work/trail"
check "and whole" prints 'uses of keys at node alpha' verify "$work/trail"
check "each acknowledged event is in it exactly once" each_once
grep '^    ' "$work/check.out"
check "also from a pipe" prints 'beta [0-9]* .* sign' verify_piped
check "head ends a list quietly" list_head
run audit export "$work/later"
mix "$work/later" "$work/trail" >"$work/mixed"
check_refused "uses of an earlier export are refused" 1 'come from another export' verify "$work/mixed"
check "alpha's own events are in its file" prints '"operation":"sign".*"client":"admin"' cat "$work/alpha.json"

# A receipt convinces somebody who has only the public key.
receipt() { "$quadhsm" audit receipt "$@" --public-key "$public"; }
check "a receipt is genuine" prints 'genuine: sign' receipt "$work/receipt" --data "$work/receipt.data"
check_refused "and not for other data" 1 'for other data' receipt "$work/receipt" --data "$work/signed"
run flip "$work/receipt" 100
check_refused "a changed receipt is refused" 1 'was changed' receipt "$work/receipt"

# Whoever has the disk and not the cluster's key can only destroy.
node_stop alpha
cp -r "$work/alpha/uses" "$work/before"
newest=$(find "$work/alpha/uses" -type f | sort | tail -1)
check "names are not in the clear on the disk" not files_have admin "$work/alpha/uses"
run truncate -s -2000 "$newest"
check "an export names the node that is down" prints 'node alpha: all are missing' audit export "$work/down"
check_refused "and is not whole" 1 'did not answer during the export' verify "$work/down"
check "except without this node" prints 'except for uses of keys at node alpha' verify "$work/down" --without alpha
run node_restart alpha
check "the trail is exported again, with a warning" prints 'node alpha: .*(cut off|changed)' audit export "$work/cut"
check_refused "uses that were cut off are named" 1 'node alpha: (one of the )?events [0-9]* to [0-9]* were (cut off|changed)|was changed' \
    verify "$work/cut"
run node_stop alpha
check "a removal says that the uses go with the node" prints 'quadhsm audit export' officer node remove alpha --yes
check "the next export says why they are missing" prints 'node alpha: .*the node was removed' audit export "$work/removed"
finish
