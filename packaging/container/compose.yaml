# A pair with a witness on one machine. doc/guides/containers.md shows its use. The files of `quadhsm cluster prepare` are in
# the folder owner/ beside this file. Set FOUND=true only for the first start.
#
# Each node has one volume for its data, and one for the key that opens the data. Do not keep copies of both in one place.
name: quadhsm

x-node: &node
  image: ${IMAGE:-localhost/quadhsm}
  entrypoint: [quadhsmd, --config, /etc/quadhsm/node.yaml]
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  configs:
    - {source: node, target: /etc/quadhsm/node.yaml}
  healthcheck:
    test: [CMD, quadhsm, node, status, --ready]
    interval: 5s
    start_period: 1m

services:
  hsm-0:
    <<: *node
    environment: {NODE: hsm-0, ROLE: hsm, FOUND: "${FOUND:-false}"}
    ports: ["127.0.0.1:7600:7600"]
    secrets: [founding, {source: hsm-0, target: join}]
    volumes: [data-0:/var/lib/quadhsm, state-0:/var/lib/quadhsm-state]
  hsm-1:
    <<: *node
    environment: {NODE: hsm-1, ROLE: hsm, FOUND: "false"}
    secrets: [founding, {source: hsm-1, target: join}]
    volumes: [data-1:/var/lib/quadhsm, state-1:/var/lib/quadhsm-state]
  hsm-2:
    <<: *node
    environment: {NODE: hsm-2, ROLE: witness, FOUND: "false"}
    secrets: [founding, {source: hsm-2, target: join}]
    volumes: [data-2:/var/lib/quadhsm, state-2:/var/lib/quadhsm-state]

configs:
  node: {file: node.yaml}

secrets:
  founding: {file: owner/nodes/founding.yaml}
  hsm-0: {file: owner/nodes/hsm-0.join}
  hsm-1: {file: owner/nodes/hsm-1.join}
  hsm-2: {file: owner/nodes/hsm-2.join}

volumes: {data-0: {}, data-1: {}, data-2: {}, state-0: {}, state-1: {}, state-2: {}}
