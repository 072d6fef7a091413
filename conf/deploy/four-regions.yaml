# A pair of nodes in each of four regions, so that each application uses keys in its own region. Five of the eight nodes
# vote. The others are replicas, which have all keys and delay no change. Everything continues to work when any two nodes
# are lost, for example a whole region.
#
#   quadhsm deploy plan four-regions.yaml
#   quadhsm deploy apply four-regions.yaml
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

regions: [east, west, europe, asia]

# Most changes come from east, so the leader stays there. While east has no current voter, west leads.
prefer: [east, west]
# A replica takes the vote of a node that has been dead for this time. Repair also spreads the votes over the regions,
# so `apply` then leaves the roles of the nodes to the cluster.
# repair_after: 10m

hosts:
  - {name: east-1, region: east, address: 10.0.0.1}
  - {name: east-2, region: east, address: 10.0.0.2}
  - {name: west-1, region: west, address: 10.0.1.1}
  - {name: west-2, region: west, address: 10.0.1.2}
  - {name: europe-1, region: europe, address: 10.0.2.1}
  - {name: europe-2, region: europe, address: 10.0.2.2, role: replica}
  - {name: asia-1, region: asia, address: 10.0.3.1, role: replica}
  - {name: asia-2, region: asia, address: 10.0.3.2, role: replica}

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
