# A pair of nodes. When one node is lost, keys stay usable, but changes (new keys, new PINs) wait until it is
# back. With a witness (pair-witness.yaml) changes also continue.
#
# This is the complete configuration of node alpha. On the other node, change the lines marked [node].
#
#   alpha   quadhsm node init --config pair.yaml --cluster prod --admin alice --out ~/admin
#   alpha   quadhsm cluster token --config ~/admin/client.yaml --out token
#   beta    quadhsm node join --config pair.yaml --token-file token

node: alpha                     # [node] beta
region: east                    # the same on both nodes if they are in one place
role: hsm
data: /var/lib/quadhsm
control: /run/quadhsm/control.sock
# The shortest time-outs of the replicated log: region or cross-region. They grow with the measured round trip.
# Every node needs the same value.
timing: region

# Clients connect to this address with TLS and a certificate from the cluster.
client:
  listen: 10.0.0.1:7600         # [node] 10.0.0.2:7600
  # Only needed if clients must use another address than `listen` (NAT, a DNS name):
  # advertise: hsm-a.example:7600

# The other nodes connect to this address.
peer:
  listen: 10.0.0.1:7601         # [node] 10.0.0.2:7601

unlock:
  # With `method: member` there is no unlock secret on the disk: after a restart this node gets the key from a
  # running node. doc/guides/unlock.md explains how to change to this method.
  method: file
  file: /etc/quadhsm/node-keys/unlock.key

# Metrics for Prometheus (doc/guides/monitoring.md). Without this section the node does not serve metrics.
# metrics:
#   listen: 10.0.0.1:7602       # TLS, only for clients that may monitor
#   local: 127.0.0.1:7602       # plain HTTP, for everybody on this machine
#   hardware: false             # temperatures, fans and power supplies

log: info
