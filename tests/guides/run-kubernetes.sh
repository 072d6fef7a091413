#!/bin/bash
# doc/guides/kubernetes.md on the installed packages: a real kube-apiserver with etcd keeps its secrets under a key of a pair of
# nodes. The key is rotated, and each node is killed.
# shellcheck source=scripts/packaging/conda.sh
. "$(dirname "$0")/../../scripts/packaging/conda.sh"
# The download comes first, because the scenario's own network has no way out.
[ -n "${QH_GUIDES_INSIDE:-}" ] || conda_environment kubernetes linux-64 kubernetes-server=1.34 kubernetes-client=1.34 etcd
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/guides/operator.sh
. "$(dirname "$0")/operator.sh"
need openssl
[ "$(uname -m)" = x86_64 ] || skip "the programs of Kubernetes are for x86-64"
programs=$conda/kubernetes/bin
partition=k8s

stand_in kubectl <<END
exec ${programs@Q}/kubectl --kubeconfig /dev/null --server https://127.0.0.1:6443 \
    --certificate-authority certs/apiserver.crt --token admin-token "\$@"
END

# With the user and the folder that the package's unit gives it.
gateway_start() {
    install -d -o quadhsm-gateway -g quadhsm-gateway -m 750 /run/quadhsm-gateway || return
    process_start gateway setpriv --reuid=quadhsm-gateway --regid=quadhsm-gateway --clear-groups --pdeathsig keep \
        quadhsm-gateway --config /etc/quadhsm/gateway.yaml
    process_soon gateway test -S /run/quadhsm-gateway/kms.sock
}

apiserver_start() {
    process_start apiserver "$programs/kube-apiserver" --etcd-servers http://127.0.0.1:2379 --cert-dir certs \
        --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
        --service-cluster-ip-range 10.0.0.0/24 --token-auth-file tokens.csv --service-account-issuer https://localhost \
        --service-account-key-file account.key --service-account-signing-key-file account.key \
        --encryption-provider-config encryption.yaml
    wait_while_runs apiserver 60 kubectl get --raw /readyz
}

apiserver_restart() {
    process_stop apiserver KILL
    apiserver_start
}

secret_make() { kubectl create secret generic "$1" --from-literal "password=text-of-$1"; } # NAME

secrets_read() { # NAME...
    local name

    for name in "$@"; do
        [ "$(kubectl get secret "$name" --output 'jsonpath={.data.password}' | base64 -d)" = "text-of-$name" ] || return
    done
}

in_etcd() { # NAME PATTERN
    ETCDCTL_API=3 "$programs/etcdctl" get --print-value-only "/registry/secrets/default/$1" >stored && grep -aq "$2" stored
}

rewrite_reaches() { # VERSION
    guide_sh 'kubectl replace' && in_etcd first "secrets:$1:"
}

run cluster_pair
run partition_make k8s
run guide_limit
guide_open doc/guides/kubernetes.md
check "a key is made" ops 'key generate'
check "a gateway is enrolled" ops 'client enroll'
check "the API server gets a user" ops 'user add'
check "whose credential is the gateway's client" ops 'credential add'
run install -o quadhsm-gateway -m 600 cp1/* /var/lib/quadhsm-gateway
guide_text 'key: secrets' >/etc/quadhsm/gateway.yaml
check "the gateway starts with the guide's file" gateway_start
run openssl genrsa -out account.key 2048
echo 'admin-token,admin,1,system:masters' >tokens.csv
guide_text EncryptionConfiguration >encryption.yaml
process_start etcd "$programs/etcd" --data-dir etcd --listen-client-urls http://127.0.0.1:2379 \
    --advertise-client-urls http://127.0.0.1:2379
run process_soon etcd listens 127.0.0.1 2379

run apiserver_start
check "the API server finds the provider healthy" kubectl get --raw /healthz/kms-providers
check "a secret is made" soon secret_make first
check "etcd has it under the provider" in_etcd first '^k8s:enc:kms:v2:quadhsm:'
check "with the first version of the key" in_etcd first 'secrets:1:'
check "and not in the clear" not grep -aq text-of-first stored

check "the key is rotated" ops 'key rotate'
node_kill alpha
check "without alpha, the API server notices a rotation, and rewrites the secret" wait_for 90 rewrite_reaches 2
check "it makes another secret" secret_make second
check "it starts again" apiserver_restart
check "and reads both" secrets_read first second
check "it makes a third secret" secret_make third

run node_restart alpha
run soon key rotate secrets
run nodes_catch_up alpha beta
node_kill beta
check "without beta, it starts again" apiserver_restart
check "and reads the secrets of an older version" secrets_read first second third
check "a new secret" secret_make fourth
check "has the third version" in_etcd fourth 'secrets:3:'

check "the gateway stops while the API server is connected" process_stop gateway
check "the API server still reads secrets" secrets_read first fourth
check "and reports the provider" \
    wait_for 60 fails_with 1 'healthz check for KMS Provider quadhsm.*dial unix' kubectl get --raw /healthz/kms-providers
run gateway_start
check "it finds the new gateway" wait_for 60 kubectl get --raw /healthz/kms-providers
guide_close
finish
