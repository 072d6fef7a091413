# A real Kubernetes for a scenario, without a registry. Sourced by bash before anything else, not run.
#
#   kubernetes_start a a b    one machine for each word, which is its zone
#
# All machines and pods are on one bridge, and share one kube-proxy. Nothing enforces a NetworkPolicy. The namespace "default" has
# the Pod Security level "restricted". The scenario itself cannot resolve the cluster's names, like an owner's machine.
# shellcheck shell=bash
# shellcheck source=scripts/packaging/conda.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/packaging/conda.sh"
# The downloads come first, because the scenario's own network has no way out.
if [ -z "${QH_OWN_NETWORK:-}" ]; then
    conda_environment helm linux-64 kubernetes-helm=4
    conda_environment kubelet linux-64 kubernetes-{server,node,client}=1.34 etcd coredns
fi
# shellcheck source=tests/containers/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
[ "$(uname -m)" = x86_64 ] || skip "the programs of Kubernetes are for x86-64"
need containerd runc catatonit openssl iptables
PATH=$PATH:$conda/kubelet/bin:$conda/helm/bin
for program in etcd kubectl helm; do
    hash -p "$(PATH=$conda/kubelet/bin:$conda/helm/bin command -v "$program")" "$program"
done
export KUBECONFIG=$work/kubeconfig
control_plane=10.19.0.100
images=() # the archives that each machine imports

# Makes localhost/NAME:latest from the folder NAME.
image_pack() { # NAME CONFIG-AS-JSON
    mkdir "$1.image" && tar -c -f "$1.image/layer.tar" -C "$1" . || return
    cat >"$1.image/config.json" <<END
{"os": "linux", "architecture": "amd64", "config": $2,
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <"$1.image/layer.tar" | cut -c 1-64)"]}}
END
    printf '[{"RepoTags": ["localhost/%s:latest"], "Config": "config.json", "Layers": ["layer.tar"]}]' "$1" >"$1.image/manifest.json"
    tar -c -f "$1.tar" -C "$1.image" manifest.json config.json layer.tar && images+=("$work/$1.tar")
}

# The same for an image that has these programs of this machine in /usr/bin, with their libraries.
image_of_programs() { # NAME PROGRAM...
    install -D -t "$1/usr/bin" "${@:2}" &&
        ldd "${@:2}" | awk '/\/.*\(0x/ { print $(NF - 1) }' | sort -u | xargs cp --dereference --parents -t "$1" &&
        image_pack "$1" "{\"Env\": [\"PATH=/usr/bin\"], \"Entrypoint\": [\"${2##*/}\"]}"
}

# Each pod needs a process that only holds its namespaces.
images_make() {
    image_make && images+=("$image") && install -D -t pause "$(command -v catatonit)" &&
        image_pack pause '{"User": "65535", "Entrypoint": ["/catatonit", "-P"]}'
}

# With a fixed address, the bridge does not take that of a pod, which may end.
bridge_make() {
    ip link add pods address 02:00:00:00:19:01 type bridge && ip address add "$control_plane/16" dev pods && ip link set pods up &&
        echo 1 >/proc/sys/net/ipv4/ip_forward
}

api_server_start() {
    local token

    token=$(openssl rand -hex 16) && mkdir pki && echo "$token,admin,1,system:masters" >pki/tokens.csv &&
        openssl genrsa -out pki/account.key 2048 &&
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=api -keyout pki/api.key -out pki/api.crt || return
    install -m 600 /dev/stdin "$KUBECONFIG" <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: "https://$control_plane:6443", certificate-authority: $work/pki/apiserver.crt}}]
users: [{name: admin, user: {token: "$token"}}]
END
    process_start etcd "$conda/kubelet/bin/etcd" --data-dir /run/etcd --log-level error
    process_start apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir pki --bind-address 0.0.0.0 \
        --advertise-address "$control_plane" --service-cluster-ip-range 10.96.0.0/24 --token-auth-file pki/tokens.csv \
        --authorization-mode RBAC --service-account-issuer https://kubernetes.default.svc.cluster.local \
        --service-account-key-file pki/account.key --service-account-signing-key-file pki/account.key \
        --kubelet-preferred-address-types InternalIP --kubelet-client-certificate pki/api.crt --kubelet-client-key pki/api.key
    wait_while_runs apiserver 90 kubectl get --raw /readyz
}

# The cache of 30 s is the usual one. It makes a restarted pod's name point to the old address for that long.
controllers_start() {
    printf '.:53 {\n bind %s\n kubernetes cluster.local {\n  kubeconfig %s test\n  ttl 30\n }\n cache 30\n}\n' \
        "$control_plane" "$KUBECONFIG" >Corefile
    process_start coredns coredns -conf Corefile
    process_start controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
        --flex-volume-plugin-dir /run/plugins --service-account-private-key-file pki/account.key --root-ca-file pki/apiserver.crt
    process_start scheduler kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
    # With these zeroes, kube-proxy changes no setting of the whole machine.
    process_start proxy kube-proxy --kubeconfig "$KUBECONFIG" --hostname-override machine1 --masquerade-all --oom-score-adj 0 \
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
}

# Stands in for a provisioner. A volume is used once. Its type is "local", because fsGroup does not apply to hostPath.
volumes_print() { # CLASS COUNT [MACHINE]
    local number name where='operator: Exists'

    [ $# -lt 3 ] || where="operator: In, values: [$3]"
    cat <<END
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: $1, annotations: {storageclass.kubernetes.io/is-default-class: "$([ "$1" = standard ] && echo true)"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
    for number in $(seq "$2"); do
        name=$1-${3:-any}-$number
        mkdir -p "volumes/$name"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $name}
spec:
  storageClassName: $1
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $work/volumes/$name}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, $where}]}]}}
END
    done
}

machine_start() { # NUMBER ZONE
    process_start "machine$1" unshare --mount --pid --fork --kill-child --mount-proc \
        "$top_srcdir/tests/containers/machine" "$@" "${images[@]}"
}

# The storage classes are "standard", "zone-ZONE", and "shared" for a volume that all machines reach.
kubernetes_start() { # ZONE...
    run images_make
    kubernetes_boot "$@"
}

kubernetes_boot() { # ZONE...
    local number

    run machine_cover
    run bridge_make
    run api_server_start
    controllers_start
    volumes_print shared 1 >volumes.yaml
    for number in $(seq $#); do
        run ip address add "10.19.0.$number/16" dev pods
        machine_start "$number" "${!number}"
        volumes_print standard 12 "machine$number" >>volumes.yaml
        volumes_print "zone-${!number}" 1 "machine$number" >>volumes.yaml
    done
    run kubectl apply --filename volumes.yaml
    run kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
    for number in $(seq $#); do
        run wait_while_runs "machine$number" 90 kubectl wait --for condition=Ready "node/machine$number" --timeout 5s
    done
    run wait_for 60 kubectl get serviceaccount default
    at_end kubernetes_end
}

# After a failure, the pods' logs say more than those of Kubernetes.
kubernetes_end() {
    local pod

    [ "$failed" -gt 0 ] || return 0
    mkdir logs && mv ./*.log logs
    kubectl get pods --all-namespaces --output wide --request-timeout 20s >pods.log 2>&1
    kubectl get events --field-selector type=Warning --request-timeout 20s >events.log 2>&1
    for pod in $(kubectl get pods --output name --request-timeout 20s); do
        kubectl logs "$pod" --request-timeout 20s >"${pod#*/}.log" 2>&1
    done
}
