#!/bin/bash
# The goals for speed and memory, each beside what this machine measures now: five minutes. The
# figures come from the other benchmarks, whose whole output is in QH_GOALS_DIR if that is set.
set -u
here=$(cd "$(dirname "$0")" && pwd)
bin=${top_builddir:?the build directory}
out=${QH_GOALS_DIR:-$(mktemp -d)}
[ -n "${QH_GOALS_DIR:-}" ] || trap 'rm -rf "$out"' EXIT
mkdir -p "$out" || exit 1

# part NAME COMMAND...
part() {
    local name=$1

    shift
    echo "... $name" >&2
    if ! "$@" >"$out/$name" 2>&1; then
        cat "$out/$name" >&2
        echo "the benchmark \"$name\" has failed" >&2
        exit 1
    fi
}

# figure NAME LINE FIELD: of the first line that begins so; a negative FIELD counts from the end.
figure() {
    awk -v line="$2" -v field="$3" \
        '$0 ~ "^ *" line { print field < 0 ? $(NF + 1 + field) : $field; exit }' "$out/$1"
}

# goal WHAT MEASURED GOAL [more]: less is better, unless more is.
goal() {
    awk -v what="$1" -v measured="$2" -v goal="$3" -v more="${4:-}" 'BEGIN {
        met = more != "" ? measured >= goal : measured <= goal
        if (measured == "") { measured = "?"; met = 0 }
        printf "%-66s %9s %9s  %s\n", what, measured, goal, goal == "-" ? "no AVX-512 IFMA" : met ? "met" : "missed"
    }'
}

# note WHAT MEASURED: a figure without a goal.
note() { printf '%-66s %9s\n' "$1" "${2:-?}"; }

sum() { awk -v a="$1" -v b="$2" 'BEGIN { print a + b }'; }

# Ticks in which the host of this virtual machine kept a processor from running, and all ticks.
ticks() { awk '/^cpu / { print $9, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9 }' /proc/stat; }

read -r stolen_before all_before < <(ticks)
part service "$here/run-service.sh"
part pkcs11 "$here/run-pkcs11.sh" --only '1 KiB' --seconds 1 --repetitions 3 --objects 10
part threads "$here/run-pkcs11.sh" --sweep
part bulk "$here/run-bulk.sh"
part rsa "$here/run-pkcs11.sh" --only 'RSA-2048 sign' --threads 32 --seconds 1 --repetitions 3 --objects 10
part commit "$bin/tests/bench/qh-bench-commit" --repetitions 0 --outages 5 --busy 0
for run in 1 2 3; do # one slow write of the disk decides a run
    part "scale$run" "$bin/tests/bench/qh-bench-scale" --nodes 1 --windows 12
done
part objects "$here/run-objects.sh"
part clients "$here/run-clients.sh"

read -r stolen all < <(ticks)
echo "The machine's host took $((100 * (stolen - stolen_before) / (all - all_before))) % of the processors' time (steal)."
printf '%-66s %9s %9s\n' '' measured goal
if grep -qw avx512ifma /proc/cpuinfo; then
    rsa=RSA-2048 rsa_rate=10000 rsa_ratio=0.50
elif grep -qw avx2 /proc/cpuinfo; then
    rsa='RSA-2048, AVX2 only' rsa_rate=- rsa_ratio=0.95
else
    rsa='RSA-2048, no AVX2' rsa_rate=- rsa_ratio=1.05
fi
goal 'RSA-2048 signatures a second, PKCS#11 module, 32 threads' \
    "$(figure rsa 'RSA-2048 sign' 4)" "$rsa_rate" more
goal "$rsa, 8 threads: node's processor time to OpenSSL's" "$(figure service 'RSA-2048 sign +8 ' -2)" "$rsa_ratio"
note '  the range of its rounds' "$(figure service 'RSA-2048 sign +8 ' -1)"
goal "P-256, 8 threads: the same" "$(figure service 'P-256 sign +8 ' -2)" 1.40
note 'AES-GCM of 1 KiB, 8 threads: us of processor time, client and node' \
    "$(sum "$(figure pkcs11 'AES-256-GCM 1 KiB +8 ' 6)" "$(figure pkcs11 'AES-256-GCM 1 KiB +8 ' 7)")"
note "AES-GCM, 1 thread: rate to SoftHSM2's in process" "$(figure pkcs11 'AES-256-GCM 1 KiB +1 ' -1)"
note 'HMAC, 1 thread: the same' "$(figure pkcs11 'HMAC-SHA256 1 KiB +1 ' -1)"
goal 'AES-GCM of 1 KiB in bulk, one thread, to one call at a time' "$(figure bulk AES-256-GCM -2)" 6 more
goal 'RSA-2048 in bulk, one thread, to 32 threads' "$(figure bulk RSA-2048 -1)" 0.90 more
goal 'lowest rate with 2 to 64 threads, to that of one thread: AES-GCM' \
    "$(figure threads 'lowest ratio of AES' -1)" 0.90 more
goal 'lowest rate with 2 to 64 threads, to that of one thread: HMAC' \
    "$(figure threads 'lowest ratio of HMAC' -1)" 0.90 more
goal "new P-256 key pair, 8 threads: node's processor time in us" "$(figure service 'P-256 key creation +8 ' -4)" 300
goal 'frozen leader: ms until the next change, median' "$(figure commit 'quadhsm +SIGSTOP' 5)" 300
goal 'slowest commit during a snapshot: ms beyond that before, median' \
    "$(for run in 1 2 3; do figure "scale$run" 'slowest commit of all' -2; done | sort -n | sed -n 2p)" 50
goal '100,000 keys: memory of the node in MB, after making them' "$(figure objects 'resident after' -2)" 200
goal '100,000 keys: the same after a restart' \
    "$(awk '/^ *memory of the node +[0-9]+ to/ { printf "%d", $5 * 1024 / 1000000 }' "$out/objects")" 200
goal '100,000 keys: ms until ready after a restart' "$(figure objects 'ready' 2)" 1500
goal 'memory for a connected client in KiB' "$(figure clients '[0-9]+ connected clients' -8)" 20
