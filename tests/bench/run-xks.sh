#!/bin/bash
# Requests of XKS at a fixed rate, while nodes are killed and frozen and regions are cut off. A quad with a witness is
# in east, west and north. One gateway is 2 ms from east and FAR_MS from west, and survives each cut. Half of the requests
# encrypt with an integrity value, which takes two uses of the key, and half decrypt.
#
#   run-xks.sh [SECONDS [RATE [FAR_MS [SECONDS of one fault]]]]
#
# The column "pause" is the longest time for which the load generator itself did not run. The exit status is 1 if a
# request has failed or has taken more than 150 ms.
wan_production=1
# shellcheck source=tests/lib/wan.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/wan.sh"
# shellcheck source=tests/gateway/clouds.sh
. "$top_srcdir/tests/gateway/clouds.sh"

seconds=${1:-600} rate=${2:-1800} far_ms=${3:-20} fault_s=${4:-10}
nodes=(alpha beta gamma delta)
plaintext=$(head -c 32 /dev/urandom | base64)
common='"requestMetadata":{"awsPrincipalArn":"arn:aws:iam::123456789012:user/bench","kmsOperation":"Bench",'
common+='"kmsKeyArn":"arn:aws:kms:eu-west-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab",'
common+='"kmsRequestId":"00000000-0000-4000-8000-000000000000"},"encryptionAlgorithm":"AES_GCM"'

# The gateway is in south.
connect() {
    wan_link south east 2 && wan_link south west "$far_ms" && wan_link east west "$far_ms" &&
        wan_link north east "$far_ms" && wan_link north west "$far_ms"
}

phase() { # NAME
    process_runs load || give_up "the load has ended: $(cat "$work/load.log")"
    echo "$1" >&3
}

# Lets the fault last, and begins the phase in which it is repaired.
last() { # NAME
    sleep "$fault_s"
    phase "  $1"
}

fault_kill() { # NODE...
    local name

    phase "kill $*"
    node_kill "$@"
    last restart
    for name; do run node_restart "$name" 3>&-; done
}

fault_freeze() { # NODE...
    local name

    phase "freeze $*"
    for name; do node_freeze "$name"; done
    last thaw
    node_thaw "$@"
}

fault_cut() { # REGION
    local other

    phase "cut $1 off"
    for other in east west north south; do
        [ "$other" = "$1" ] || run wan_cut "$1" "$other"
    done
    last mend
    run connect
}

# The gateway then reaches only nodes without a majority.
fault_island() {
    phase "cut east off together with the gateway"
    run wan_cut east west
    run wan_cut east north
    run wan_cut south west
    last mend
    run connect
}

faults=('kill alpha' 'freeze beta' 'cut east' 'kill beta' 'freeze alpha' island 'freeze alpha beta' 'cut west'
    'kill alpha beta' 'kill gamma' 'freeze delta')

ulimit -n "$(ulimit -Hn)"
run cluster_quad --witness
run partition_make apps
run officer client enroll gateway --gateway --partition apps --out "$work/gateway"
run wan_client gateway south
run cloud_user aws
run cloud_access_key aws aws
run key generate --type aes:256 --name data
run gateway_certificate transit
run connect
gateway_config "$(cloud_section xks 8443 200)"
run gateway_start
run soon xks_answers 200 ciphertext aws keys/data/encrypt "\"encryptionAlgorithm\": \"AES_GCM\", \"plaintext\": \"$plaintext\""
sealed=$(sed -n 's/^{\(.*\)}$/\1/p' "$work/printed")

mkfifo "$work/phases"
process_start load "$bin/tests/gateway/qh-xks-load" "$host" 8443 "$rate" "$work/aws.access" "$work/phases" \
    /apps/kms/xks/v1/keys/data/encrypt \
    "{$common,\"plaintext\":\"$plaintext\",\"ciphertextDataIntegrityValueAlgorithm\":\"SHA_256\"}" ciphertextDataIntegrityValue \
    /apps/kms/xks/v1/keys/data/decrypt "{$common,$sealed}" "$plaintext"
exec 3<>"$work/phases"
run process_soon load grep -q '^phase' "$work/load.log"
end=$((SECONDS + seconds))
sleep "$fault_s"
for ((i = 0; SECONDS < end; i++)); do
    read -ra words <<<"${faults[i % ${#faults[@]}]}"
    "fault_${words[0]}" "${words[@]:1}"
    run nodes_catch_up "${nodes[@]}"
    sleep $((fault_s / 2))
done
exec 3>&-
process_wait load
status=$?
cat "$work/load.log"
exit "$status"
