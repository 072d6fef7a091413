{{/* The parts of a pod that reaches the backups: at /backups with `backup.claim`, and through rclone with `backup.to`. */}}

{{/* The nodes' image has neither rclone nor public authorities, so the pod copies both from rclone's own image. */}}
{{- define "quadhsm.destinationInit" }}
{{- if .Values.backup.to -}}
initContainers:
  - name: rclone
    {{- include "quadhsm.container" (list . (set (deepCopy .Values.backup) "image" .Values.backup.rcloneImage)) | nindent 4 }}
    command: [sh, -c, 'cp "`command -v rclone`" /etc/ssl/certs/ca-certificates.crt /opt/rclone']
    volumeMounts:
      - {name: rclone, mountPath: /opt/rclone}
{{- end }}
{{- end }}

{{- define "quadhsm.destinationVariables" -}}
- {name: HOME, value: /var/tmp}
- {name: TMPDIR, value: /var/tmp}
{{- if .Values.backup.to }}
- {name: PATH, value: "/usr/bin:/usr/sbin:/opt/rclone"}
- {name: RCLONE_CONFIG, value: /run/secrets/rclone/rclone.conf}
- {name: SSL_CERT_FILE, value: /opt/rclone/ca-certificates.crt}
- {name: SSL_CERT_DIR, value: /run/secrets/rclone}
{{- end }}
{{- end }}

{{- define "quadhsm.destinationMounts" -}}
- {name: scratch, mountPath: /var/tmp}
{{- if .Values.backup.to }}
- {name: rclone, mountPath: /opt/rclone, readOnly: true}
- {name: remote, mountPath: /run/secrets/rclone}
{{- end }}
{{- end }}

{{- define "quadhsm.destinationVolumes" -}}
- name: scratch
  emptyDir: {}
{{- if .Values.backup.to }}
- name: rclone
  emptyDir: {}
- name: remote
  secret: {secretName: {{ .Release.Name }}-rclone, defaultMode: 0440}
{{- end }}
{{- with .Values.backup.claim }}
- name: backups
  persistentVolumeClaim: {claimName: {{ quote . }}}
{{- end }}
{{- end }}
