#!/bin/bash
# The alerts: Prometheus watches a cluster over two regions and a witness, and each fault raises the alert that names
# it, and no other. Prints how long each took. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/interop/network.sh
. "$(dirname "$0")/../interop/network.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/../operate/lib.sh"
need curl prometheus promtool faketime
fake=$(find /usr/lib/*/faketime /usr/lib/faketime -name libfaketimeMT.so.1 2>/dev/null | head -1)
here=$top_srcdir/tests/monitoring
rules=$top_srcdir/conf/monitoring/quadhsm.rules.yml
prometheus=$net.100:9090

rules_fit() {
    local unit

    for unit in minutes hours; do
        python3 "$here/alerts.py" "$unit" "$rules" "$top_srcdir/doc/alerts.md" \
            "$top_srcdir/src/health/kinds.h" >"$work/$unit.yml" && promtool test rules "$work/$unit.yml" || return 1
    done
}

# The queries of the dashboard are read as rules.
dashboard_fits() {
    python3 "$here/dashboard.py" "${rules%/*}/grafana-dashboard.json" "$rules" "$top_srcdir"/doc/{metrics,guides/gateway}.md \
        >"$work/dashboard.yml" && promtool check rules "$work/dashboard.yml"
}

watched_config() { # NAME REGION ROLE NUMBER
    node_config "$1" "$2" "$3" "metrics:" "  local: $net.$4:7603"
    sed -i "s/^peer:/&\n  source: $net.$4/" "$work/$1.yaml"
}

prometheus_start() {
    {
        printf 'global: {scrape_interval: 1s, evaluation_interval: 1s}\nrule_files: [%s]\n' "$rules"
        printf 'scrape_configs:\n  - job_name: quadhsm\n    static_configs:\n      - targets: [%s]\n' \
            "$net.1:7603,$net.2:7603,$net.3:7603,$net.4:7603,$net.5:7603"
    } >"$work/prometheus.yml"
    process_start prometheus prometheus --config.file="$work/prometheus.yml" --storage.tsdb.path="$work/prometheus" \
        --web.listen-address="$prometheus" --log.level=warn
}

# One line for each alert that fires, with the label that names the place.
firing() {
    local answer labels name place

    answer=$(curl --silent --show-error --fail --data-urlencode 'query=ALERTS{alertstate="firing"}' \
        "http://$prometheus/api/v1/query") || return 1
    # This runs four times a second, so it starts no interpreter.
    while [[ $answer =~ \"alertname\":\"([^\"]*)([^}]*)(.*) ]]; do
        name=${BASH_REMATCH[1]} labels=${BASH_REMATCH[2]} answer=${BASH_REMATCH[3]} place=cluster
        [[ ! $labels =~ \"(member|partition|region)\":\"([^\"]*) ]] || place=${BASH_REMATCH[2]}
        echo "$name $place"
    done
}
fires() { # ALERT PLACE: this one alone
    firing >"$work/firing" && cat "$work/firing" && [ "$(cat "$work/firing")" = "$1 $2" ]
}
is_quiet() { firing >"$work/firing" && cat "$work/firing" && [ ! -s "$work/firing" ]; }

# Makes a fault, waits for its alert, and mends it.
fault() { # WHAT ALERT PLACE BREAK MEND
    local from=$SECONDS

    run eval "$4"
    check "$1: $2" wait_for 60 fires "$2" "$3"
    printf '    %-44s %-24s %3s s\n' "$1" "$2" $((SECONDS - from))
    run eval "$5"
    run wait_for 60 is_quiet
}

wrong_pins() {
    local i

    printf 'wrong-pin' >"$work/wrong"
    for i in {1..20}; do
        "$quadhsm" key list --partition apps --pin-file "$work/wrong" >"$work/pin" 2>&1
        ! grep -q 'is locked after' "$work/pin" || return 0
    done
    echo "the role was not locked after $i wrong PINs"
    return 1
}

late_daemon() {
    printf '#!/bin/sh\nexec env LD_PRELOAD=%q FAKETIME=-90s FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 %q "$@"\n' \
        "$fake${LD_PRELOAD:+:$LD_PRELOAD}" "$bin/quadhsmd" >"$work/quadhsmd-late"
    chmod +x "$work/quadhsmd-late"
}
beta_restart() { node_kill beta && node_restart beta; }

# Drops the traffic between the two nodes of west and the others, in the network of this scenario.
west_cut() {
    iptables -w -A INPUT -s "$net.3,$net.4" -d "$net.1,$net.2,$net.5" -j DROP &&
        iptables -w -A INPUT -d "$net.3,$net.4" -s "$net.1,$net.2,$net.5" -j DROP
}

# The leader's disk has 400 MiB, if this script may mount one.
small=$work/alpha
mkdir "$small"
if mount -t tmpfs -o size=400m,mode=700 tmpfs "$small" 2>/dev/null; then
    small_end() { umount -l "$small"; }
    at_end small_end
else
    skip_part "a disk that is almost full" "no file system can be mounted here (needs root)"
    small=
fi

check "the rules know each fault" rules_fit
check "the dashboard asks for what there is" dashboard_fits
watched_config alpha east hsm 1
watched_config beta east hsm 2
watched_config gamma west hsm 3
watched_config delta west hsm 4
watched_config omega north witness 5
run cluster_make alpha beta gamma delta omega
run app_prepare
run prometheus_start
check "a healthy cluster raises no alert" wait_for 30 is_quiet

fault "a node dies" QuadhsmMemberDown beta "node_kill beta" "node_restart beta"
fault "a node freezes" QuadhsmMemberDown delta "node_freeze delta" "node_thaw delta"
fault "a region is lost" QuadhsmRegionDown west "node_kill gamma; node_kill delta" "node_restart gamma && node_restart delta"
if iptables -w -S >/dev/null 2>&1; then
    fault "a region is cut off" QuadhsmRegionDown west west_cut "iptables -w -F INPUT"
else
    skip_part "a region that is cut off" "iptables does not work here"
fi
fault "the majority is lost" QuadhsmNoMajority cluster "node_kill gamma; node_kill delta; node_kill omega" \
    "node_start omega && node_restart gamma && node_restart delta"
fault "wrong PINs lock a role" QuadhsmRoleLocked apps wrong_pins \
    "\"\$quadhsm\" role unlock --partition apps --role co --pin-file \"\$pins/po\""
run late_daemon
fault "a clock is wrong" QuadhsmClockWrong beta "node_daemon[beta]=\$work/quadhsmd-late; beta_restart" \
    "unset 'node_daemon[beta]'; beta_restart"
[ -z "$small" ] ||
    fault "a disk is almost full" QuadhsmDiskLow alpha "head -c 150M /dev/zero >\$small/filler" "rm \$small/filler"
finish
