#!/bin/bash
# The part of the search that is about limited users and fixed keys (doc/testing.md), in a small size. It must find
# nothing in the product, and the hole of each guard that is taken out. run-search.sh searches the same roles deeper.
# Prints "N passed, N failed" at its end.
set -u
search=${top_builddir:-.}/tests/search/qh-search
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

shows() { # HARM OPTION...
    "$search" "${@:2}" | sed -n "/^FOUND $1:/,/replay:/p" | grep .
}

finds_without() { # GUARD ROLE POLICY HARM
    check "without the guard $1, the search finds the harm $4" shows "$4" --without "$1" --role "$2" --policy "$3" --depth 1
}

finds_without right-to-use limited off exceeded
finds_without right-to-change tenant off exceeded
finds_without right-to-see limited off exceeded
finds_without relabel limited off widened
finds_without fixed limited off unfixed
finds_without fixed fixed off unfixed
finds_without grant granter loosen granted
finds_without rule ruler loosen looser

for role in limited tenant fixed granter ruler; do
    check "as $role, she reaches nothing that is forbidden" "$search" --role "$role" --states 60 --walks 3
done

echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
