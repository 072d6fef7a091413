{{- if or .Values.backup.claim .Values.backup.to }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-backup
  {{- include "quadhsm.metadata" (list . "backup") | nindent 2 }}
data:
  client.yaml: |
    {{- include "quadhsm.clientConfig" . | nindent 4 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  {{- include "quadhsm.metadata" (list . "backup") | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ not (empty .Values.offline.command) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      {{- include "quadhsm.metadata" (list . "backup") | nindent 6 }}
    spec:
      activeDeadlineSeconds: 3600
      template:
        metadata:
          {{- include "quadhsm.podMetadata" (list . "backup" .Values.backup) | nindent 10 }}
        spec:
          {{- include "quadhsm.pod" (list . .Values.backup) | nindent 10 }}
          restartPolicy: Never
          {{- include "quadhsm.destinationInit" . | nindent 10 }}
          containers:
            - name: backup
              {{- include "quadhsm.container" (list . .Values.backup) | nindent 14 }}
              {{- if include "quadhsm.backupIsOld" . }}
              args: [backup, create, /backups, --keep, {{ int .Values.backup.keep | quote }}]
              {{- else }}
              args:
                - backup
                - copy
                - {{ .Values.backup.to | default "/backups" | quote }}
                - --daily={{ int .Values.backup.keep }}
                - --monthly={{ dig "monthly" 12 .Values.backup | int }}
                {{- with .Values.backup.auditor }}
                - {{ printf "--user=%s" . | quote }}
                - --password-file=/run/secrets/quadhsm/auditor.password
                {{- end }}
              {{- end }}
              env:
                {{- include "quadhsm.destinationVariables" . | nindent 16 }}
              volumeMounts:
                - {name: config, mountPath: /etc/quadhsm}
                - {name: client, mountPath: /run/secrets/quadhsm}
                {{- if .Values.backup.claim }}
                - {name: backups, mountPath: /backups}
                {{- end }}
                {{- include "quadhsm.destinationMounts" . | nindent 16 }}
          volumes:
            - name: config
              configMap: {name: {{ .Release.Name }}-backup}
            - name: client
              secret: {secretName: {{ .Release.Name }}-backup, defaultMode: 0440}
            {{- include "quadhsm.destinationVolumes" . | nindent 12 }}
{{- end }}
