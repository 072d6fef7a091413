{{- if .Values.offline.command }}
{{- if ge (int .Values.offline.node) (include "quadhsm.count" . | int) }}
{{- fail (printf "offline.node must be an hsm node: write a number below %s" (include "quadhsm.count" .)) }}
{{- end }}
{{- $node := printf "%s-%d" .Release.Name (int .Values.offline.node) }}
# The recovery secret arrives on standard input, so Kubernetes never stores it.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-offline
  labels: {{ include "quadhsm.labels" (list . "offline") }}
spec:
  {{- include "quadhsm.pod" . | nindent 2 }}
  restartPolicy: Never
  # This pod waits until its node's pod has ended. The pods of lost machines never end.
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/os
          labelSelector:
            matchLabels: {statefulset.kubernetes.io/pod-name: {{ $node }}}
  containers:
    - name: command
      {{- include "quadhsm.container" . | nindent 6 }}
      args: {{ toJson .Values.offline.command }}
      stdin: true
      stdinOnce: true
      env:
        - {name: POD, value: {{ $node }}}
        {{- include "quadhsm.nodeVariables" . | trim | nindent 8 }}
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        {{- include "quadhsm.nodeMounts" . | nindent 8 }}
        {{- if .Values.backup.claim }}
        - {name: backups, mountPath: /backups, readOnly: true}
        {{- end }}
  volumes:
    {{- include "quadhsm.nodeVolumes" . | nindent 4 }}
    - name: data
      persistentVolumeClaim: {claimName: data-{{ $node }}}
    - name: state
      persistentVolumeClaim: {claimName: state-{{ $node }}}
    {{- with .Values.backup.claim }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
{{- end }}
