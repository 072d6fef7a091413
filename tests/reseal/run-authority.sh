#!/bin/bash
# A reseal replaces the key of the authority, here an owner's. Checks which port accepts which certificate afterwards, and how a
# client gets rid of the old key. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/reseal/lib.sh
. "$(dirname "$0")/lib.sh"
need openssl curl

authority_make() { # FILE NAME
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -days 400 -subj "/CN=$2" \
        -addext keyUsage=keyCertSign -keyout "$work/$1.key" -out "$work/$1.crt"
}

reseal_to() { # FILE
    reseal_file --ca-cert "$work/$1.crt" --ca-key "$work/$1.key"
}

as_client() { # CLIENT COMMAND...
    QUADHSM_CONFIG=$work/$1/client.yaml "$quadhsm" "${@:2}"
}

renew() { # CLIENT
    officer client renew "$1" --dir "$work/$1" --control "$(socket alpha)" && nodes_catch_up alpha beta
}

# The node's chain leads to both keys, but the node itself trusts only the second.
has_both_paths() { # NODE
    local tls=$work/$1/tls

    openssl verify -CAfile "$work/old-ca.crt" -untrusted "$tls/node.crt" "$tls/node.crt" &&
        openssl verify -CAfile "$work/second.crt" "$tls/node.crt" && cmp "$tls/ca.crt" "$reseal/new/ca.crt"
}

# Gives the node a certificate that is due for renewal.
age_certificate() { # NODE SUBJECT
    local file=$work/$1/tls/node.crt

    openssl x509 -in "$file" -noout -pubkey >"$work/node.pub" &&
        openssl x509 -new -subj "$2" -force_pubkey "$work/node.pub" -CA "$work/second.crt" -CAkey "$work/second.key" -days 0 \
            -out "$work/aged.crt" && cp "$work/aged.crt" "$file"
}

scrape() {
    curl -sSf --noproxy '*' --cacert "$work/monitor/ca.crt" --cert "$work/monitor/client.crt" --key "$work/monitor/client.key" \
        --resolve "beta:7603:$net.2" https://beta:7603/metrics
}

run authority_make first "Example HSM"
run authority_make second "Example HSM"
run authority_make renamed "Example HSM 2"
node_config alpha east hsm
node_config beta east hsm "metrics: {listen: $net.2:7603}"
node_config omega north witness
run node_start alpha
run node_control init alpha --cluster test --admin admin --out "$work/admin" --password-file "$so_password" \
    --ca-cert "$work/first.crt" --ca-key "$work/first.key"
run node_await_ready alpha
run node_join beta
run node_await_ready beta
run cp "$work/admin/ca.crt" "$work/old-ca.crt"
for name in kept replaced late; do
    run client_make $name
done
run officer client enroll monitor --monitor --out "$work/monitor"
run nodes_catch_up alpha beta
run renew kept
check "before a reseal no anchor is old" prints_no 'trusts a key' as_client kept client check

run reseal_freeze
run reseal_backup
run officer cluster freeze --off
run nodes_catch_up alpha beta
run renew late
check_refused "an authority with another name is refused" 1 "another name" reseal_to renamed
check_refused "so is the old key" 1 "already had this key" reseal_to first
check "a new key under the old name is taken" reseal_to second
run reseal_restore alpha
run reseal_trust replaced
run sed -i -e '/^ *- /d' -e "s/^endpoints:.*/endpoints: [$net.1:7600, $net.2:7600]/" "$work/replaced/client.yaml"
check "the new ca.crt refuses the old node" prints "$net.2 .*verify failed" as_client replaced client check
run reseal_rejoin beta omega
run reseal_thaw
run nodes_catch_up alpha beta omega
for name in alpha beta omega; do
    check "$name presents the cross-certificate" has_both_paths $name
done

check "an old ca.crt works, and is reported" prints 'WARNING.*ca.crt trusts a key that a reseal' as_client kept client check
check "an old certificate works with the new ca.crt" prints_no 'trusts a key' as_client replaced client check
check "a monitor keeps its access" soon prints quadhsm_ scrape
check_refused "the doctor reports an old ca.crt" 1 '^lacking .*ca.crt trusts a key' "$quadhsm" doctor
run reseal_trust admin
check_refused "and accepts the new one" 1 '^ok .*no former key' "$quadhsm" doctor
check_refused "a lineage of the old cluster is not believed" 1 'not enrolled' as_client late client check

for name in kept replaced late; do
    run renew $name
    check "the new key renews $name" openssl verify -CAfile "$work/second.crt" "$work/$name/client.crt"
    check "which works" as_client $name client check
done
check "a renewal does not bring the old anchor back" cmp "$work/replaced/ca.crt" "$reseal/new/ca.crt"
check "an old anchor is also reported beside the new one" prints 'trusts a key that a reseal' as_client kept client check

for subject in /CN=beta /OU=witness/CN=omega; do
    name=${subject##*=}
    run node_stop "$name"
    run age_certificate "$name" $subject
    run node_start "$name"
    check "$name keeps the cross-certificate when it renews its own" soon has_both_paths "$name"
done
finish
