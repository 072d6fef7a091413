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
# A folder with the packages, which scripts/package makes in build/package.
packages: packages
# Only packages that this public key has signed are installed (doc/guides/verify.md).
# release_key: release.pem
# After an upgrade, the nodes can go back until `quadhsm cluster format --finalize` (doc/upgrading.md).
hold_format: true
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

# What `quadhsm doctor` wants for production. Hand the shares and the recovery secret to people, and delete them here.
metrics_port: 7602
unlock: {method: member}
shares: {need: 2, of: 3, out: shares}
recovery: {out: recovery.txt}
backups: {to: /mnt/backups} # storage that outlives the hosts; quad.yaml shows a remote
keep_deleted: 7d
# Each officer gives you a certificate or public key (doc/guides/people.md).
officers:
  - {name: ann, key: ann.crt}
  - {name: bob, key: bob.crt}

partitions:
  - name: web
    fixed_keys: true

clients:
  - name: www1
    partitions: [web]
  - name: prometheus
    monitor: true
