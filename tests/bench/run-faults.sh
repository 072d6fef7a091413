#!/bin/bash
# What an application and an operator see of each single fault: run-faults.sh [FAULT...]. Needs root.
#
# A quad with a witness has host names and three regions. The leader alpha and the application are in the region east.
# The application signs and makes keys through the PKCS#11 module, and `quadhsm cluster status` runs again and again.
# A pause is the slowest call. The row "none" is the reference.
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"

LOAD_S=16 # The fault begins after the first two, and lasts until the end.

names=() && declare -A texts=() begins=() ends=() patterns=()
fault() { # NAME TEXT BEGIN END PATTERN of "FINDING NODE"
    names+=("$1") texts[$1]=$2 begins[$1]=$3 ends[$1]=$4 patterns[$1]=$5
}
fault none 'none' : : ''
fault kill 'the leader is killed' 'node_kill alpha' 'node_restart alpha' '(down|silent) alpha'
fault freeze 'the leader is frozen' 'node_freeze alpha' 'node_thaw alpha' '(down|silent|hangs) alpha'
fault region 'the region of the leader is lost, with its DNS zone' region_lose region_mend '(down|silent|hangs) alpha'
fault cut 'the link from the leader to one node is cut' 'wan_cut alpha beta' 'wan_unlink alpha beta' 'link_'
fault deaf 'the leader sends, but hears no other node' deafen undeafen '(deaf|cut_off) alpha'
fault disk "the leader's disk hangs" 'disk_stall alpha' 'disk_mend alpha' 'disk_stalled alpha'
fault follower "the disk of the other near node hangs" 'disk_stall beta' 'disk_mend beta' 'disk_stalled beta'
fault dns 'DNS hangs' 'dns_break hang test' dns_mend 'unresolved '
fault forget 'a firewall forgets all connections' wan_forget : 'forgotten '

region_lose() { node_freeze alpha && node_freeze beta && dns_break hang east.test; }
region_mend() { dns_mend && node_thaw alpha beta; }
deafen() { for name in beta gamma delta omega; do wan_one_way "$name" alpha 0 100; done; }
undeafen() { for name in beta gamma delta omega; do wan_unlink "$name" alpha; done; }

is_healthy() { prints 'healthy: 5 of 5' "$quadhsm" cluster status; }
alpha_leads() { node_leads alpha || { officer cluster transfer alpha && false; }; }
result() { sed -nE "s/^(.* )?$1=([0-9]+).*/\\2/p" "$work/load.log"; } # FIELD

findings() {
    "$quadhsm" cluster status --json 2>/dev/null | tr -d ' \n' | grep -oE '"finding":"[a-z_]+","node":"[a-z]+"' |
        awk -F '"' '{ print $4, $8 }'
}

# Prints the seconds until the status names the fault, or "-" if it does not while the application runs.
named_after() { # PATTERN
    local began=$EPOCHREALTIME

    while [ -n "$1" ] && process_runs load; do
        if findings | grep -Eq "^$1"; then
            awk "BEGIN { printf \"%.1f s\", $EPOCHREALTIME - $began }"
            return
        fi
        sleep 0.2
    done
    printf -- -
}

measure() { # FAULT
    local named

    run wait_for 30 is_healthy
    run soon alpha_leads
    : >"$work/load.log"
    as_client app process_start load "$bin/tests/drill/qh-load" --module "$bin/.libs/libquadhsm-pkcs11.so" --token apps \
        --pin-file "$pins/co" --seconds "$LOAD_S" --threads 2 --rate 50 --create
    run process_soon load grep -q '^ *2 s ' "$work/load.log"
    run eval "${begins[$1]}"
    named=$(named_after "${patterns[$1]}")
    process_wait load
    printf '| %s | %s ms | %s ms | %s | %s |\n' "${texts[$1]}" "$(result longest_ms)" "$(result create_longest_ms)" \
        "$(($(result failed) + $(result wrong) + $(result missing) + $(result create_failed)))" "$named"
    run eval "${ends[$1]}"
}

for name in "$@"; do
    [ -n "${texts[$name]:-}" ] || give_up "there is no fault $name; choose from: ${names[*]}"
done
[ $# -gt 0 ] || set -- "${names[@]}"
wan_use_names
run cluster_quad --witness
run partition_make apps
run client_make app apps
run wan_client app east
run wan_link east west 70
run wan_link east north 150
run wan_link west north 150
echo '| fault | pause of signing | pause of changes | failed calls | status names it after |'
echo '| --- | --- | --- | --- | --- |'
for each in "$@"; do
    measure "$each"
done
