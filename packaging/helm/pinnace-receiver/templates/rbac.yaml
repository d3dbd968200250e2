{{- $name := include "receiver.name" . }}
{{- $stateRules := include "receiver.stateRules" . }}
{{- $rules := include "receiver.rules" . }}
{{- include "receiver.account" (dict "root" . "account" $name "stateRules" $stateRules "rules" $rules) }}
