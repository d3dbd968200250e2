{{- if not .Values.tls.existingSecret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "receiver.tlsSecret" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "receiver.labels" . | nindent 4 }}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc .Values.tls.cert }}
  tls.key: {{ b64enc .Values.tls.key }}
  ca.crt: {{ b64enc .Values.tls.ca }}
{{- end }}
