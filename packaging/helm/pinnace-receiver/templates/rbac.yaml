apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "receiver.metadata" . | nindent 2 }}

{{- $name := include "receiver.name" . }}
{{- $leases := include "receiver.stateRules" . }}
{{- include "receiver.role" (dict "root" . "name" (printf "%s-leases" $name) "namespace" .Release.Namespace "rules" $leases) }}

{{- /* These roles live outside the release namespace, so their name includes it. */}}
{{- $writer := printf "%s:%s" .Release.Namespace $name }}
{{- $rules := include "receiver.rules" . }}
{{- range .Values.namespaces }}
{{- include "receiver.role" (dict "root" $ "name" $writer "namespace" . "rules" $rules) }}
{{- else }}
{{- include "receiver.role" (dict "root" $ "name" $writer "rules" $rules) }}
{{- end }}
