{{- /* NAME-backup is a CronJob, whose name has at most 52 characters. */}}
{{- if gt (len .Release.Name) 45 }}
{{- fail "the name of the release is too long for Kubernetes: use at most 45 characters" }}
{{- end }}
{{- $labels := include "quadhsm.labels" (list . "node") }}
{{- $nodes := include "quadhsm.nodes" . | fromYamlArray }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
data:
  node.yaml: |
    {{- include "quadhsm.nodeConfig" . | nindent 4 }}
---
# A node is ready only after it has reached its peers, so their names must exist before that. Without a majority no node is
# ready, and clients must still find them all.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports:
    - {name: client, port: 7600}
    - {name: peer, port: 7601}
    - {name: metrics, port: 7602}
---
# The witness is in the same set, because two sets would be upgraded at the same time and lose the majority.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ empty .Values.offline.command | ternary (len $nodes) 0 }}
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
      annotations:
        checksum/config: {{ include "quadhsm.nodeConfig" . | sha256sum }}
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run
    spec:
      {{- include "quadhsm.pod" . | nindent 6 }}
      {{- if not .Values.shareMachines }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ $labels }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $labels }}
      containers:
        - name: node
          {{- include "quadhsm.container" . | nindent 10 }}
          command: [quadhsmd, --config, /etc/quadhsm/node.yaml]
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- include "quadhsm.nodeVariables" . | trim | nindent 12 }}
          ports:
            - {name: client, containerPort: 7600}
            - {name: peer, containerPort: 7601}
            - {name: metrics, containerPort: 7602}
            - {name: probe, containerPort: 7603}
          {{- if semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version }}
          # An eviction may come as soon as the previous pod is ready. DNS then still has that pod's old address, and clients
          # learn the new one from this node's answer to a ping. An idle client pings every 4 to 6 s.
          lifecycle:
            preStop:
              sleep: {seconds: 10}
          {{- end }}
          # A node with many keys needs minutes to read them.
          startupProbe:
            httpGet: {path: /livez, port: probe}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: probe}
            timeoutSeconds: 5
            failureThreshold: 6
          # The disruption budget counts ready pods, so a pod is ready only while its vote counts. An older image ignores the query.
          readinessProbe:
            httpGet:
              path: /readyz?strict
              port: probe
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- include "quadhsm.nodeMounts" . | nindent 12 }}
      volumes:
        {{- include "quadhsm.nodeVolumes" . | nindent 8 }}
  volumeClaimTemplates:
    {{- range $name, $size := dict "data" .Values.storage.size "state" "1Gi" }}
    - metadata:
        name: {{ $name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.class }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $size }}}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $labels }}
{{- range $nodes }}
{{- $claim := printf "state-%s" .name }}
{{- if and .zone.storageClass (not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim)) }}
---
# The pods of a set cannot have different affinities. But the set uses a claim that exists, and a pod follows its volume.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  labels: {{ $labels }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: {{ quote .zone.storageClass }}
  resources:
    requests: {storage: 1Gi}
{{- end }}
{{- end }}
