# The witness of a quad. With four hsm nodes in two regions and a witness in a third place, everything continues to
# work when any two of the five are lost, for example a whole region. quad.yaml configures the four hsm nodes, and
# this file is the complete configuration of the witness.
#
# A witness votes and stores the log, but only as ciphertext. It has no key of the cluster and serves no clients,
# so it can run in a cheap, less trusted place, and its configuration has neither `client` nor `unlock`.
# When the witness joins, it makes the file omega.tls-key in the folder of this file or in its subfolder node-keys.
# That file opens its TLS key. Do not store it together with copies of the data directory.
#
#   alpha   quadhsm cluster token --witness --out token
#   omega   quadhsm node join --config quad-witness.yaml --token-file token

node: omega
region: central
role: witness
data: /var/lib/quadhsm
control: /run/quadhsm/control.sock
timing: cross-region

peer:
  listen: 10.0.2.1:7601
  # advertise: witness.example:7601

# Metrics for Prometheus (doc/guides/monitoring.md), which everybody on this machine can read. Without this
# section the witness does not serve metrics.
# metrics:
#   local: 127.0.0.1:7602

log: info
