# Four hsm nodes in two regions and a witness in a third place. Everything continues to work when any two of the five
# are lost, for example a whole region.
#
#   quadhsm deploy plan quad-witness.yaml
#   quadhsm deploy apply quad-witness.yaml
#
# doc/guides/deploy.md explains the file.

cluster: example
admin: ops
output: example
packages: packages
# Only packages that this public key has signed are installed (doc/guides/verify.md).
# release_key: release.pem
# After an upgrade, the nodes can go back until `quadhsm cluster format --finalize` (doc/upgrading.md).
hold_format: true
# For a staging cluster: also install quadhsm-chaos, which injects faults (doc/guides/chaos.md).
# chaos: true

regions: [east, west, central]

hosts:
  - name: alpha
    region: east
    address: 10.0.0.1
  - name: beta
    region: east
    address: 10.0.0.2
  - name: gamma
    region: west
    address: 10.0.1.1
  - name: delta
    region: west
    address: 10.0.1.2
  # A witness votes and stores the log, but cannot read it.
  - name: omega
    region: central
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
