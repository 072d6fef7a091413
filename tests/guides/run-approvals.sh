#!/bin/bash
# doc/guides/approvals.md on the installed packages: three officers, a guarded change, a marked key and a successor.
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/guides/operator.sh
. "$(dirname "$0")/operator.sh"

signs() { # OFFICER ID
    ops 'approval sign' "05b97d54=$2" "anna.pem=$1.pem"
}

# Prints the approval that the last command of "prints" or "fails_with" has opened.
approval_id() {
    grep -om1 'approval sign [0-9a-f]*' printed | cut -d ' ' -f 3
}

two_sign() {
    local id

    id=$(approval_id) && signs anna "$id" && signs ben "$id"
}

# The command is refused at first, and works after two signatures.
needs_approval() { # WORDS
    fails_with 1 'needs 2 more signatures' ops "$1" && two_sign && ops "$1"
}

root_signs() {
    key sign root --in anna.pub --out "signature-$RANDOM"
}

run cluster_single
run partition_make apps
run officer partition create old
guide_open doc/guides/approvals.md
for name in anna ben carl dora; do
    check "$name makes a key" ops genpkey "anna.pem=$name.pem"
    check "with a public half" ops 'openssl pkey' "anna.pem=$name.pem" "anna.pub=$name.pub"
    [ "$name" = dora ] || check "and becomes an officer" ops "user add $name"
done
check "the policy is set" ops 'quadhsm approval policy --need 2'

check "a deletion waits for the officers" fails_with 1 'deleting the partition: officers must approve it first' \
    ops 'partition delete'
id=$(approval_id)
check "one reads the sentence" prints 'allows once: delete the partition "old" .* it can be undeleted for 7d' signs anna "$id"
check "and signs" grep '1 of 2 signatures' printed
check_refused "which is not enough" 1 'needs 1 more' ops 'partition delete'
check "another one signs" signs carl "$id"
check "the command now works" ops 'partition delete'
check "and the partition is gone" prints_no '^old ' "$quadhsm" partition list
check "a narrower policy needs an approval" needs_approval '--for export'
check "and implies loosen" prints loosen officer approval policy

check "a marked key is made" ops 'key generate'
check_refused "which does not sign" 1 approval root_signs
check "its uses are asked for" prints 'allows: 12 uses' ops 'approval ask'
run two_sign
for _ in {1..11}; do
    run root_signs
done
check "after two signatures it signs 12 times" root_signs
check_refused "and no more" 1 approval root_signs

check "a successor needs an approval" needs_approval 'user add dora'
check "and so does a removal" needs_approval 'user remove'
check "the successor is an officer" prints '^so +dora ' officer user list
check "and the other one is not" not grep carl printed
guide_close
finish
