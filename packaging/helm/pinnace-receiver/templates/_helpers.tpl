{{/* The name of the release's objects. It leaves room for a suffix. An alias may have capitals. */}}
{{- define "receiver.name" -}}
{{- $name := printf "%s-%s" .Release.Name .Chart.Name -}}
{{- if contains "pinnace" .Release.Name }}{{ $name = .Release.Name }}{{ end -}}
{{- $name | lower | replace "." "-" | trunc 56 | trimSuffix "-" -}}
{{- end }}

{{- define "receiver.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "receiver.labels" -}}
{{ include "receiver.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The metadata of an object in the release namespace. */}}
{{- define "receiver.metadata" -}}
name: {{ include "receiver.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "receiver.labels" . | nindent 2 }}
{{- end }}

{{- define "receiver.image" -}}
{{- $image := .Values.image -}}
{{- if not $image.repository -}}
{{- fail "image.repository is required: build packaging/Containerfile and push it to your registry" -}}
{{- else if $image.digest -}}
{{ $image.repository }}@{{ $image.digest }}
{{- else -}}
{{ $image.repository }}:{{ $image.tag | default .Chart.AppVersion }}
{{- end -}}
{{- end }}

{{/* The fields that the pods of the replicas and of the uninstall hook share. */}}
{{- define "receiver.podSettings" -}}
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
{{- with get $.Values $key }}
{{- dict $key . | toYaml | nindent 0 }}
{{- end }}
{{- end }}
{{- end }}

{{- define "receiver.containerSettings" -}}
image: {{ include "receiver.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The spec of the Service. `pinnace invite` finds it by the name of its port. */}}
{{- define "receiver.serviceSpec" -}}
{{- $service := .Values.service -}}
{{- $port := dict "name" "tls-receive" "port" (int $service.port) "targetPort" "receive" -}}
{{- with $service.nodePort }}{{ $_ := set $port "nodePort" (int .) }}{{ end -}}
{{- $selector := include "receiver.selector" . | fromYaml -}}
{{- $spec := dict "type" $service.type "selector" $selector "ports" (list $port) -}}
{{- with $service.loadBalancerSourceRanges }}{{ $_ := set $spec "loadBalancerSourceRanges" . }}{{ end -}}
{{- range $key, $value := $service.spec }}{{ $_ := set $spec $key $value }}{{ end -}}
{{- toYaml $spec -}}
{{- end }}

{{/* The name of the Secret with the TLS files. */}}
{{- define "receiver.tlsSecret" -}}
{{- $tls := .Values.tls -}}
{{- if and $tls.existingSecret (or $tls.cert $tls.key $tls.ca) -}}
{{- fail "set either tls.existingSecret or tls.cert, tls.key and tls.ca, not both" -}}
{{- else if not (or $tls.existingSecret (and $tls.cert $tls.key $tls.ca)) -}}
{{- fail "TLS is required: set tls.existingSecret, or all of tls.cert, tls.key and tls.ca" -}}
{{- end -}}
{{- $tls.existingSecret | default (printf "%s-tls" (include "receiver.name" .)) -}}
{{- end }}

{{/* The MCP collection of each kind: istio/GROUP/VERSION/PLURAL, for the API group GROUP.istio.io. */}}
{{- define "receiver.collections" -}}
ServiceEntry: istio/networking/v1alpha3/serviceentries
WorkloadEntry: istio/networking/v1alpha3/workloadentries
WorkloadGroup: istio/networking/v1alpha3/workloadgroups
VirtualService: istio/networking/v1alpha3/virtualservices
DestinationRule: istio/networking/v1alpha3/destinationrules
Gateway: istio/networking/v1alpha3/gateways
Sidecar: istio/networking/v1alpha3/sidecars
EnvoyFilter: istio/networking/v1alpha3/envoyfilters
ProxyConfig: istio/networking/v1beta1/proxyconfigs
AuthorizationPolicy: istio/security/v1beta1/authorizationpolicies
PeerAuthentication: istio/security/v1beta1/peerauthentications
RequestAuthentication: istio/security/v1beta1/requestauthentications
Telemetry: istio/telemetry/v1alpha1/telemetries
WasmPlugin: istio/extensions/v1alpha1/wasmplugins
TrafficExtension: istio/extensions/v1alpha1/trafficextensions
{{- end }}

{{/* The RBAC rules for the namespaces that the receiver writes to. */}}
{{- define "receiver.rules" -}}
{{- $collections := include "receiver.collections" . | fromYaml -}}
{{- $kinds := .Values.kinds -}}
{{- /* The receiver generates WorkloadEntries. Only `kinds` lets edges send them. */ -}}
{{- if has "ServiceEntry" $kinds }}{{ $kinds = append $kinds "WorkloadEntry" | uniq }}{{ end -}}
{{- range $kinds }}
{{- $parts := get $collections . | splitList "/" }}
- apiGroups: [{{ index $parts 1 }}.istio.io]
  resources: [{{ last $parts }}]
  verbs: [list, watch, create, patch, delete]
{{- end }}
{{- if not .Values.namespaces }}
{{ include "receiver.istioLeaseRules" . }}
{{- end }}
{{- if .Values.readServices }}
- apiGroups: [""]
  resources: [services]
  verbs: [list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
{{- /* Only a ClusterRole can allow this, and a release with `namespaces` must need none. */}}
{{- if not .Values.namespaces }}
- apiGroups: [networking.k8s.io]
  resources: [servicecidrs]
  verbs: [list]
{{- end }}
{{- end }}
{{- end }}

{{/* This Lease of istiod shows ambient mode while no istiod leads. It can be in any namespace. */}}
{{- define "receiver.istioLeaseRules" -}}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [istio-status-leader]
  verbs: [list]
{{- end }}

{{/* The RBAC rules for the release namespace. `pinnace invite` creates the Secret. */}}
{{- define "receiver.stateRules" -}}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list, watch, create, update, delete]
{{- if (.Values.enrol).enabled }}
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [pinnace-enrolment]
  verbs: [get]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, watch, create, update]
{{- end }}
{{- if include "receiver.isAmbient" . }}
- apiGroups: [security.istio.io]
  resources: [authorizationpolicies]
  verbs: [list, watch, create, update, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [get]
{{- end }}
{{- end }}

{{/* Not empty if the replicas are in the ambient mesh. */}}
{{- define "receiver.isAmbient" -}}
{{- if and (.Values.tunnel).mesh (not .Values.tunnel.enabled) -}}
{{- fail "tunnel.mesh protects the tunnel's ports: set tunnel.enabled, or remove tunnel.mesh" -}}
{{- end -}}
{{- if (.Values.tunnel).mesh }}true{{ end -}}
{{- end }}

{{/*
A ServiceAccount and its roles. Takes root, account, stateRules for the release namespace, rules for
`namespaces`, and optionally annotations.
*/}}
{{- define "receiver.account" -}}
{{- $namespace := .root.Release.Namespace -}}
{{- $shared := pick . "root" "account" "annotations" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .account }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- include "receiver.labels" .root | nindent 4 }}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- $state := dict "name" (printf "%s-leases" .account) "namespace" $namespace "rules" .stateRules }}
{{- include "receiver.role" (merge $state $shared) }}
{{- /* These roles live outside the release namespace, so their name includes it. */}}
{{- range .root.Values.namespaces | default (list "") }}
{{- $writer := dict "name" (printf "%s:%s" $namespace $.account) "namespace" . "rules" $.rules }}
{{- include "receiver.role" (merge $writer $shared) }}
{{- end }}
{{- $isReceiver := eq .account (include "receiver.name" .root) }}
{{- if and $isReceiver .root.Values.namespaces .root.Values.readIstioLease }}
{{- $name := printf "%s:%s:istio-lease" $namespace .account }}
{{- $reader := dict "name" $name "rules" (include "receiver.istioLeaseRules" .root) }}
{{- include "receiver.role" (merge $reader $shared) }}
{{- end }}
{{- end }}

{{/* A role and its binding. Takes root, account, annotations, name, rules and, for a Role, namespace. */}}
{{- define "receiver.role" -}}
{{- $kind := ternary "ClusterRole" "Role" (empty .namespace) -}}
{{- $metadata := dict "name" .name "labels" (include "receiver.labels" .root | fromYaml) -}}
{{- with .annotations }}{{ $_ := set $metadata "annotations" . }}{{ end -}}
{{- with .namespace }}{{ $_ := set $metadata "namespace" . }}{{ end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  {{- trim .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ .name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ .account }}
    namespace: {{ .root.Release.Namespace | quote }}
{{- end }}

{{/* The tunnel's port range. The default is repeated for `helm upgrade --reuse-values`. */}}
{{- define "receiver.tunnelPorts" -}}
{{- $range := .Values.tunnel.ports | default "21000-21999" -}}
{{- $first := splitList "-" $range | first | atoi -}}
{{- $last := splitList "-" $range | last | atoi -}}
{{- if or (lt $first 1024) (gt $first $last) (gt $last 65535) -}}
{{- fail "tunnel.ports must be an ascending range between 1024 and 65535, such as 21000-21999" -}}
{{- end -}}
{{- range $name, $port := .Values.ports -}}
{{- if and (ge (int $port) $first) (le (int $port) $last) -}}
{{- fail (printf "tunnel.ports includes ports.%s (%d): choose another range" $name (int $port)) -}}
{{- end -}}
{{- end -}}
{{- printf "%d-%d" $first $last -}}
{{- end }}

{{/* Pinnace's configuration. `instance` defaults to the host name, which is the pod's name. */}}
{{- define "receiver.config" -}}
{{- $config := deepCopy .Values.config -}}
{{- $from := .Values.receive.from -}}
{{- if and (not $from) (.Values.enrol).enabled -}}
{{- /* An empty list would admit every certificate from tls.ca. No certificate has this name. */ -}}
{{- $from = list "invited-sites-only!" -}}
{{- else if not $from -}}
{{- fail "receive.from is required: list the edges that may connect, such as spiffe://example.org/edge/*, or set enrol.enabled" -}}
{{- end -}}
{{- range list "instance" "listen" "sinks" "receive.address" "receive.tls" "receive.from" "receive.enrol" "receive.tunnel" "receive.collections" "admin.address" -}}
{{- $path := splitList "." . -}}
{{- $parent := ternary $config (get $config (first $path) | default dict) (eq (len $path) 1) -}}
{{- if hasKey $parent (last $path) -}}
{{- fail (printf "remove config.%s: the chart controls this setting" .) -}}
{{- end -}}
{{- end -}}

{{- $known := include "receiver.collections" . | fromYaml -}}
{{- $collections := list -}}
{{- range .Values.kinds }}{{ $collections = append $collections (get $known .) }}{{ end -}}
{{- $receive := dict "from" $from "collections" $collections -}}
{{- if (.Values.enrol).enabled }}{{ $_ := set $receive "enrol" (omit .Values.enrol "enabled") }}{{ end -}}
{{- if (.Values.tunnel).enabled -}}
{{- $tunnel := dict "address" "${TUNNEL_POD_IP}" "ports" (include "receiver.tunnelPorts" .) -}}
{{- with .Values.tunnel.mesh }}{{ $_ := set $tunnel "mesh" . }}{{ end -}}
{{- $_ := set $receive "tunnel" (merge $tunnel (omit .Values.tunnel "enabled" "mesh" "networkPolicy")) -}}
{{- end -}}
{{- /* An address without a host listens on IPv4 and IPv6. A pod may have either. */ -}}
{{- $_ := set $receive "address" (printf ":%d" (int .Values.ports.receive)) -}}
{{- $_ = set $receive "tls" "/var/run/secrets/pinnace/tls" -}}
{{- $admin := dict "address" (printf ":%d" (int .Values.ports.admin)) -}}
{{- $kubernetes := dict -}}
{{- with .Values.namespaces }}{{ $_ = set $kubernetes "namespaces" . }}{{ end -}}
{{- if eq (.Values.liveness | default "source") "replica" }}{{ $_ = set $kubernetes "liveness" "replica" }}{{ end -}}

{{- $receive = merge $receive ($config.receive | default dict) -}}
{{- range $key, $value := pick .Values.receive "merge" "withdrawAfter" -}}
{{- if and $value (hasKey $receive $key) -}}
{{- fail (printf "set either receive.%s or config.receive.%s, not both" $key $key) -}}
{{- else if $value -}}
{{- $_ = set $receive $key $value -}}
{{- end -}}
{{- end -}}
{{- if and $receive.withdrawAfter (ne (get $receive "merge" | lower) "endpoints") -}}
{{- fail "receive.withdrawAfter applies to hosts that sites share: set receive.merge to endpoints" -}}
{{- else if regexMatch `^(0*[0-4](\.\d+)?s|0*[0-4]?\d{1,3}(\.\d+)?ms|0+[mhd]?)$` (toString $receive.withdrawAfter) -}}
{{- fail "receive.withdrawAfter must be at least 5s; leave it empty to keep the endpoints" -}}
{{- end -}}

{{- $admin = merge $admin ($config.admin | default dict) -}}
{{- if (.Values.statusPage).existingSecret -}}
{{- $tokens := $admin.tokens | default dict -}}
{{- if hasKey $tokens "status-page" -}}
{{- fail "rename config.admin.tokens.status-page: statusPage.existingSecret uses that name" -}}
{{- end -}}
{{- $_ = set $admin "tokens" (set $tokens "status-page" "/var/run/secrets/pinnace/status-page/token") -}}
{{- /* The first matching rule applies, so a rule with a wildcard cannot let this token act. */ -}}
{{- $_ = set $admin "allow" (prepend ($admin.allow | default list) (dict "token" "status-page")) -}}
{{- end -}}

{{- $_ = set $config "receive" $receive -}}
{{- $_ = set $config "admin" $admin -}}
{{- $_ = set $config "listen" list -}}
{{- $_ = set $config "sinks" (list (dict "name" "cluster" "kubernetes" $kubernetes)) -}}
{{- toYaml $config -}}
{{- end }}
