# doc/guides/helm.md shows these values in use. NAME stands for the name of the release.

# The image of `scripts/package --image`, in your registry. Required.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# A pair has the pods NAME-0 to NAME-2, and a quad NAME-0 to NAME-4. The last pod is the witness. This cannot be changed later.
# The Secret NAME-nodes must have the files that `quadhsm cluster prepare` made for these names.
layout: pair

# Set this only for the first install. Without it, empty nodes wait for a join or a restore, and never found a cluster.
found: false

# None or three: those of the first half of the hsm nodes, of the second half, and of the witness. A zone's name becomes the
# region of its nodes. Its storage class must make volumes only there, because the claim state-POD keeps a pod in its zone.
# zones:
#   - {name: east, storageClass: disk-east}
#   - {name: west, storageClass: disk-west}
#   - {name: north, storageClass: disk-north}
zones: []

# With true, several nodes may run on one machine. That is only for trials.
shareMachines: false

# The claims data-POD. The class must wait for the first consumer. By default it is the cluster's default class.
# Neither can change after the install; resize the claims themselves.
storage:
  class: ""
  size: 10Gi

# An upgrade waits this long after each pod. Older clients find a restarted pod only after DNS has its new address.
minReadySeconds: 45
clusterDomain: cluster.local
# Set this if the cluster has only IPv6, or prefers it. Pods then listen on both families.
ipv6: false
resources:
  requests: {cpu: 250m, memory: 256Mi}
nodeSelector: {}
tolerations: []

# Further keys of node.yaml, as in quadhsm.yaml(5). For example, {memory: {lock: false}}.
settings: {}

# Gateways need the Secret NAME-gateway with the folder of `quadhsm gateway create`. They load a new tls.crt by themselves.
gateway:
  replicas: 0
  # The ports of transit, kmip, xks and azure. Helm adds yours to this default; `transit: null` removes it.
  ports: {transit: 8200}
  # With true, the name NAME-gateway has the addresses of the ready pods, and no address of its own.
  headless: false
  resources:
    requests: {cpu: 100m, memory: 64Mi}
  # Further keys of gateway.yaml, as in quadhsm-gateway(8).
  settings: {}

# Backups need a claim of yours, and the Secret NAME-backup with the folder of an administrator's client. Choose storage that
# all zones reach, and that outlasts the nodes' volumes. Pods have it at /backups.
backup:
  claim: ""
  schedule: "17 3 * * *"
  keep: 14 # days whose last backup stays
  monthly: 12

# A job refreshes the keys of JWT issuers, if one of the first two values is set. It needs the Secret NAME-refresh with the folder
# of the client that the issuers name as their refresher.
refresh:
  # The name of an issuer, as in `quadhsm issuer add`. It gets the keys of this Kubernetes cluster.
  issuer: ""
  # That issuer's URL. Without it, a namesake with another URL in any partition stops the job.
  url: ""
  # A ConfigMap with ca.crt. With it, the job asks that issuer, or else each issuer, at its own URL, and trusts these authorities.
  authorities: ""
  # By default the job serves all partitions.
  partition: ""
  schedule: "* * * * *"
  resources:
    requests: {cpu: 50m, memory: 32Mi}

# A command stops all nodes, and runs in the pod NAME-offline with the volumes of one node. It reads `kubectl attach -i`.
# For example, [cluster, recover, --yes].
offline:
  node: 0
  command: []

# The ConfigMap NAME-prometheus has jobs for Prometheus. They look for the files of a monitoring client in this folder.
# The witness and the gateways serve their metrics without TLS, to all whom the network policy admits.
metrics:
  clientFolder: /etc/prometheus/quadhsm

# Only nodes reach the ports of peers. These lists have the peers of a NetworkPolicy, and an empty list admits everybody.
networkPolicy:
  enabled: true
  clients: []
  monitors:
    - podSelector: {}
