# The configuration of all nodes of compose.yaml. quadhsm.yaml(5) explains every key.
node: ${NODE}
role: ${ROLE}
region: main
data: /var/lib/quadhsm/data
state: /var/lib/quadhsm-state
client:
  listen: 0.0.0.0:7600
  advertise: ${NODE}:7600
peer:
  listen: 0.0.0.0:7601
  advertise: ${NODE}:7601
probe:
  listen: 0.0.0.0:7603
# The node makes this key itself, because Compose would mount a secret with the owner and the mode that it has on the host.
unlock:
  method: file
  file: /var/lib/quadhsm-state/unlock.key
join:
  founding: /run/secrets/founding
  secret: /run/secrets/join
  endpoints: [hsm-0:7600, hsm-1:7600]
  probes: [hsm-0:7603, hsm-1:7603, hsm-2:7603]
found: ${FOUND}
