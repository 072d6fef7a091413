# Four nodes in two regions and a witness in a third place, as in quad-witness.yaml, but with every key of the file.
# Everything continues to work when a whole region is lost. Without the witness, changes would then wait.
#
#   quadhsm deploy plan quad.yaml
#   quadhsm deploy apply quad.yaml
#
# doc/guides/deploy.md explains the commands, and quadhsm.yaml(5) explains every key.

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

# The default timing is cross-region if the voters can be in several regions, else region.
# timing: cross-region
# client_port: 7600
# peer_port: 7601

# How ssh reaches the hosts. Everything else, including the known host keys, comes from ssh's own configuration.
ssh:
  user: admin
  sudo: true
  # port: 22
  # identity: ~/.ssh/id_ed25519
  # config: ssh_config

regions: [east, west, central]

# The regions of the leader, and the time after which a replica replaces a dead voter (four-regions.yaml). Without these
# keys the cluster keeps its settings.
# prefer: [east, west]
# repair_after: 10m

# Serve metrics on each node. A witness serves them only on its own machine.
metrics_port: 7602

# Further keys of each node.yaml. This example forwards the audit trail (doc/guides/audit.md).
# settings:
#   audit: {syslog: true}

# No disk has a key that unlocks its node. After an outage of all nodes, two of three people unlock one with their shares.
unlock:
  method: member
  # With `method: file`, the key file should be on another disk than /var/lib/quadhsm.
  # file: /mnt/keys/unlock.key
shares:
  out: shares
  need: 2
  of: 3

# The secret that opens backups is made once, as one file or in shares. Hand it to people, and delete it here.
recovery:
  out: recovery.txt
  # need: 2
  # of: 3
keep_deleted: 7d

# Each data node copies a daily backup to mounted storage that outlives the hosts, or to a remote of rclone such as
# vault:quadhsm, which needs rclone_config. The timer alone leaves the backups on the nodes.
backup_timer: true
backups:
  to: /mnt/backups
  # rclone_config: rclone.conf
  # daily: 14
  # monthly: 12

# Each officer gives you a certificate or public key (doc/guides/people.md).
officers:
  - name: ann
    key: ann.crt
  - name: bob
    key: bob.crt
# This needs a third officer, so that one can be lost.
# approvals:
#   need: 2
#   for: [delete, export]

hosts:
  - name: alpha
    region: east
    role: hsm
    address: 10.0.0.1
  - name: beta
    region: east
    address: 10.0.0.2
  - name: gamma
    region: west
    address: 10.0.1.1
    # These sections override the settings for all hosts.
    # unlock:
    #   method: file
    #   file: /mnt/keys/unlock.key
    # metrics:
    #   listen: 10.0.1.1:7602
    #   local: 127.0.0.1:7602
    #   hardware: true
    # settings:
    #   limits: {connections: 8192}
  - name: delta
    region: west
    # The other hosts reach this host at `address`, and ssh connects to `host`. Without `listen`, a host
    # with a name listens on all its addresses.
    address: hsm-d.example
    listen: 10.0.1.2
    ssh:
      host: hsm-d.admin.example
      # These keys override the settings for all hosts.
      # user: root
      # sudo: false
      # port: 2222
      # identity: ~/.ssh/id_delta
      # config: ssh_config.delta
  - name: omega
    region: central
    role: witness
    address: 10.0.2.1

partitions:
  - name: web
    # Keys need a login, are never copied, and leave only under a key that the partition officer trusts.
    fixed_keys: true
    # Let a client initialize this partition through PKCS#11, without the security officer.
    # claimable: true
  - name: payments
    fixed_keys: true
    # Not even extractable keys can leave this partition. A node that does not reach a majority stops serving the
    # partition after 10 minutes.
    export: never
    max_staleness: 10m
    # Each rule of `quadhsm partition rules` is a key. The partition keeps those that are left out.
    # rsa_min: 3072
    # mechanisms: [CKM_ECDSA, CKM_AES_GCM]

clients:
  - name: www1
    partitions: [web]
  - name: shop
    partitions: [web, payments]
    # The roles in these partitions, and other roles in single ones. A new client otherwise has all.
    # roles: [cu]
    # access:
    #   - partition: web
    #     roles: [co, cu]
    # admin: false
    # gateway: false
  - name: prometheus
    monitor: true

# Hosts that serve the Transit API, KMIP, the clouds or Kubernetes; quadhsm-gateway(8) explains their sections. The
# certificate and its key are copied from this machine.
# gateways:
#   - name: gateway1
#     address: 10.0.0.9
#     partitions: [web]
#     roles: [co, cu]
#     access:
#       - partition: payments
#         roles: [cu]
#     log_format: json
#     transit:
#       listen: 0.0.0.0:8200
#       certificate: gateway1.crt
#       key: gateway1.key
#       mounts: [team/transit]
#       allow_deletion: false
#     kmip:
#       listen: 0.0.0.0:5696
#       certificate: gateway1.crt
#       key: gateway1.key
#       legacy_ciphers: false
#     xks:
#       listen: 0.0.0.0:8443
#       certificate: xks.crt
#       key: xks.key
#       client_authority: amazon-roots.pem
#       client_names: [cks.kms.eu-west-1.amazonaws.com]
#     azure:
#       listen: 0.0.0.0:8444
#       certificate: gateway1.crt
#       key: gateway1.key
#     kubernetes:
#       socket: /run/quadhsm-gateway/kms.sock
#       partition: web
#       user: apiserver
#       key: secrets
#       allow_group: false
#     metrics:
#       listen: 127.0.0.1:8202
#     ssh:
#       host: gateway1.admin.example
#       user: root
#       sudo: false
#       port: 2222
#       identity: ~/.ssh/id_gateway1
#       config: ssh_config.gateway1
