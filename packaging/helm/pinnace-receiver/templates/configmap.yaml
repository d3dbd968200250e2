apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "receiver.metadata" . | nindent 2 }}
data:
  pinnace.yaml: |
    {{- include "receiver.config" . | nindent 4 }}
