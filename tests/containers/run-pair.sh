#!/bin/bash
# A pair with a witness on Kubernetes, under two applications: Prometheus, an upgrade, evictions, a cut, a new certificate for
# the gateways, the loss of all pods, and that of two machines. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/containers/release.sh
. "$(dirname "$0")/release.sh"
need prometheus

# The pod has this machine's Prometheus.
prometheus_start() {
    officer client enroll prometheus --monitor --out prometheus &&
        kubectl get configmap hsm-prometheus --output 'jsonpath={.data.jobs\.yaml}' >prometheus/jobs.yaml &&
        printf 'global: {scrape_interval: 5s}\n' >>prometheus/jobs.yaml &&
        kubectl create secret generic prometheus --namespace shop --from-file prometheus &&
        kubectl apply --filename - <<END
apiVersion: v1
kind: Pod
metadata: {name: prometheus, namespace: shop}
spec:
  containers:
    - name: prometheus
      image: localhost/quadhsm:latest
      imagePullPolicy: Never
      command: [prometheus, --config.file, /etc/prometheus/quadhsm/jobs.yaml, --storage.tsdb.path, /tmp/data]
      volumeMounts: [{name: usr, mountPath: /usr}, {name: files, mountPath: /etc/prometheus/quadhsm}]
  volumes: [{name: usr, hostPath: {path: /usr}}, {name: files, secret: {secretName: prometheus}}]
END
}

prometheus_says() { # VALUE QUERY
    prints ",\"$1\"\\]" curl -sS --data-urlencode "query=$2" \
        "http://$(kubectl get pod --namespace shop prometheus --output 'jsonpath={.status.podIP}'):9090/api/v1/query"
}

gateway_addresses() { kubectl get pods --selector "$gateways" --output 'jsonpath={.items[*].status.podIP}'; }

# With a headless Service, the caller learns of a gateway only from DNS.
both_gateways_serve() {
    local address

    are_ready 2 "$gateways" || return
    for address in $(gateway_addresses); do
        prints " $address " application_log encrypter --tail 2 || return
    done
}

gateways_evict() {
    local pod

    for pod in $(kubectl get pods --selector "$gateways" --output 'jsonpath={.items[*].metadata.name}'); do
        wait_for 60 both_gateways_serve && wait_for 60 evict "$pod" && kubectl wait "pod/$pod" --for delete --timeout 4m || return
    done
}

gateways_show() { # CERTIFICATE
    local address

    for address in $(gateway_addresses); do
        openssl s_client -connect "$address:8200" </dev/null | openssl x509 | cmp - "$1" || return
    done
}

some_node_is_ready() { [ "$(ready_count "$nodes")" -gt 0 ]; }

# Cuts a node off from its peers, or ends that. Clients and the kubelet still reach it.
peer_rules() { # add|delete POD
    local pid direction

    for pid in $(pgrep -x quadhsmd); do
        grep -qzx "POD=$2" "/proc/$pid/environ" || continue
        for direction in sport dport; do
            nsenter --target "$pid" --net ip rule "$1" ipproto tcp "$direction" 7601 blackhole || return
        done
    done
}

evictions_allowed() { prints "^$1\$" kubectl get poddisruptionbudget hsm --output 'jsonpath={.status.disruptionsAllowed}'; } # COUNT

kubernetes_start a b c
release_install 3
applications_start

run prometheus_start
check "Prometheus reads three nodes and two gateways" wait_for 60 prometheus_says 5 'sum(up{cluster="hsm"})'
check "one of them is the witness" prometheus_says 1 'count({job="hsm-2", role="witness", __name__=~"quadhsm_.*info"})'
run kubectl delete pod --namespace shop prometheus --wait=false

pod_ids "$nodes" >ids.nodes
pod_ids "$gateways" >ids.gateways
sed -i 's/^gateway:$/settings: {log_format: json}\n&\n  settings: {log_format: json}/' values.yaml
check "an upgrade changes the settings" upgrade
check "it has replaced each node" all_are_new ids.nodes "$nodes"
check "and each gateway" wait_for 60 all_are_new ids.gateways "$gateways"
check "no call has failed" no_call_failed

check "each node is evicted" nodes_evict
check "no call has failed" no_call_failed

run wait_for 60 evictions_allowed 1
run peer_rules add hsm-1
check "a node that is cut off uses up the budget" soon evictions_allowed 0
check_refused "the other data node cannot be evicted" 1 'disruption budget' evict hsm-0
run peer_rules add hsm-2
check "without a majority no node is ready" soon are_ready 0 "$nodes"
check "but no call has failed" no_call_failed
run peer_rules delete hsm-1
run peer_rules delete hsm-2
check "all nodes become ready again" wait_for 60 all_are_ready

check "each gateway is evicted" gateways_evict
check "no call has failed" no_call_failed

run wait_for 60 both_gateways_serve
run kubectl delete pods --selector "$nodes"
run wait_for 60 some_node_is_ready
began=$SECONDS
check "after all nodes were deleted at once, calls work again" calls_work
echo "that took $((SECONDS - began)) s from the first ready node"
check "within 45 s of the first ready node" test $((SECONDS - began)) -le 45
check "all nodes are ready" wait_for 60 all_are_ready

run kubectl delete pods --selector app.kubernetes.io/instance=hsm
run wait_for 60 some_node_is_ready
began=$SECONDS
check "after the gateways were deleted with them, calls work again" calls_work
echo "that took $((SECONDS - began)) s from the first ready node"
check "within 45 s of the first ready node" test $((SECONDS - began)) -le 45
check "all gateways are ready" wait_for 60 are_ready 2 "$gateways"

run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=new -keyout new.key -out new.crt
run kubectl patch secret hsm-gateway --patch "data: {tls.crt: $(base64 -w 0 new.crt), tls.key: $(base64 -w 0 new.key)}"
check "the gateways load a new certificate from their Secret" wait_for 60 gateways_show new.crt

for pod in hsm-1 hsm-2; do
    process_stop "$(pod_field "$pod" .spec.nodeName)" KILL
done
run helm upgrade hsm "$top_srcdir/packaging/chart" --values values.yaml --set 'offline.command={cluster,recover,--yes}'
check "without two machines, the last node is recovered" wait_for 60 prints Succeeded pod_field hsm-offline .status.phase
run helm upgrade hsm "$top_srcdir/packaging/chart" --values values.yaml
run wait_for 60 in_pod hsm-0 node status --ready
run wait_for 60 prints Running pod_field hsm-0 .status.phase
run forward_to hsm-0
check "it makes a key by itself" owner key generate --type aes:256 --partition shop --pin-file co.pin --label later
finish
