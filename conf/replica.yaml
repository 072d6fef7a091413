# A replica beside the applications of a further region. It has all keys, serves clients and forwards their changes.
# It does not vote and never leads, so a far, slow or dead replica delays no change. Protect its machine like that of an
# hsm node. quad.yaml has the optional keys.
#
#   alpha   quadhsm cluster token --replica --out token
#   rho     quadhsm node join --config replica.yaml --token-file token

node: rho
region: europe
# The role with which the node joins. This line can stay after `quadhsm node promote` or a repair.
role: replica
data: /var/lib/quadhsm
control: /run/quadhsm/control.sock
# The same as on the other nodes.
timing: cross-region

client:
  listen: 10.0.3.1:7600

peer:
  listen: 10.0.3.1:7601

unlock:
  method: file
  file: /etc/quadhsm/node-keys/unlock.key

log: info
