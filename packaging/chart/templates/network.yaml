{{- if .Values.networkPolicy.enabled }}
{{- range include "quadhsm.sets" . | fromYamlArray }}
{{- $ports := .node.ports }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .name }}
  {{- include "quadhsm.metadata" (list $ "node") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ toJson .selector }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: {{ $ports.client }}}, {port: {{ $ports.peer }}}, {port: {{ $ports.probe }}}]
      from:
        - podSelector:
            matchLabels: {{ include "quadhsm.labels" (list $ "node") }}
    {{- if or .node.own.advertise $.Values.networkPolicy.peers }}
    - ports: [{port: {{ $ports.client }}}, {port: {{ $ports.peer }}}, {port: {{ $ports.probe }}}]
      {{- with $.Values.networkPolicy.peers }}
      from: {{ toJson . }}
      {{- end }}
    {{- end }}
    - ports: [{port: {{ $ports.probe }}}]
      from:
        - podSelector:
            matchLabels: {{ include "quadhsm.labels" (list $ "roll") }}
    - ports: [{port: {{ $ports.client }}}]
      from:
        {{- range list "gateway" "backup" "refresh" "admin" }}
        - podSelector:
            matchLabels: {{ include "quadhsm.labels" (list $ .) }}
        {{- end }}
    - ports: [{port: {{ $ports.client }}}]
      {{- with $.Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{port: {{ $ports.metrics }}}]
      {{- with $.Values.networkPolicy.monitors }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
{{- if .Values.gateway.replicas }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-gateway
  {{- include "quadhsm.metadata" (list . "gateway") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "quadhsm.labels" (list . "gateway") }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        {{- range .Values.gateway.ports }}
        - port: {{ . }}
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{port: 8202}]
      {{- with .Values.networkPolicy.monitors }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
{{- end }}
