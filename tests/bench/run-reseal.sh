#!/bin/bash
# Measures `backup reseal` beside `backup verify`, for QH_OBJECTS keys (1,000,000) and for a tenth of them. The goals are at most four
# times the processor time of `backup verify`, and the same cost for each key. Each figure is the best of three runs.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
full=${QH_OBJECTS:-1000000}
recovery=(--recovery "$work/recovery")

# Prints the seconds of processor time, the elapsed seconds, and the peak of memory in MB.
measure_once() { # COMMAND...
    python3 -c '
import resource, subprocess, sys, time
start = time.monotonic()
subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(used.ru_utime + used.ru_stime, time.monotonic() - start, used.ru_maxrss * 1024 / 1e6)' "$@"
}

measure() { # NAME COMMAND...
    for _ in 1 2 3; do
        rm -rf "$work/new" && measure_once "${@:2}" >>"$work/$1" || return 1
    done
}

best() { sort -n "$work/$1" | head -n 1; } # NAME

run cluster_single
echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
run partition_make apps
run officer backup secret --out "$work/recovery"
first=0
for count in $((full / 10)) "$full"; do
    run "$bin/tests/integration/qh-keys" --pin-file "$pins/co" --partition apps --threads 32 --first "$first" --count "$count"
    run "$quadhsm" backup create "$work/$count.qhbackup"
    first=$count
done
node_kill alpha

for count in $((full / 10)) "$full"; do
    run measure "verify-$count" "$quadhsm" backup verify "$work/$count.qhbackup" "${recovery[@]}"
    run measure "reseal-$count" "$quadhsm" backup reseal "$work/$count.qhbackup" "${recovery[@]}" --out "$work/new" \
        --stolen --grace 1h --yes
    echo "$count $(best "verify-$count") $(best "reseal-$count")" >>"$work/figures"
done
awk '
    BEGIN { printf "%9s  %-7s %13s %11s %11s\n", "keys", "command", "processor, s", "elapsed, s", "memory, MB" }
    {
        row = "%9d  %-7s %13.2f %11.2f %11d\n"
        printf row row, $1, "verify", $2, $3, $4, $1, "reseal", $5, $6, $7
        printf "%9d  %-7s %13.2f %11.2f %11.2f\n", $1, "ratio", $5 / $2, $6 / $3, $7 / $4
        each[NR] = $5 / $1
        missed = missed || $5 > 4 * $2
    }
    END {
        printf "each key costs %.2f times as much at the full size\n", each[2] / each[1]
        missed = missed || each[2] > 1.25 * each[1]
        print "the goals are " (missed ? "missed" : "met")
        exit missed
    }' "$work/figures"
