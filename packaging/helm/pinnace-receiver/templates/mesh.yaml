{{- if include "receiver.isAmbient" . }}
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata:
  {{- include "receiver.metadata" . | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "receiver.selector" . | nindent 6 }}
  mtls: { mode: STRICT }
  # Edges have no mesh identity. These two ports authenticate their clients themselves.
  portLevelMtls:
    "{{ int .Values.ports.receive }}": { mode: PERMISSIVE }
    "{{ int .Values.ports.admin }}": { mode: PERMISSIVE }
---
# This denies every port that no other policy allows. The replicas find it by the name of their
# service account, and add a policy for each site.
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata:
  {{- include "receiver.metadata" . | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "receiver.selector" . | nindent 6 }}
  rules:
    - to:
        - operation:
            ports: ["{{ int .Values.ports.receive }}", "{{ int .Values.ports.admin }}"]
{{- end }}
