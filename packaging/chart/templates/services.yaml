# A node is ready only after it has reached its peers, so their names must exist before that. Without a majority no node is
# ready, and clients must still find them all.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  {{- include "quadhsm.metadata" (list . "node") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "quadhsm.labels" (list . "node") }}
  ports:
    - {name: client, port: 7600}
    - {name: peer, port: 7601}
    - {name: metrics, port: 7602}
{{- if .Values.nodes }}
{{- range include "quadhsm.sets" . | fromYamlArray }}
{{- $service := include "quadhsm.overlay" (list $.Values.service .node.own.service) | fromJson }}
---
# The node's advertised address leads here.
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}
  {{- include "quadhsm.metadata" (list $ "node" $.Values.service .node.own.service) | nindent 2 }}
spec:
  {{- include "quadhsm.serviceSpec" $service | replace "\n" "\n  " }}
  publishNotReadyAddresses: true
  selector: {{ toJson .selector }}
  ports:
    {{- range $name, $port := omit .node.ports "metrics" (eq .node.role "witness" | ternary "client" "") }}
    - {name: {{ $name }}, port: {{ $port }}{{ if eq (toString $service.type) "NodePort" }}, nodePort: {{ $port }}{{ end }}}
    {{- end }}
{{- end }}
{{- end }}
