{{- $service := .Values.service -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "receiver.metadata" . | nindent 2 }}
  {{- with $service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "receiver.selector" . | nindent 4 }}
  ports:
    - name: tls-receive
      port: {{ int $service.port }}
      targetPort: receive
      {{- with $service.nodePort }}
      nodePort: {{ int . }}
      {{- end }}
