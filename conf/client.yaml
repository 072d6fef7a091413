# A client's configuration. The client library, the PKCS#11 module and the quadhsm command read it.
# `quadhsm client enroll NAME --out DIR` writes such a file and the client's certificate to DIR.
#
# The file is found at $QUADHSM_CONFIG, or else at ~/.config/quadhsm/client.yaml, or else at
# /etc/quadhsm/client.yaml. quadhsm.yaml(5) explains every key.

# Some nodes, as HOST:PORT. The client learns the other nodes from these. Name more than one, so
# that an application can start while a node is down.
endpoints:
  - 10.0.0.1:7600
  - 10.0.0.2:7600
  - 10.0.1.1:7600
  - 10.0.1.2:7600

# Relative paths start from the folder of this file.
ca: ca.crt
certificate: client.crt
key: client.key

# Use nodes of this region while one of them is ready. Without this key the client uses the nearest node.
# region: east

# The client keeps the nodes' addresses in this file, so that it finds the cluster even if no node has one
# of the addresses above any more.
# cache: /var/cache/quadhsm/endpoints

# The source address of connections. Without this key the kernel chooses it.
# source: 10.0.0.9

# The time limit of a call, including all retries at other nodes (100 to 600000). Without this key it is 10000, and up
# to 20000 for changes if nodes are far away.
# timeout_ms: 10000

# The time in which a key must be used, for example to sign (50 to 600000). The client leaves a slow node early
# enough to keep it. Logins, changes and reads still have timeout_ms. With 0, the default, there is no such deadline.
# deadline_ms: 200

# true: distribute the work over the near nodes instead of using only the nearest one.
spread: false

# true: a change fails at once when all nodes in reach have been without a majority for a minute.
# false: it waits for a majority until timeout_ms.
fail_fast_without_quorum: false

# The named user that applications log in as (doc/guides/people.md). Without this key they use the role's PIN.
# user: shop

pkcs11:
  # true: report the slots as hardware (CKF_HW), which a few applications require.
  hardware: false

  # true: searches omit public and private keys that are neither RSA nor EC keys. OpenSSL's engine libp11 0.4.12
  # (Debian 12) needs this, because it finds no key at all in a partition that has an Ed25519 key.
  rsa_and_ec_only: false

  # For how many milliseconds the module reuses the result of a search for objects without asking a node (0 to
  # 60000; 0: never). It reuses only searches that found something, and only until it learns of a change.
  search_cache_ms: 100

  # The role with which applications log in: co makes, destroys and uses keys, and cu only uses them.
  # The default is co, or cu if the client may not log in as co (`quadhsm client grant`).
  # user: cu

  # luna or cloudhsm: accept the mechanisms and habits of that HSM (doc/dialects.md).
  # dialect: luna

  # Slot numbers for applications that are configured with one. By default the number follows from the partition's id.
  # slots:
  #   - partition: apps
  #     slot: 0
  #     removable: true    # false: the token is present even before a node has answered, as pkcs11-provider needs it
