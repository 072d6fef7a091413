apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-prometheus
  {{- include "quadhsm.metadata" (list . "metrics") | nindent 2 }}
data:
  # A node's certificate carries the node's name, so each node has a job of its own.
  jobs.yaml: |
    scrape_configs:
      {{- range include "quadhsm.nodes" . | fromYamlArray }}
      {{- if .pod }}
      - job_name: {{ .name }}
        {{- if ne .role "witness" }}
        scheme: https
        tls_config:
          ca_file: {{ $.Values.metrics.clientFolder }}/ca.crt
          cert_file: {{ $.Values.metrics.clientFolder }}/client.crt
          key_file: {{ $.Values.metrics.clientFolder }}/client.key
          server_name: {{ .name }}
        {{- end }}
        static_configs:
          - targets: ["{{ .pod }}.{{ include "quadhsm.domain" $ }}:{{ .ports.metrics }}"]
            labels: {cluster: {{ quote $.Release.Name }}, service: quadhsm}
      {{- end }}
      {{- end }}
      {{- if .Values.gateway.replicas }}
      - job_name: {{ .Release.Name }}-gateway
        dns_sd_configs:
          - names: [{{ .Release.Name }}-gateway-metrics.{{ include "quadhsm.services" . }}]
            type: {{ .Values.ipv6 | ternary "AAAA" "A" }}
            port: 8202
        relabel_configs:
          - {target_label: cluster, replacement: {{ quote .Release.Name }}}
          - {target_label: service, replacement: quadhsm-gateway}
      {{- end }}
