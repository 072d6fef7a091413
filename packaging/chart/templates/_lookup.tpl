{{/* An installed object as JSON, or {}. Takes a list of the root, the API version, the kind and the name. Tests replace this file. */}}
{{- define "quadhsm.lookup" }}{{ lookup (index . 1) (index . 2) (first .).Release.Namespace (last .) | toJson }}{{ end }}
