# Two hsm nodes and a witness, each in a place of its own. Everything continues to work when any one of the three is
# lost. Without the witness, changes would wait until both nodes are back.
#
#   quadhsm deploy plan pair.yaml       # shows what apply would do
#   quadhsm deploy apply pair.yaml      # asks for the new password of the security officer
#   quadhsm deploy status pair.yaml
#
# doc/guides/deploy.md explains the file. ssh to each host must work without a question, as root or with sudo.

cluster: example
# The first client, which may administer the cluster.
admin: ops
# This folder gets a folder for each client, with its certificate and key. The default is a folder with the cluster's
# name, beside this file.
output: example
# The Debian packages that scripts/package made.
packages: ../../build/package
# For a staging cluster: also install quadhsm-chaos, which injects faults (doc/guides/chaos.md).
# chaos: true

regions: [east, west, north]

hosts:
  - name: alpha
    region: east
    address: 10.0.0.1
  - name: beta
    region: west
    address: 10.0.1.1
  - name: omega
    region: north
    role: witness
    address: 10.0.2.1

partitions:
  - name: web

clients:
  - name: www1
    partitions: [web]
