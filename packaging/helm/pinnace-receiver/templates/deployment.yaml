{{- $scheme := ternary "HTTP" "HTTPS" (empty (dig "admin" "tls" "" .Values.config)) -}}
{{- $env := .Values.extraEnv | default list -}}
{{- if (.Values.tunnel).enabled -}}
{{- $podIp := dict "fieldRef" (dict "fieldPath" "status.podIP") -}}
{{- $env = prepend $env (dict "name" "TUNNEL_POD_IP" "valueFrom" $podIp) -}}
{{- end -}}
{{- $labels := include "receiver.labels" . | fromYaml -}}
{{- if include "receiver.isAmbient" . }}{{ $_ := set $labels "istio.io/dataplane-mode" "ambient" }}{{ end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "receiver.metadata" . | nindent 2 }}
spec:
  replicas: {{ int .Values.replicas }}
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels:
      {{- include "receiver.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge $labels .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        # Some settings apply only at startup, so a new configuration replaces the pods.
        checksum/config: {{ include "receiver.config" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "receiver.name" . }}
      {{- /* A replica drains its tunnels before it stops. */}}
      terminationGracePeriodSeconds: {{ if (.Values.tunnel).enabled }}30{{ else }}10{{ end }}
      {{- include "receiver.podSettings" . | nindent 6 }}
      containers:
        - name: pinnace
          {{- include "receiver.containerSettings" . | nindent 10 }}
          args: [--config, /etc/pinnace/pinnace.yaml, --store, /var/lib/pinnace]
          {{- with $env }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - { name: receive, containerPort: {{ int .Values.ports.receive }} }
            - { name: admin, containerPort: {{ int .Values.ports.admin }} }
          startupProbe:
            httpGet: { path: /healthz, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: { path: /readyz, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: { path: /healthz, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          volumeMounts:
            - { name: config, mountPath: /etc/pinnace, readOnly: true }
            - { name: tls, mountPath: /var/run/secrets/pinnace/tls, readOnly: true }
            - { name: store, mountPath: /var/lib/pinnace }
            {{- if (.Values.statusPage).existingSecret }}
            - { name: status-page, mountPath: /var/run/secrets/pinnace/status-page, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "receiver.name" . }}
        - name: tls
          secret:
            secretName: {{ include "receiver.tlsSecret" . | quote }}
        # The cluster holds the state, so a replica can lose its store.
        - name: store
          emptyDir: {}
        {{- with (.Values.statusPage).existingSecret }}
        # Delivery does not depend on this Secret, so the pods start without it.
        - name: status-page
          secret:
            secretName: {{ quote . }}
            optional: true
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.topologyKeys }}
      topologySpreadConstraints:
        {{- range . }}
        - topologyKey: {{ quote . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "receiver.selector" $ | nindent 14 }}
        {{- end }}
      {{- end }}
