#!/bin/bash
# The twin test (doc/testing.md). It must find nothing in the product. It must find the fault of each guard that is
# taken out, or it could not have seen anything. Prints "N passed, N failed" at its end.
set -u
twin=${top_builddir:-.}/tests/search/qh-twin
passed=0
failed=0

check() { # WHAT COMMAND...
    if "${@:2}"; then
        passed=$((passed + 1))
        echo "ok: $1"
    else
        failed=$((failed + 1))
        echo "FAILED: $1"
    fi
}

finds_without() { # GUARD START MISSED FINDING
    "$twin" --without "$1" --start "$2" --missed "$3" | grep -A 5 "^FOUND $4:"
}

check "if a change is authorized only once, a revoked client destroys a key" \
    finds_without rights cluster 'client_revoke name=bens' 'stale-commit of destroy, follower'
check "if a leader trusts its own records, a deposed one lacks a signature" \
    finds_without leader cluster-approvals 'the signatures for approval_ask' 'false-no of use, deposed'
check "without the compare of sources, a key is derived from a destroyed one" \
    finds_without sources cluster 'destroy id' 'stale-commit of derive, follower'
check "if no answer is held back, a new key is missing" \
    finds_without no cluster generate 'false-no of find, follower'
check "if a node does not see that it is alone, an old answer lacks its mark" \
    finds_without alone names 'destroy id' 'wrong-mark of use, alone'
check "if clients wait for no change, a disabled key still works" \
    finds_without restricts names DISABLED 'not-waited-for of use, follower'
check "if a change does not compare its user, a revoked right makes a key" \
    finds_without rights rights pattern=nothing 'stale-commit of generate, follower'

check "each operation is covered, and a lagging node answers as it may" "$twin" --complete

echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
