{{- if .Values.here }}
{{- $name := printf "%s-roll" .Release.Name }}
{{- $sets := include "quadhsm.sets" . | fromYamlArray }}
{{- $own := include "quadhsm.overlay" (list .Values.roll (dict "serviceAccountName" $name "needsToken" true)) | fromJson }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  {{- include "quadhsm.metadata" (list . "roll") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  {{- include "quadhsm.metadata" (list . "roll") | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ range $sets }}{{ .name }}, {{ end }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ range $sets }}{{ .node.pod }}, {{ end }}]
    verbs: [get, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  {{- include "quadhsm.metadata" (list . "roll") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
{{- if not .Values.offline.command }}
---
# This job replaces the nodes' outdated pods in turn. It has the new image, so an image that cannot run stops no node.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  {{- include "quadhsm.metadata" (list . "roll" (dict "annotations" (dict "helm.sh/hook" "post-upgrade,post-rollback"))) | nindent 2 }}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- include "quadhsm.podMetadata" (list . "roll" $own) | nindent 6 }}
    spec:
      {{- include "quadhsm.pod" (list . $own) | nindent 6 }}
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: roll
          {{- include "quadhsm.container" (list . $own) | nindent 10 }}
          args:
            - cluster
            - roll
            - --namespace={{ .Release.Namespace }}
            {{- range $sets }}
            - {{ if eq .node.role "replica" }}--replica={{ end }}{{ .name }}
            {{- end }}
            {{- $voters := dict }}
            {{- $hasPeers := false }}
            {{- range include "quadhsm.nodes" . | fromYamlArray }}
            {{- if ne .role "replica" }}
            {{- $_ := set $voters .name .pod }}
            {{- if not .pod }}
            {{- $hasPeers = true }}
            - --peer={{ .host }}:{{ .ports.probe }}
            {{- end }}
            {{- end }}
            {{- end }}
            {{- /* All releases must give a voter the same turn, whatever the order of their lists. */}}
            {{- range $turn, $voter := keys $voters | sortAlpha }}
            {{- if and $hasPeers (get $voters $voter) }}
            - --turn={{ $turn }}
            {{- end }}
            {{- end }}
{{- end }}
{{- end }}
