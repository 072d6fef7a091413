#!/bin/bash
# One node of a pair has an OpenSSL that decrypts wrongly with RSA. It refuses RSA and partitions with --fips, serves all else, and
# the status names it. Clients of this build and of the last release go to the other node.
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"
released_find f284199a || skip "$released"

cat >"$work/faulty" <<END
#!/bin/sh
LD_PRELOAD="\${LD_PRELOAD:-} $bin/tests/lib/.libs/faulty_rsa.so" exec "$bin/quadhsmd" "\$@"
END
chmod +x "$work/faulty"
node_daemon[alpha]=$work/faulty
node_config alpha east hsm metrics: "  local: $net.1:7603"
node_config beta east hsm
echo text >"$work/text"

metrics() {
    curl -sf "http://$net.1:7603/metrics"
}

sign() { # KEY
    key sign "$1" --in "$work/text" --out "$work/signature"
}

refusals() {
    metrics | awk '/^quadhsm_operations_total.*outcome="failed"/ { sum += $NF } END { print sum + 0 }'
}

refused_more_than() { # COUNT
    [ "$(refusals)" -gt "$1" ]
}

# The client chooses its node by itself, so beta is frozen until alpha has refused it. patiently() has made the configuration.
signs_past_alpha() { # COMMAND
    local before asked

    before=$(refusals)
    node_freeze beta || return 1
    process_start signer "$1" key sign rsa --partition apps --pin-file "$pins/co" --config "$work/admin/patient.yaml" \
        --in "$work/text" --out "$work/signature"
    soon refused_more_than "$before"
    asked=$?
    node_thaw beta && process_wait signer && [ "$asked" = 0 ]
}

run cluster_make alpha beta
run partition_make apps
run partition_make strict
run officer partition rules strict --fips on
check "an RSA key is made, on the sound node" key generate --type rsa:2048 --label rsa
run key generate --type ec:P-256 --label ec
partition=strict check "a pair passes its pairwise test" key generate --type ec:P-256 --label ec
run nodes_catch_up alpha beta

check "the sound node shows that its tests have passed" prints 'self-test +[0-9]+ families passed in [0-9]+ ms' node_control status beta
check "the other one names the family" prints 'self-test +failed: rsa$' node_control status alpha
check "that node is not ready" soon fails_with 1 '^faulty' node_control status alpha --ready
check "the sound node is" soon node_control status beta --ready
check "the metrics name the family" prints 'quadhsm_self_test_failed\{family="rsa"\} 1' metrics
status_names_alpha() {
    { "$quadhsm" cluster status || true; } | grep -q 'alpha has failed the self-test of rsa'
}
check "and so does the status of the cluster" soon status_names_alpha
run client_knows beta
check "a client that alpha refuses signs on beta" signs_past_alpha "$quadhsm"
check "so does a released client" signs_past_alpha "$released/quadhsm"

run node_stop beta
check "alpha signs with other families" sign ec
check_refused "but not with RSA" 1 'failed the self-test of rsa, and refuses CKM_.*RSA' sign rsa
partition=strict check_refused "and with nothing under --fips" 1 'refuses partitions with the rule fips' sign ec
finish
