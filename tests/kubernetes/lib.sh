# A pair of nodes and a gateway with the socket for Kubernetes, set up as doc/guides/kubernetes.md says. Sourced by bash, not
# run. The scenario gets a network namespace that has only loopback.
# shellcheck shell=bash disable=SC2034
# shellcheck source=tests/interop/network.sh
. "$(dirname "${BASH_SOURCE[0]}")/../interop/network.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"
partition=k8s
kms_socket=$work/kms.sock

as_po() { # COMMAND...
    "$quadhsm" "$@" --partition k8s --pin-file "$pins/po"
}

credential_add() {
    as_po credential add apiserver --role cu --client cp1 && nodes_catch_up alpha beta
}

gateway_start() {
    process_start gateway "$bin/quadhsm-gateway" --config "$work/gateway.yaml"
    process_soon gateway python3 -Ic 'import socket, sys; socket.socket(socket.AF_UNIX).connect(sys.argv[1])' "$kms_socket"
}

# Everything except the key and the credential.
kms_prepare() {
    run cluster_pair
    run partition_make k8s
    run officer client enroll cp1 --gateway --partition k8s --out "$work/cp1"
    run as_po user add apiserver --role cu --gateway cp1
    run nodes_catch_up alpha beta
    cat >"$work/gateway.yaml" <<END
client: cp1/client.yaml
kubernetes:
  socket: $kms_socket
  partition: k8s
  user: apiserver
  key: secrets
END
}
