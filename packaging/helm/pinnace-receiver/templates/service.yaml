{{- $metadata := include "receiver.metadata" . | fromYaml -}}
{{- $_ := merge $metadata.labels (.Values.service.labels | default dict) -}}
{{- with .Values.service.annotations }}{{ $_ = set $metadata "annotations" . }}{{ end -}}
apiVersion: v1
kind: Service
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  {{- include "receiver.serviceSpec" . | nindent 2 }}
