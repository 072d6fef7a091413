{{- if .Values.backup.claim }}
{{- $labels := include "quadhsm.labels" (list . "backup") }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{ $labels }}
data:
  client.yaml: |
    {{- include "quadhsm.clientConfig" . | nindent 4 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{ $labels }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ not (empty .Values.offline.command) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 3600
      template:
        metadata:
          labels: {{ $labels }}
        spec:
          {{- include "quadhsm.pod" . | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "quadhsm.container" . | nindent 14 }}
              args: [backup, copy, /backups, --daily, {{ int .Values.backup.keep | quote }},
                     --monthly, {{ int .Values.backup.monthly | quote }}]
              volumeMounts:
                - {name: config, mountPath: /etc/quadhsm}
                - {name: client, mountPath: /run/secrets/quadhsm}
                - {name: backups, mountPath: /backups}
                - {name: scratch, mountPath: /var/tmp}
          volumes:
            - name: config
              configMap: {name: {{ .Release.Name }}-backup}
            - name: client
              secret: {secretName: {{ .Release.Name }}-backup, defaultMode: 0440}
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}
            - name: scratch
              emptyDir: {}
{{- end }}
