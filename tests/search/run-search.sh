#!/bin/bash
# The search for what one person can do alone (doc/testing.md). It must find nothing in the product. It must find the
# harms while approvals are off, and the hole of each guard that is taken out, or it could not have seen anything.
#
# SEARCH_STATES: how many states it expands for each role and policy; 0: all, to depth four. SEARCH_WALKS: how many
# random sequences it adds to each. QH_SEED chooses other sequences. Prints "N passed, N failed" at its end.
set -u
search=${top_builddir:-.}/tests/search/qh-search
states=${SEARCH_STATES:-130}
walks=${SEARCH_WALKS:-3}
seed=${QH_SEED:-1}
passed=0
failed=0
out=$(mktemp) || exit 1
trap 'rm -f "$out"' EXIT

check() { # WHAT COMMAND...
    if "${@:2}"; then
        passed=$((passed + 1))
        echo "ok: $1"
    else
        failed=$((failed + 1))
        echo "FAILED: $1"
    fi
}

shows() { # LINE: print the finding that begins so, with its moves
    sed -n "/^$1:/,/replay:/p" "$out" | grep .
}

finds_without() { # GUARD ROLE POLICY DEPTH HARM
    "$search" --without "$1" --role "$2" --policy "$3" --depth "$4" >"$out"
    check "without the guard $1, the search finds the harm $5" shows "FOUND $5"
}

replays() { # the last finding that was printed, with and without the guard
    local -a words

    read -ra words <<<"$(sed -n 's/^ *replay: qh-search //p' "$out" | tail -n 1)"
    "$search" "${words[@]}"
    [ $? -eq 1 ] && "$search" "${words[@]:0:4}" "${words[@]:6}"
}

echo "With approvals off:"
"$search" --role so --policy off --depth 1 --reached >"$out"
for harm in master-key lost returned officers clients recovery members partition looser trail; do
    check "an officer reaches the harm $harm" shows "allowed $harm"
done
"$search" --role co --policy off --depth 1 --reached >"$out"
check "a crypto officer reaches the harm bytes" shows "allowed bytes"
"$search" --role po --policy off --depth 1 --reached >"$out"
check "a partition officer reaches the harm partition with a credential" shows "allowed partition"

echo
echo "One guard out at a time:"
finds_without origin co export 2 bytes
if [ "$states" -eq 0 ]; then
    finds_without retention so all 4 lost
else
    finds_without retention so all-2 3 lost # here the period is 0 already, which saves a move
fi
finds_without clients so all 1 clients
finds_without recovery so export 2 master-key
check "a finding can be replayed, and needs the hole" replays
finds_without asker so all 1 master-key
finds_without mark cu officers 1 guarded-use
finds_without destroy co delete 1 guarded-gone
finds_without duties so off-2 1 separate
finds_without witnesses so off 2 witnesses
finds_without events co all 1 no-event
finds_without uses cu off 1 no-use-event
finds_without ids keeper export 3 same-id
check "and the harm other-wrapping" shows "FOUND other-wrapping"
finds_without trash keeper delete 3 lost
finds_without parts keeper export 2 part
finds_without name keeper export 2 name-taken
finds_without zeroize keeper export 1 guarded-gone

echo
echo "The product, with random sequences of seed $seed:"
check "each operation has its rows, each move works, and nobody reaches what the policy forbids" \
    "$search" --states "$states" --walks "$walks" --seed "$seed" --complete --jobs "$(nproc)"

echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
