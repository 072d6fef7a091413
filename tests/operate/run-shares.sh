#!/bin/bash
# Nothing on the nodes' disks opens their keys. A restarted node gets the cluster's key from a running one. When
# the power fails everywhere, two of three people unlock one node with their shares, and the other one follows,
# while an application waits and then signs again. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/lib.sh"

shares=$work/shares
recovery=$work/recovery
backup=$work/backup.qhbackup

policy_says() { # JSON TEXT
    officer cluster unlock-policy --json | grep -qE "$1"
}

make_shares() { # FOLDER [OPTION...]
    officer cluster unlock-shares --need 2 --of 3 --out "$1" "${@:2}"
}

# The configuration as `quadhsm node rekey` asks for it, and no key file any more.
member_configure() { # NAME
    node_unlock_configure "$1" member && rm "$(node_key_file "$1")"
}

member_rekey() { # NAME
    node_control rekey "$1" --method member | tee "$work/rekey.out" && grep -q 'method: member' "$work/rekey.out"
}

pass_share() { # NODE FILE...
    local -a options=("${@:2}")

    node_control unlock "$1" "${options[@]/#/--share=}"
}

# It stays locked although it has had the time to ask several times.
stays_locked() { # NODE
    soon grep -q 'refuse to give the cluster.s key' "$work/$1.log" && sleep 2 && node_is "$1" locked
}

# As if all of what a node logged before were old.
log_forget() { # NODE
    : >"$work/$1.log"
}

# Another application, which begins while the power is off. It tries until it has signed.
waiter_start() {
    # shellcheck disable=SC2016 # the inner shell expands it
    process_start waiter bash -c 'until "$@" </dev/null; do sleep 0.3; done; echo "signed"' waiter \
        "$bin/tests/integration/qh-client" --config "$work/admin/app.yaml" --partition apps --pin-file "$pins/cu" \
        --label key --once
}

waiter_has_signed() {
    grep -q '^signed$' "$work/waiter.log"
}

production_without shares recovery # the scenario makes both in shares
run cluster_pair --witness
run app_prepare
run nodes_catch_up alpha beta
app_start
app_tell "all is well"

# ---- the owner makes shares and lets members give the key

check "at first nobody has shares, and members give no key" policy_says '"members": *false'
check_refused "members give no key as long as nobody has shares" 1 'make shares with' \
    officer cluster unlock-policy --members allow
check_refused "a node cannot rely on members that give no key" 1 'members allow' \
    node_control rekey alpha --method member
check "shares for three people are made" make_shares "$shares"
check "each has a file that only its owner reads" test "$(stat -c %a "$shares"/share-*.txt | sort | uniq -c | tr -s ' ')" = " 3 600"
check_refused "shares are not replaced by mistake" 1 'replace' make_shares "$work/second"
check "shares that the cluster does not know are not left behind" not test -e "$work/second"
check "members may give the key" officer cluster unlock-policy --members allow
run nodes_catch_up alpha beta
check "the policy says so" policy_says '"members": *true'
check_refused "shares stay as long as members give the key" 1 'make shares with' \
    officer cluster unlock-policy --drop-shares

# ---- nodes without an unlock secret on their disks

for node in alpha beta; do
    check "$node will keep no unlock secret" member_rekey "$node"
    run node_kill "$node"
    run member_configure "$node"
    check "$node gets its key from a running node" node_restart "$node"
done
app_tell "both nodes rely on members"
run node_kill alpha
check "and once more" node_restart alpha

# ---- the power fails everywhere

app_finish
app_kill
run power_cut alpha beta omega
run waiter_start
check "alpha is locked" soon node_is alpha locked
check "beta is locked" soon node_is beta locked
check_refused "what is no share is told from one" 1 'line 1' pass_share alpha "$so_password"
check "one person passes a share" pass_share alpha "$shares/share-1.txt"
check "one share does not unlock a node" node_is alpha locked
check_refused "the same share again does not count" 1 'given before' pass_share alpha "$shares/share-1.txt"
check "the application waits" eval 'process_runs waiter && not waiter_has_signed'
cat "$shares/share-1.txt" "$shares/share-3.txt" >"$work/two-shares.txt"
check "another person's share counts, also after one that was given before" pass_share alpha "$work/two-shares.txt"
check "alpha is ready" soon node_is_ready alpha
check "beta follows by itself" soon node_is_ready beta
check "the application signs" soon waiter_has_signed
check "changes are made" soon key generate --type ec:P-256 --label after

# ---- new shares end the old ones

check "shares are replaced" make_shares "$work/fresh" --replace
check_refused "a repeated call cannot claim other numbers" 1 'it has 3 shares, of which 2 are needed' \
    officer cluster unlock-shares --need 3 --of 3 --out "$work/fresh" --replace --again
check_refused "nor more shares than there are" 1 'it has 3 shares' \
    officer cluster unlock-shares --need 2 --of 5 --out "$work/fresh" --replace --again
cp -r "$work/fresh" "$work/mixed" && cp -f "$shares/share-3.txt" "$work/mixed/"
check_refused "nor count a share of another set" 1 'share-3.txt' make_shares "$work/mixed" --replace --again
check "a repeated call goes on with the same shares" make_shares "$work/fresh" --replace --again
run nodes_catch_up alpha beta
run power_cut alpha beta omega
check_refused "a share of the earlier set is refused" 1 'of set' pass_share beta "$shares/share-1.txt"
check "two new ones in one call unlock beta" pass_share beta "$work/fresh/share-2.txt" "$work/fresh/share-3.txt"
check "alpha follows by itself" soon node_is_ready alpha

check_refused "programs get the advice as one line" 1 '"detail": "[^\\]*again; keep ' \
    officer_alone cluster unlock-shares --need 2 --of 3 --out "$work/unsigned" --replace --json

# ---- who gets nothing

run officer cluster unlock-policy --members deny
run nodes_catch_up alpha beta
run node_kill beta
log_forget beta
run node_start beta
check "no node gets the key if the owner does not allow it" stays_locked beta
check_refused "shares stay while the nodes need them" 1 'nobody could unlock them' \
    officer cluster unlock-policy --members deny --drop-shares
check "beta gets it as soon as the owner allows it" officer cluster unlock-policy --members allow
check "and is ready" soon node_is_ready beta
run nodes_catch_up alpha beta
run node_kill beta
check "new shares name a node that has missed them" prints 'beta does not know the new shares' \
    eval "rm -r '$work/fresh' && make_shares '$work/fresh' --replace"
check "also for programs" prints '"node": "beta"' \
    eval "rm -r '$work/fresh' && make_shares '$work/fresh' --replace --json"
check "and so does a denial" prints '"node": "beta"' officer cluster unlock-policy --members deny --json
run officer cluster unlock-policy --members allow
check "beta is removed from the cluster" officer node remove beta --yes
log_forget beta
run node_start beta
check "a removed node gets nothing" stays_locked beta
check "and its status says why" soon prints "in vain, because this node was removed" node_control status beta
run node_kill beta

# ---- a new node that never had an unlock secret

run node_config gamma east hsm "unlock:" "  method: member"
check "a new node joins without an unlock secret" node_join gamma
check "it is ready" soon node_is_ready gamma
run node_kill gamma
check "it gets its key from a running node" node_restart gamma

# ---- a passphrase that is lost

printf 'nobody will remember this' >"$work/passphrase"
run install -m 400 /dev/null "$work/empty.key"
check_refused "an empty key file is not blamed on its folder" 1 'must have 64 hex digits' \
    node_control rekey gamma --method file --file "$work/empty.key"
check "gamma gets a passphrase" node_control rekey gamma --method passphrase --new-passphrase-file "$work/passphrase"
run node_kill gamma
run sed -i 's/method: member/method: passphrase/' "$work/gamma.yaml"
run node_start gamma
check "it waits for the passphrase" soon node_is gamma locked
check "shares unlock it as well" pass_share gamma "$work/fresh/share-1.txt" "$work/fresh/share-2.txt"
check "it is ready again" soon node_is_ready gamma

# ---- the audit trail

in_audit() { # OPERATION
    officer audit list --json | grep -q "\"$1\""
}
check "the audit trail names unlocks with shares" soon in_audit node_unlock_share
check "and the keys that members gave" soon in_audit node_key

# ---- the recovery secret of backups in shares

check "the recovery secret is made in shares" officer backup key --need 2 --of 3 --out "$recovery"
run nodes_catch_up alpha gamma
check "a backup is made" "$quadhsm" cluster backup "$backup"
check_refused "one share does not open it" 1 '1 more share' "$quadhsm" backup verify "$backup" --recovery "$recovery/share-1.txt"
check "two shares open it" "$quadhsm" backup verify "$backup" --recovery "$recovery/share-1.txt" \
    --recovery "$recovery/share-2.txt"
cat "$recovery"/share-[23].txt >"$work/both.txt"
check "also from one file" "$quadhsm" backup verify "$backup" --recovery "$work/both.txt"
check_refused "shares that unlock nodes do not open it" 1 'unlocks nodes' "$quadhsm" backup verify "$backup" \
    --recovery "$work/fresh/share-1.txt"
check "two shares replace the officer's lost password" approved "$quadhsm" role reset --control "$(socket alpha)" \
    --recovery "$recovery/share-3.txt" --recovery "$recovery/share-1.txt" --new-pin-file "$so_password"

# ---- all nodes are lost; the shares survive

node_kill alpha gamma omega
run node_config delta east hsm "unlock:" "  method: member"
check "the lost cluster is restored with two shares" "$quadhsm" cluster restore "$backup" --yes \
    --config "$work/delta.yaml" --daemon "$bin/quadhsmd" --recovery "$recovery/share-2.txt" \
    --recovery "$recovery/share-3.txt"
run node_start delta
check "its first node is locked" soon node_is delta locked
check "shares of the lost cluster unlock it" pass_share delta "$work/fresh/share-1.txt" "$work/fresh/share-3.txt"
check "it is ready" soon node_is_ready delta
finish
