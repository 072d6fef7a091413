# A single node, for development. If it is lost, all keys are lost. To extend it to a pair or a quad later, start
# further nodes and join them (pair.yaml, quad.yaml).
#
#   quadhsmd --config single.yaml
#   quadhsm node init --config single.yaml --cluster demo --admin alice --out ~/.config/quadhsm
#
# quadhsm.yaml(5) explains every key. `quadhsmd --config FILE --check` finds errors in a configuration.

# The node's name, which is also in its certificate. It cannot be changed later.
node: alpha
# Any name. Clients prefer nodes of their own region, and `quadhsm cluster status` groups the nodes by region.
region: here
# The directory of the replicated log and all records, which are sealed. The node makes it with mode 0700 if it is
# missing.
data: /var/lib/quadhsm
# The control socket, to which `quadhsm node ...` connects. The default is control.sock in the data directory.
control: /run/quadhsm/control.sock

client:
  listen: 127.0.0.1:7600
peer:
  listen: 127.0.0.1:7601

unlock:
  # How the node gets its keys after a restart:
  #   file        It reads the key file below. Somebody who has this file and the data directory has the keys.
  #   passphrase  It is locked until somebody types the passphrase (`quadhsm node unlock`).
  #   member      It gets the key from a running node, so this needs a second node (pair.yaml).
  # With passphrase and member, the node makes the file NODE.tls-key in the folder of this configuration or in its
  # subfolder node-keys. That file opens its TLS key.
  method: file
  # The node makes this file with mode 0400 at init or join if it is missing.
  file: /etc/quadhsm/node-keys/unlock.key
