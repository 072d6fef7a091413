#!/bin/bash
# The metrics of a pair with a witness: who may read them, and that they move when something happens. Ends
# with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/../operate/lib.sh"
need curl prometheus promtool
guide=$top_srcdir/doc/guides/monitoring.md

metrics_config() { # NAME REGION ROLE NUMBER
    local listen="  listen: $net.$4:7602"

    [ "$3" = hsm ] || listen="  # no TLS"
    node_config "$1" "$2" "$3" "metrics:" "$listen" "  local: $net.$4:7603" "  hardware: true"
}

# Prints the metrics that a client gets from a node over TLS, or why it does not get them.
by_tls() { # CLIENT NODE [OPTION...]
    curl --silent --show-error --fail-with-body --max-time 20 --cacert "$work/$1/ca.crt" --cert "$work/$1/client.crt" \
        --key "$work/$1/client.key" --resolve "$2:7602:$net.${node_number[$2]}" "${@:3}" "https://$2:7602/metrics"
}

by_local() { # NODE
    curl --silent --show-error --fail-with-body --max-time 20 "http://$net.${node_number[$1]}:7603/metrics"
}

without_certificate() { # NODE
    curl --silent --show-error --max-time 20 --cacert "$work/admin/ca.crt" \
        --resolve "$1:7602:$net.${node_number[$1]}" "https://$1:7602/metrics"
}

is_clean() { # NODE
    by_local "$1" >"$work/metrics" && promtool check metrics <"$work/metrics"
}

# Sums up all samples that begin so.
value() { # NODE SAMPLE
    by_local "$1" | awk -v sample="$2" 'index($0, sample) == 1 { found = 1; sum += $NF } END { if (!found) exit 1; printf "%.3f\n", sum }'
}

# Is the sum what it should be? `shows alpha quadhsm_leading == 1`
shows() { # NODE SAMPLE OPERATOR NUMBER
    local found

    found=$(value "$1" "$2") || { echo "$2: is not there"; return 1; }
    echo "$2 is $found"
    awk -v a="$found" -v b="$4" -v op="$3" \
        'BEGIN { exit !(op == "==" ? a == b : op == ">" ? a > b : op == "<" ? a < b : 0) }'
}

# Prints "METRIC LABEL" for each label that the samples of a node have.
labels_shown() { # NODE
    by_local "$1" | awk '
        $2 == "TYPE" { metric = $3 }
        /^#/ { next }
        { gsub(/"[^"]*"/, ""); for (n = split($1, part, /[{,]/); n > 1; n--) if (part[n] !~ /^le=/) print metric, part[n] }
    ' | sed 's/=.*//' | sort -u
}

# Every metric stands in the reference, and the node has every metric of the reference, except those of a snapshot that it
# does not have yet, and of sensors. A metric that has samples with labels has those of its row.
reference_is_complete() {
    local reference=$top_srcdir/doc/metrics.md

    by_local alpha | sed -n 's/^# TYPE \([^ ]*\) .*/\1/p' | sort >"$work/shown"
    grep -oE '^\| `[a-z_]+' "$reference" | tr -d '|` ' | sort >"$work/told"
    comm -3 "$work/told" "$work/shown" >"$work/differ"
    not grep -vE '^quadhsm_(hardware_[a-z_]+|snapshot_(timestamp_seconds|size_bytes))$' "$work/differ" || return 1
    labels_shown alpha >"$work/labels" && [ -s "$work/labels" ] || return 1
    tr -d '` ' <"$reference" | awk -F '|' '
        FILENAME == ARGV[1] { split($0, word, " "); labelled[word[1]]; next }
        $2 in labelled { for (n = split($3, label, ","); n > 0; n--) print $2, label[n] }
    ' "$work/labels" - | sort | diff - "$work/labels"
}

# The guide's configuration, with this cluster's address and a client's folder.
prometheus_start() {
    {
        printf 'global:\n  scrape_interval: 1s\n'
        sed -n '/^scrape_configs:/,/^```/p' "$guide" | grep -v '^```' |
            sed "s|/etc/prometheus/quadhsm|$work/screen|; s|10\.0\.0\.1|$net.1|"
    } >"$work/prometheus.yaml"
    promtool check config "$work/prometheus.yaml" &&
        process_start prometheus prometheus --config.file="$work/prometheus.yaml" --storage.tsdb.path="$work/prometheus" \
            --web.listen-address="$host:9090"
}

prometheus_says() { # PATTERN QUERY
    prints "$1" curl --silent --fail --max-time 20 --get --data-urlencode "query=$2" "http://$host:9090/api/v1/query"
}

prometheus_sees_alpha_lead() {
    { node_leads alpha || officer cluster transfer alpha; } &&
        prometheus_says '"value":\[[0-9.]+,"1"\]' 'quadhsm_leading{job="alpha"}'
}

wrong_pin() {
    fails_with 4 "wrong PIN" "$quadhsm" key list --partition apps --pin-file "$work/wrong"
}

printf 'wrong-pin' >"$work/wrong"
metrics_config alpha east hsm 1
node_config beta east hsm
metrics_config omega north witness 3
run cluster_make alpha beta omega
run app_prepare
run officer client enroll screen --monitor --out "$work/screen"
run client_make www apps
run nodes_catch_up alpha beta omega

# --- who may read them
check "a client that monitors reads the metrics" prints '^quadhsm_node_info\{node="alpha"' by_tls screen alpha
check_refused "an application may not, and is told why" 22 "This client may not monitor" by_tls www alpha
check_refused "nor an administrator" 22 "quadhsm client enroll NAME --monitor" by_tls admin alpha
check_refused "nor somebody without a certificate" 56 'certificate required' without_certificate alpha
check "on the machine itself no certificate is needed" by_local alpha
check "nor at the witness" prints 'role="witness"\} 1$' by_local omega
check "without metrics in its configuration a node does not listen" not listens "$net.2" 7602
check "promtool finds nothing to improve" is_clean alpha
check "nor at the witness" is_clean omega
check "the reference has every metric, with its labels" soon reference_is_complete
check "no key is named" not grep -q '"key"' "$work/metrics"

check "Prometheus takes the guide's configuration" prometheus_start
check "and reads the node" soon prometheus_sees_alpha_lead
process_stop prometheus

# --- what they tell
check "the members are there" soon shows alpha 'quadhsm_member_up{' == 3
check "and their clocks agree" soon shows alpha 'quadhsm_member_clock_difference_seconds{' '<' 1
check "a partition has a pair of keys" soon shows alpha 'quadhsm_partition_objects{partition="apps"}' == 2
run key generate --type ec:P-256 --label second
check "and then two" soon shows alpha 'quadhsm_partition_objects{partition="apps"}' == 4
node_kill beta # so that the application is at alpha
app_start
check "signatures are counted" \
    soon shows alpha 'quadhsm_operations_total{operation="sign",partition="apps",outcome="ok"}' '>' 20
check "with their times" soon shows alpha 'quadhsm_operation_duration_seconds_count{operation="sign"}' '>' 20
check "a dead node is down" soon shows alpha 'quadhsm_member_up{member="beta"' == 0
check "the witness sees it, too" soon shows omega 'quadhsm_member_up{member="beta"' == 0
run wrong_pin
check "a wrong PIN is counted" soon shows alpha 'quadhsm_wrong_pins_total{partition="apps"}' == 1
check "and stands on record" soon shows alpha 'quadhsm_role_wrong_pins{partition="apps",role="co"}' == 1
check "the log is written to the disk" soon shows alpha quadhsm_log_write_duration_seconds_count '>' 0
check "certificates end in the future" soon shows alpha 'quadhsm_certificate_expiry_timestamp_seconds{certificate="node"}' \
    '>' "$(date +%s)"
check "a cluster without a backup shows no age" prints_no '^quadhsm_backup_age_seconds' by_local alpha
run officer backup key --out "$work/recovery.txt"
run "$quadhsm" cluster backup "$work/first.qhbackup" --control "$(socket alpha)"
check "then it shows the age of its backup" soon shows alpha quadhsm_backup_age_seconds '<' 600
check "but not of a copy" prints_no '^quadhsm_backup_copy_age_seconds' by_local alpha
check_refused "a copy fails" 1 'No such file' "$quadhsm" backup copy "$work/missing"
check "which it shows" soon shows alpha quadhsm_backup_copy_failing '>' 0
run "$quadhsm" backup record "$work/first.qhbackup"
check "a checked copy has an age" soon shows alpha quadhsm_backup_copy_age_seconds '<' 600

# --- without a majority
node_freeze omega
check "a node without a majority says so" soon shows alpha quadhsm_has_leader == 0
check "for how long" soon shows alpha quadhsm_majority_silence_seconds '>' 3
check "also over TLS" by_tls screen alpha
check "and signs" soon app_signs_more
node_thaw omega
run node_restart beta
check "then it has a leader again" soon shows alpha quadhsm_has_leader == 1

# --- the owner switches the role off
run officer cluster monitor off
check "without the role nobody reads them over TLS" \
    soon fails_with 22 "switched the monitor role off" by_tls screen alpha
check "the machine's own address stays" by_local alpha
run officer cluster monitor on
check "with it they are back" soon by_tls screen alpha
app_tell "the end"
check "no signature failed" test "$app_failed" = 0
finish
