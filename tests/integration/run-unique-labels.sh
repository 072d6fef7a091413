#!/bin/bash
# The rule unique-labels on a pair: programs at different nodes that race for a label, the commands that give labels, and a
# partition with older duplicates that comes back from a backup. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need openssl pkcs11-tool
cd "$work" || exit 1

p11() { pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --token-label apps --login --pin "$(cat "$pins/co")" "$@"; }
count_is() { [ "$(key list | grep -c " $1 ")" -eq "$2" ]; } # LABEL COUNT
taken() { check_refused "$1" 1 'rule unique-labels' "${@:2}"; }

race() { # LABEL
    local node failures=0 pid pids=()

    for node in alpha beta alpha beta; do
        QUADHSM_CONFIG=$work/admin/$node.yaml p11 --keygen --key-type AES:32 --label "$1" &
        pids+=($!)
    done
    for pid in "${pids[@]}"; do
        wait "$pid" || failures=$((failures + 1))
    done
    [ "$failures" -eq 3 ] && nodes_catch_up alpha beta && count_is "$1" 1
}

node_config alpha east hsm
node_config beta west hsm
run cluster_make alpha beta
echo 'timeout_ms: 60000' >>"$QUADHSM_CONFIG"
run partition_make apps
run officer backup secret --out recovery.txt
for node in alpha beta; do
    {
        sed -E '/^(endpoints:|cache:|region:| *- )/d' "$QUADHSM_CONFIG"
        grep '^region:' "$node.yaml"
        echo "endpoints: [$net.${node_number[$node]}:7600]"
    } >"admin/$node.yaml"
done
run key generate --type aes:256 --label twin
check "the rule is off by default" key generate --type aes:256 --label twin
check "po switches it on" "$quadhsm" partition rules apps --unique-labels on --role po --pin-file "$pins/po"
check_refused "but not off" 1 'security officer' "$quadhsm" partition rules apps --unique-labels off --role po --pin-file "$pins/po"
for label in one two three; do
    check "of four programs at two nodes one makes the key $label" race $label
done

run key generate --type ec:P-256 --label site
taken "no second pair gets a label" key generate --type ec:P-256 --label site
openssl rand -out secret 32
taken "nor does an import" key import secret --secret aes --label site
for days in 1 2; do
    run key request site --subject /CN=site --self-signed --days $days --out site$days.crt
    check "certificate $days of the pair shares its label" key import site$days.crt --label site
done
run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout other.key -out other.crt
taken "that of another key does not" key import other.crt --label site
check "the pair is rotated in spite of its certificates" key rotate site
for number in 1 2; do
    run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=Corp -keyout ca.key -out ca.crt
    run key generate --type ec:P-256 --label "web$number"
    run key request "web$number" --subject /CN=web --out "web$number.csr"
    run openssl x509 -req -in "web$number.csr" -CA ca.crt -CAkey ca.key -out web.crt
    cat web.crt ca.crt >chain.pem
    check "chain $number is imported, whose issuer has a new key" key import chain.pem --label "web$number"
done
check "the second issuer has got a free label, once" prints 'Corp-[0-9a-f]{8} .*was there already' key import chain.pem --label web2
run key generate --type aes:256 --label one --folder red
taken "no key moves into a folder that has its label" key set one --folder red

run nodes_catch_up alpha beta
run "$quadhsm" backup create backup
run officer partition delete apps --force --yes
check "a partition comes back from a backup" officer backup restore-partition backup apps --recovery recovery.txt --yes
run nodes_catch_up alpha beta
check "with its older duplicates" count_is twin 2
taken "and with the rule" key generate --type aes:256 --label twin
finish
