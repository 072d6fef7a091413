# The configuration of quadhsm-gateway; doc/guides/gateway.md explains it. Relative paths begin at the
# folder of this file. Check it with `quadhsm-gateway --config FILE --check`.

# The file that `quadhsm client enroll NAME --gateway` has made.
client: gateway/client.yaml

# The time limit for one use of a key. After at most a quarter of it, a second node is asked.
# deadline_ms: 2000

# After SIGTERM, /ready fails and the ports serve on for this time, so that a load balancer can notice.
# drain_ms: 5000

# The Transit API of OpenBao and Vault. The certificate may come from any authority. The gateway loads
# both files again when they change.
transit:
  listen: 0.0.0.0:8200
  certificate: gateway/transit.crt
  key: gateway/transit.key
  # connections: 4096
  # Further paths that show the same keys as transit/.
  # mounts: [team/keys]
  # Whether users of co may delete keys. This also needs `quadhsm trash keep`.
  # allow_deletion: false

# The external key store for AWS KMS, which needs a certificate from a public authority. deadline_ms limits a whole
# request. With the last two keys, the handshake also demands AWS's client certificate, which AWS has deprecated.
# xks:
#   listen: 0.0.0.0:8443
#   certificate: gateway/xks.crt
#   key: gateway/xks.key
#   connections: 4096
#   deadline_ms: 200
#   client_authority: gateway/amazon-roots.pem
#   client_names: [cks.kms.eu-west-1.amazonaws.com]

# The proxy for the external keys of Azure Managed HSM.
# azure:
#   listen: 0.0.0.0:8444
#   certificate: gateway/azure.crt
#   key: gateway/azure.key
#   connections: 4096
#   deadline_ms: 200

# KMIP for databases and storage systems. Each client needs a certificate.
# kmip:
#   listen: 0.0.0.0:5696
#   certificate: gateway/kmip.crt
#   key: gateway/kmip.key
#   connections: 4096
#   legacy_ciphers: false

# /metrics for Prometheus, /ready for load balancers, and /health, without TLS and without a login.
metrics:
  listen: 127.0.0.1:8202

# log: info
# log_format: text
