#!/bin/bash
# Machines of nodes are restored from backups. Such a node is doubtful: it serves nobody and counts in no majority until a
# leader has caught it up. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"

keep() { # NODE BACKUP
    mkdir -p "$work/$2" && files_copy "$work/$1" "$work/$1.counters" "$work/$2"
}
put() { # NODE BACKUP
    rm -r "${work:?}/$1" "$work/$1.counters" && cp -a "$work/$2/$1" "$work/$2/$1.counters" "$work"
}
status_says() { "$quadhsm" cluster status 2>&1 | tee "$work/status" | grep -E "$1"; }
is_healthy() { status_says ' healthy: '; }
trail_has() { prints "$1" officer audit list --operation node_rolled_back; } # PATTERN
restart() { node_stop "$1" && node_restart "$1" && soon is_healthy; }        # NODE
make_key() { key generate --type ec:P-256 --label "$1"; }                    # LABEL
# The client begins with beta, and has seen no revision.
sign_at_beta() { # LABEL
    local config=$work/admin/beta.yaml

    rm -f "$work/admin/endpoints.cache"
    sed "s/$net\.1:7600/$net.2:7600/" "$QUADHSM_CONFIG" >"$config" &&
        QUADHSM_CONFIG=$config hastily key sign "$1" --in "$so_password" --out "$work/signature"
}

# ---- a node of an older build cannot learn of its rollback

if released_find ccef57a9; then
    node_daemon=([alpha]=$released/quadhsmd [beta]=$released/quadhsmd)
else
    skip_part "the rollback of an older build" "$released"
fi
run cluster_pair
run partition_make apps
if [ "${#node_daemon[@]}" -gt 0 ]; then
    unset 'node_daemon[alpha]'
    run restart alpha
    run keep beta old
    run restart beta
    run node_stop beta
    run put beta old
    run node_start beta
    check "an older build is refused" soon status_says 'beta is refused by .*rolled back.*cluster recover'
    check "the status does not blame the network" not grep -E 'network|firewall' "$work/status"
    run node_stop beta
    unset 'node_daemon[beta]'
    run node_start beta
    check "after its upgrade it catches up" soon is_healthy
fi

# ---- somebody boots a backup to test it

run keep beta backup
run make_key newer
run node_stop beta
run keep beta original
run put beta backup
run node_start beta
check "the copy has forgotten a key, and says so" soon grep 'forgotten changes that it had acknowledged' "$work/beta.log"
run soon is_healthy
check "the trail says so too" soon trail_has 'node=beta doubt=log'
node_kill beta
run put beta original
run node_start beta
check "the original comes back" soon is_healthy
check "and makes changes" make_key newest
check "the trail has its doubtful count of starts" soon trail_has 'node=beta doubt=starts'

# ---- the leader of a pair is restored

given_leader alpha
run keep alpha leader
run make_key led
node_kill alpha
run put alpha leader
run node_start alpha
check "the other node takes over" soon is_healthy
check "with the key that the leader has forgotten" key show led
check "and the trail names the leader" soon trail_has 'node=alpha doubt=log'

# ---- a doubtful voter is no part of a majority

node_config omega north witness
run node_join omega
run soon status_says 'healthy: 3 of 3'
given_leader alpha
run keep beta enabled
check "beta signs" sign_at_beta newer
run key disable newer
run nodes_catch_up alpha beta
node_kill omega beta
run put beta enabled
run node_start beta
check "the status names the doubt" soon status_says 'beta has returned with an older copy'
check "and no quorum" soon status_says 'no quorum'
check_refused "beta does not serve the key that was disabled" 1 'rolled back' sign_at_beta newer
check_refused "alpha and beta make no change" 5 'no majority' hastily make_key refused
node_kill beta
run node_start beta
check "the doubt outlasts a restart" soon status_says 'beta has returned with an older copy'
run node_start omega
check "it ends when the others have a leader" soon status_says 'healthy: 3 of 3'
check_refused "and the key is disabled at beta" 1 'disabled' sign_at_beta newer
run node_stop omega
check "beta counts again" soon make_key counted
run officer node remove omega --yes
run soon status_says 'healthy: 2 of 2'

# ---- both nodes of a pair know a later start of the other

node_kill alpha beta
run keep alpha both
run keep beta both
run node_start beta
run node_restart alpha
run restart beta
node_kill alpha beta
run keep alpha wiser
run put alpha both
run put beta both
run node_start beta
run node_restart alpha
run restart alpha
node_kill alpha beta
run put alpha wiser
run node_start alpha
run node_start beta
check "both are doubtful" soon status_says 'no quorum, 0 of 2 voters count.*cluster recover'
check "neither leads" not node_leads alpha
check "nor does the other" not node_leads beta
node_kill alpha beta
check "the owner chooses one, and is warned" prints 'It is doubtful' \
    "$quadhsm" cluster recover --config "$work/beta.yaml" --daemon "$bin/quadhsmd" --yes
run node_restart beta
check "which makes changes again" soon make_key recovered
check "and has the older keys" key show counted

# ---- the restored leader of a pair may have promoted a replica

run officer node remove alpha --yes
node_config gamma west hsm
node_config rho south replica
run node_join gamma
run node_join rho
run soon is_healthy
given_leader beta
run keep beta leader
run make_key last
node_kill rho
run nodes_catch_up beta gamma
node_kill beta
run put beta leader
run node_start beta
check "the status asks for the replica" soon status_says 'no quorum.*start rho, and wait'
run node_start rho
check "whose answer ends the doubt" soon is_healthy
check "and no key is lost" key show last
finish
