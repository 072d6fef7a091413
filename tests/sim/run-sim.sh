#!/bin/bash
# The simulator's tests: no seed may fail with the guard; the same seeds must fail without it,
# or they could not have seen anything; and for the rules for which a scenario is known to
# need it, that scenario must fail with this rule alone switched off. (The unit tests of the
# guard show each rule on its own, too.)
#
# SIM_SEEDS: how many seeds over all scenarios, 253 if it is not set. Prints "N passed, N failed"
# at its end. Without the guard, the first 92 of them show enough violations. SIM_EACH_RULE=no leaves out the runs with
# one rule off, which test the simulator and not the product. QH_SEED chooses other seeds for the runs with the guard.
# The runs that must find a fault keep their seeds.
set -u
sim=${top_builddir:-.}/tests/sim/qh-sim
seeds=${SIM_SEEDS:-253}
first=$((${QH_SEED:-0} * 10000 + 1))
unguarded=$((seeds < 92 ? seeds : 92))
all=7fffff # GUARD_RULES_ALL
passed=0
failed=0
out=$(mktemp) || exit 1
trap 'rm -f "$out"' EXIT

check() { # WHAT CONDITION...
    if [ "${@:2}" ]; then
        passed=$((passed + 1))
        echo "ok: $1"
    else
        failed=$((failed + 1))
        echo "FAILED: $1"
    fi
}

# Run the simulator; its output goes to the log, and its closing line into variables.
run() { # ARGUMENT...
    local line

    "$sim" "$@" >"$out" 2>&1
    line=$(sed -n 's/^sim: rules [0-9a-f]*: //p' "$out")
    ran=0 ok=0 violations=0 crashes=0 stuck=0
    read -r ran _ ok _ violations _ crashes _ stuck _ <<<"$line"
    : "${ran:=0}" "${ok:=0}" "${violations:=0}" "${crashes:=0}" "${stuck:=0}"
}

# The rules of the guard have names; the simulator takes bits.
needs_rule() { # RULE MASK SCENARIO SEEDS-AT-MOST
    run --scenario "$3" --seeds "$4" --rules "$(printf '%x' $((0x$all & ~$2)))" --stop
    grep -m 1 -A 1 '^[a-z-]* seed ' "$out"
    check "without $1, scenario $3 fails ($ran seeds)" $((violations + crashes + stuck)) -gt 0
}

echo "With the guard, from seed $first on:"
run --first "$first" --seeds "$seeds"
cat "$out"
check "$ran seeds over all scenarios" "$ran" -ge "$seeds"
check "no violation" "$violations" -eq 0 -a "$ok" -gt 0
check "no crash" "$crashes" -eq 0 -a "$ok" -gt 0
check "nothing stuck" "$stuck" -eq 0 -a "$ok" -gt 0
run --scenario full-disk --seed 51 --seconds 0
check "a node whose first message is a snapshot installs it" "$ok" -eq 1
run --scenario narrow-log --seed 240 --seconds 0
check "no drawn delay deposes a leader while a follower is away" "$ok" -eq 1
run --scenario restored-roles --seed 8542520027 --seconds 0
check "a pair loses nothing that its restored leader has committed with a new voter" "$ok" -eq 1
run --scenario lagging-heir --seeds 20
check "a witness hands over to a node that was catching up" "$ok" -eq 20
for scenario in repair-three repair-four repair-five repair-spread; do
    run --scenario $scenario --first "$first" --seeds 20
    grep -m 1 -A 1 '^[a-z-]* seed ' "$out"
    check "$scenario survives a second fault at each step" "$ok" -eq 20
done

echo
echo "With the stock library, from seed 1 on:"
run --seeds "$unguarded" --rules 0
grep -v -e ' seed ' -e '^    replay' "$out"
check "$ran seeds without the guard" "$ran" -ge "$unguarded"
check "violations show without the guard ($violations)" "$violations" -gt 0

if [ "${SIM_EACH_RULE:-yes}" = yes ]; then
    echo
    echo "One rule off at a time:"
    needs_rule "R1 and R2 (either alone is enough there)" $((1 << 0 | 1 << 1)) coups-three 100
    needs_rule "R4 alone" $((1 << 3)) disk-errors 20
    needs_rule "R5 alone" $((1 << 4)) three 20
    needs_rule "R6 alone" $((1 << 5)) heirs 400
    needs_rule "R10 alone" $((1 << 6)) rollback 300
    needs_rule "R15 alone" $((1 << 9)) wan 5
    needs_rule "R16 alone" $((1 << 10)) slow-snapshots 60
    needs_rule "R17 alone" $((1 << 11)) lone 20
    needs_rule "R18 alone" $((1 << 12)) lone 60
    needs_rule "R19 alone" $((1 << 13)) lone 600
    needs_rule "R21 alone" $((1 << 15)) liar 20
    needs_rule "R23 and R24" $((1 << 17 | 1 << 18)) narrow-log 2
    needs_rule "R24 alone" $((1 << 18)) narrow-snapshot 2
    needs_rule "R25 alone" $((1 << 19)) demoted 5
    needs_rule "R25 alone" $((1 << 19)) promoted 5
    needs_rule "R26 alone" $((1 << 20)) standbys-fail 2
    needs_rule "R28 alone" $((1 << 22)) restored-three 20
fi

echo
echo "Disks that went back, and nobody looks:"
run --scenario old-disk --seeds 60 --old-disks-start --stop
grep -m 1 -A 1 '^[a-z-]* seed ' "$out"
check "scenario old-disk fails ($ran seeds)" $((violations + crashes + stuck)) -gt 0

echo
echo "Disks that stall, and nobody looks:"
run --scenario hung-disk --seeds 5 --disks-unwatched --stop
grep -m 1 -A 1 '^[a-z-]* seed ' "$out"
check "scenario hung-disk fails ($ran seeds)" "$violations" -gt 0

echo
echo "Links that half work, and nobody looks:"
run --scenario paths-five --seeds 10 --progress-unwatched --stop
grep -m 1 -A 1 '^[a-z-]* seed ' "$out"
check "scenario paths-five fails ($ran seeds)" "$violations" -gt 0

echo
echo "A locked data node that lies, and is trusted for its kind:"
run --scenario liar-locked --seeds 5 --by-kind --stop
grep -m 1 -A 1 '^[a-z-]* seed ' "$out"
check "scenario liar-locked fails ($ran seeds)" "$violations" -gt 0

echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
