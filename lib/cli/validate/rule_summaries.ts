/**
 * One-sentence rule summaries. Generated from docs/rules.md by `deno task schema`.
 *
 * @module
 */

/** The first sentence of each rule's documentation, by rule ID. */
export const RULE_SUMMARIES: Readonly<Record<string, string>> = {
  "config/aliases": "YAML aliases (*name) would expand the file far beyond its written size",
  "config/ambiguous":
    "An unquoted value in a manifest has a different meaning in YAML 1.1, which kubectl uses",
  "config/cut-off":
    "The file may be partly written: it lost its trailing newline, or got shorter and ends with a blank key",
  "config/document":
    "A YAML document is not a mapping, or the file has several documents that are not manifests",
  "config/duplicate":
    "Two entries have the same name, address, owner or header where it must be unique",
  "config/duplicate-key": "A mapping has a duplicate key",
  "config/duplicate-setting": "A setting is defined in more than one file",
  "config/empty": "The file is empty; write services: [] to define no services",
  "config/encoding": "The file is neither valid UTF-8 nor UTF-16 with a byte order mark",
  "config/environment":
    "A variable (${NAME}) is unset or invalid, or is in a setting that does not expand it (a warning)",
  "config/files":
    "A certificate, key, token file or kubeconfig that a setting refers to is unusable",
  "config/include": "An include target is missing, unreadable or exceeds a limit",
  "config/include-gone":
    "The include key, which supplied services, has disappeared from the configuration",
  "config/manifests-gone": "All Istio objects have disappeared from a file",
  "config/missing": "A required key is missing",
  "config/never": "A list entry is shadowed by an earlier one or can never match",
  "config/port-offset": "A listener port would exceed 65535 after envoy.portOffset is added",
  "config/read": "A file or directory is missing or unreadable",
  "config/removal-deferred":
    "A removal is deferred because the service, object or setting may have moved to a file that fails to load",
  "config/replica": "A setting cannot work on a receiver replica, or has no effect without one",
  "config/security":
    "A setting is insecure, such as plaintext on a non-loopback address or a secret in the file",
  "config/services-gone": "The services key has disappeared from a file, which may be truncated",
  "config/size":
    "The file is larger than limits.file (fixed at 32 MiB for files given by --config)",
  "config/skipped-kinds": "The files contain other Kubernetes kinds, which are skipped (a note)",
  "config/subfolders": "A subfolder seems to hold services or Istio objects, but is not read",
  "config/syntax": "The file is not valid YAML or JSON",
  "config/too-many-errors": "So many services have errors that the rest of the file was not read",
  "config/type": "A value has the wrong type",
  "config/unknown-key": "A key is unknown; the finding suggests the closest valid key",
  "config/value": "A value is not allowed for its key",
  "config/worker": "The worker that loads files exited and was restarted",
  "istio/address": "An address is neither an IP address nor a CIDR block",
  "istio/cidr-resolution": "A CIDR address is used with a resolution other than NONE or STATIC",
  "istio/connection-pool-empty": "A connection pool has neither tcp nor http settings",
  "istio/connection-pool-keep-alive": "The http2KeepAlive settings lack interval or timeout",
  "istio/connection-pool-limit": "A connection pool limit is negative",
  "istio/connection-pool-upgrade":
    "A connection pool sets both h2UpgradePolicy: UPGRADE and useClientProtocol",
  "istio/destination-host": "The host is missing or is not a valid domain name",
  "istio/dns-host": "A service with DNS resolution has a wildcard host and no endpoints",
  "istio/dns-round-robin-endpoints":
    "A service with resolution DNS_ROUND_ROBIN has more than one endpoint",
  "istio/dns-tcp-hosts":
    "Several hosts with DNS resolution share addresses and cannot be distinguished on a TCP port",
  "istio/dry-run-annotation":
    "The istio.io/dry-run annotation is set on an object that is not an AuthorizationPolicy",
  "istio/duration": "A duration is under 1 ms or is not a whole number of milliseconds",
  "istio/dynamic-dns-addresses": "A service with resolution DYNAMIC_DNS has addresses",
  "istio/dynamic-dns-endpoints": "A service with resolution DYNAMIC_DNS has endpoints",
  "istio/dynamic-dns-hosts":
    "A service with resolution DYNAMIC_DNS has no hosts, or has a host that is not a wildcard",
  "istio/dynamic-dns-location":
    "A service with resolution DYNAMIC_DNS uses a waypoint but is not MESH_EXTERNAL",
  "istio/dynamic-dns-protocol":
    "A service with resolution DYNAMIC_DNS has a port with an unsupported protocol",
  "istio/endpoint-address": "An endpoint address is not valid for the resolution",
  "istio/endpoint-address-required": "An endpoint has neither an address nor a network",
  "istio/endpoint-address-unset":
    "An endpoint has a network but no address, so it is reachable only through that network's gateway",
  "istio/endpoint-labels": "An endpoint has an invalid label",
  "istio/endpoint-port-name": "An endpoint has an invalid port name",
  "istio/endpoint-port-number": "An endpoint has a port number outside 1 to 65535",
  "istio/endpoint-port-undefined":
    "An endpoint refers to a port name that the service does not define",
  "istio/endpoint-unix-path":
    "A Unix socket address is neither an absolute path nor an abstract name",
  "istio/endpoint-unix-ports": "A Unix socket endpoint has ports",
  "istio/endpoint-unix-service-port":
    "A service with a Unix socket endpoint does not have exactly one port",
  "istio/envoy-filter-internals":
    "An EnvoyFilter depends on how Istio configures Envoy, which any release may change",
  "istio/envoy-filter-match": "A filter match has no name or an invalid subFilter",
  "istio/envoy-filter-match-unused":
    "A filter match is ignored because the patch applies to a whole listener or filter chain",
  "istio/envoy-filter-name": "A filter is matched by a deprecated name",
  "istio/envoy-match-object": "The type of a patch's match does not correspond to its applyTo",
  "istio/envoy-patch-field":
    "A patch value has a field that is not in the Envoy API known to Pinnace",
  "istio/envoy-patch-incomplete": "A patch lacks applyTo, an operation or a value",
  "istio/envoy-patch-value": "A patch value is not valid for the Envoy message that it applies to",
  "istio/envoy-proxy-version": "The proxyVersion is not a valid regular expression",
  "istio/envoy-proxy-version-length":
    "The proxyVersion is longer than 1,024 bytes, so Istio ignores it",
  "istio/envoy-typed-config": "An extension has no typed_config",
  "istio/export-to": "An entry in exportTo is invalid or duplicated",
  "istio/extension-body": "A TrafficExtension does not have exactly one of wasm and lua",
  "istio/failover-outlier-detection":
    "Failover is configured without outlier detection, so it never triggers",
  "istio/failover-priority-label":
    "The failoverPriority list repeats a topology label that is already used for routing",
  "istio/failover-region": "A failover entry does not name two different regions",
  "istio/gateway-bind": "A server's bind is neither an IP address nor a Unix socket",
  "istio/gateway-host": "A server has no hosts, or has an invalid host",
  "istio/gateway-https-redirect":
    "The httpsRedirect option is set on a server that is not plain HTTP",
  "istio/gateway-name": "The Gateway name is invalid",
  "istio/gateway-name-form": "A Gateway reference uses the legacy domain name form",
  "istio/gateway-port-name": "A server port has no name",
  "istio/gateway-port-name-unique": "Two servers of a Gateway have the same port name",
  "istio/gateway-port-number": "A server port number is invalid",
  "istio/gateway-port-protocol": "A server port has a missing or unknown protocol",
  "istio/gateway-port-required": "A server has no port",
  "istio/gateway-servers": "The Gateway has no servers",
  "istio/gateway-target-port": "A server port has a targetPort, which Gateways do not support",
  "istio/gateway-tls": "A server's tls settings do not match its protocol",
  "istio/group-labels": "A label in the WorkloadGroup's spec.metadata is invalid",
  "istio/group-template": "The WorkloadGroup has no template",
  "istio/hash-cookie-attribute":
    "An attribute of a consistent hash cookie has a missing or duplicate name",
  "istio/hash-cookie-name": "A consistent hash cookie has no name",
  "istio/hash-ring-or-table":
    "The field consistentHash.minimumRingSize is combined with ringHash or maglev",
  "istio/hash-ring-size": "The field consistentHash.minimumRingSize is deprecated",
  "istio/host": "A host is not a valid domain name",
  "istio/host-partial-wildcard": "The wildcard is only part of the first label of a host",
  "istio/hosts-required": "The ServiceEntry has no hosts",
  "istio/http-authority": "A route sets the authority more than once",
  "istio/http-cors":
    "A CORS policy has an invalid origin, method or header, or a maxAge that is not whole seconds",
  "istio/http-direct-response": "A direct response has an invalid status or a body over 1 MiB",
  "istio/http-fault": "A fault is empty or has an invalid percentage, status or delay",
  "istio/http-headers": "A header operation modifies a protected header or has an invalid value",
  "istio/http-match": "An HTTP match has an empty prefix or an invalid regular expression",
  "istio/http-match-claims": "A route matches on JWT claims but is not limited to Gateways",
  "istio/http-match-headers":
    "A header match has an invalid name, an empty prefix or an invalid regular expression",
  "istio/http-match-source":
    "An HTTP match has an invalid port, source label, Gateway or source namespace",
  "istio/http-mirror":
    "A mirror has a missing or invalid destination, or a percentage outside 0 to 100",
  "istio/http-mirror-percent": "The field mirrorPercent is deprecated",
  "istio/http-redirect":
    "A redirect has no target, conflicting targets, or an invalid code, scheme or port",
  "istio/http-response-size": "A direct response body is over 100 KiB",
  "istio/http-retries": "A retry policy has invalid attempts, conditions or durations",
  "istio/http-rewrite":
    "A rewrite is empty, has both uri and uriRegexRewrite, or has an invalid regular expression",
  "istio/http-route": "An HTTP route has no action, or has conflicting ones",
  "istio/http-timeout": "A route timeout is under 1 ms or is not a whole number of milliseconds",
  "istio/internal-annotation":
    "The object has an annotation that Istio reserves for the objects it generates",
  "istio/jwt-audience": "A JWT audience is empty",
  "istio/jwt-claim-header": "An outputClaimToHeaders entry lacks a claim or a valid header name",
  "istio/jwt-issuer": "A JWT rule has neither issuer nor jwksUri",
  "istio/jwt-jwks": "The jwks value is not a JSON Web Key Set",
  "istio/jwt-jwks-uri": "The jwksUri is not a valid HTTP or HTTPS URL",
  "istio/jwt-location": "A header, query parameter or cookie to read tokens from has no name",
  "istio/jwt-secret-key":
    "The jwks value contains private key material, which is sent to every proxy",
  "istio/jwt-timeout":
    "A JWT rule's timeout is under 1 ms or is not a whole number of milliseconds",
  "istio/locality-distribute-or-failover": "A localityLbSetting has both distribute and failover",
  "istio/locality-names": "A locality is malformed or overlaps another in the same list",
  "istio/locality-or-zone-aware":
    "A load balancer has both localityLbSetting and zoneAwareLbSetting",
  "istio/locality-weights":
    "The weights of a distribute entry are outside 1 to 100 or do not add up to 100",
  "istio/log-filter": "An access log filter is not a valid CEL expression",
  "istio/lua-code": "A Lua script is empty or longer than 65,536 bytes",
  "istio/maglev-table-size": "The Maglev table size is not a prime below 5000011",
  "istio/match-ineffective":
    "A match is shadowed by an earlier route with the same match or a shorter prefix",
  "istio/match-port": "A port in match is outside 1 to 65535",
  "istio/metric-custom": "A custom metric has no name",
  "istio/metric-tag-name": "A metric tag override has no name",
  "istio/metric-tag-value":
    "A metric tag override has no value with UPSERT, or has a value with REMOVE",
  "istio/mtls-port": "A key of portLevelMtls is not a valid port number",
  "istio/mtls-ports-selector": "The policy sets portLevelMtls without a workload selector",
  "istio/multiple-hosts": "Several hosts share a port whose protocol does not carry a host name",
  "istio/none-endpoints": "A service with resolution NONE has endpoints",
  "istio/none-selector":
    "A service with resolution NONE has a workloadSelector, which has no effect",
  "istio/outlier-consecutive-errors": "The field consecutiveErrors is deprecated",
  "istio/outlier-local-failures":
    "Outlier detection sets consecutiveLocalOriginFailures without splitExternalLocalOriginErrors",
  "istio/outlier-percentage":
    "The value of maxEjectionPercent or minHealthPercent is outside 0 to 100",
  "istio/policy-condition": "A when condition has no key, or has neither values nor notValues",
  "istio/policy-condition-key": "A when condition has an unsupported key",
  "istio/policy-condition-value": "A when condition has a value that is invalid for its key",
  "istio/policy-custom":
    "A CUSTOM policy matches on an unsupported attribute, such as the client identity or JWT claims",
  "istio/policy-deny-tcp":
    "A DENY rule uses HTTP attributes without ports, so it denies all traffic on TCP ports",
  "istio/policy-dry-run":
    "The istio.io/dry-run annotation is not a boolean, or the action is neither ALLOW nor DENY",
  "istio/policy-operation": "An operation in to is empty",
  "istio/policy-operation-value":
    "An operation has an empty value, an invalid port or an invalid path template",
  "istio/policy-provider":
    "A CUSTOM policy has no provider, or a policy with another action has one",
  "istio/policy-rules": "A DENY or CUSTOM policy has no rules, so it has no effect",
  "istio/policy-service-account-alone":
    "A source combines serviceAccounts with namespaces or principals",
  "istio/policy-source": "A source in from is empty",
  "istio/policy-source-value":
    "A source has an empty value, or an invalid address, service account or trust domain",
  "istio/port-name": "A port name is missing or invalid",
  "istio/port-name-unique": "Two ports of a service have the same name",
  "istio/port-number": "A port number is outside 1 to 65535",
  "istio/port-number-unique": "Two ports of a service have the same number",
  "istio/port-policy-port": "An entry in portLevelSettings has no port",
  "istio/port-protocol": "A port has an unknown protocol",
  "istio/probe-command": "An exec probe has no command",
  "istio/probe-header": "A probe header has an invalid name",
  "istio/probe-method": "A probe has none of httpGet, tcpSocket and exec",
  "istio/probe-port": "A probe port is missing or outside 1 to 65535",
  "istio/probe-scheme": "The httpGet scheme is neither HTTP nor HTTPS",
  "istio/probe-times": "A probe has a negative time or threshold",
  "istio/proxy-concurrency": "The concurrency is negative",
  "istio/proxy-protocol-version": "The PROXY protocol version is neither V1 nor V2",
  "istio/resolution": "The resolution is unknown",
  "istio/route-destination":
    "A route destination is missing or has an invalid host, subset or port",
  "istio/route-unreachable":
    "A route is unreachable because earlier routes match all of its traffic",
  "istio/route-weights":
    "A route has a negative weight, or several destinations whose weights are all 0",
  "istio/selector-empty": "A selector has no labels, so it matches every workload in the namespace",
  "istio/selector-export-to":
    "A DestinationRule with a workloadSelector is exported outside its own namespace",
  "istio/selector-labels": "A selector label has an empty key or contains *",
  "istio/selector-or-endpoints": "A service has both endpoints and a workloadSelector",
  "istio/sidecar-capture-mode":
    "A Unix socket listener uses iptables capture, which cannot apply to it",
  "istio/sidecar-default-endpoint": "The defaultEndpoint is neither a local port nor a Unix socket",
  "istio/sidecar-egress-bind": "An egress listener has an invalid bind",
  "istio/sidecar-egress-catch-all": "An egress listener without a port is not last",
  "istio/sidecar-egress-host":
    "An egress listener has no hosts, or has a host that is not of the form namespace/host",
  "istio/sidecar-egress-host-all":
    "An egress listener lists other hosts together with */*, which matches every host",
  "istio/sidecar-egress-host-repeated":
    "An egress host is listed twice for a namespace, or is already covered by *",
  "istio/sidecar-egress-port": "An egress listener has an invalid port",
  "istio/sidecar-egress-port-unique": "Two egress listeners use the same port or Unix socket",
  "istio/sidecar-egress-proxy": "The egressProxy does not specify a single host and a port",
  "istio/sidecar-egress-proxy-mode": "An egressProxy is set without mode ALLOW_ANY",
  "istio/sidecar-empty":
    "The Sidecar has none of ingress, egress, outboundTrafficPolicy and inboundConnectionPool",
  "istio/sidecar-ingress-bind": "An ingress listener's bind is not an IP address",
  "istio/sidecar-ingress-port": "An ingress listener has a missing or invalid port",
  "istio/sidecar-ingress-port-unique": "Two ingress listeners use the same port",
  "istio/sidecar-ingress-tls": "An ingress listener has unsupported TLS settings",
  "istio/sidecar-outbound-mode":
    "The outboundTrafficPolicy uses mode ALLOW_ANY_DYNAMIC_DNS (3), which can only be set mesh-wide",
  "istio/sidecar-pool-protocol": "A connectionPool has HTTP settings on a port that is not HTTP",
  "istio/subset-labels": "A subset has an invalid label",
  "istio/subset-name": "A subset name is missing or invalid",
  "istio/subset-name-unique": "Two subsets of a DestinationRule have the same name",
  "istio/target-kind": "A target reference has an unsupported kind or group",
  "istio/target-name": "A target reference has no name",
  "istio/target-namespace": "A target reference specifies a namespace",
  "istio/target-port": "A targetPort is outside 1 to 65535",
  "istio/target-single": "A policy sets more than one of selector, targetRef and targetRefs",
  "istio/tcp-route":
    "A TCP route has no destination, or matches on an invalid subnet, port, label or Gateway",
  "istio/tcp-without-address":
    "A service has a TCP port but no address, so traffic is matched by port number alone",
  "istio/telemetry-provider": "A telemetry provider has no name",
  "istio/tls-certificate-sources": "A server has more than one source of certificates",
  "istio/tls-certificates-number": "A server has more than two certificates",
  "istio/tls-cipher-suite": "A cipher suite is unknown, so Istio ignores it",
  "istio/tls-cipher-suite-repeated": "A cipher suite is listed twice",
  "istio/tls-client-ca": "TLS mode MUTUAL or OPTIONAL_MUTUAL has no CA to verify clients",
  "istio/tls-config-map":
    "A configmap:// credential does not name a ConfigMap in the rule's namespace",
  "istio/tls-credential-or-files":
    "The TLS settings have both credentialName and certificate files",
  "istio/tls-crl": "The revocation list caCrl is combined with mode SIMPLE or with credentialName",
  "istio/tls-istio-mutual": "A server in mode ISTIO_MUTUAL specifies certificates",
  "istio/tls-mutual-certificate": "TLS mode MUTUAL has no client certificate",
  "istio/tls-old-version":
    "The minimum TLS version is 1.0 or 1.1, but the default cipher suites require 1.2",
  "istio/tls-passthrough-certificate":
    "A server in mode PASSTHROUGH or AUTO_PASSTHROUGH specifies certificates, which are ignored",
  "istio/tls-route": "A TLS route has no sniHosts match, no destination, or an invalid match",
  "istio/tls-server-certificate":
    "TLS mode SIMPLE, MUTUAL or OPTIONAL_MUTUAL has no server certificate or key",
  "istio/tls-skip-verify": "The insecureSkipVerify option is combined with verification settings",
  "istio/tls-sni-address":
    "An entry in sniHosts is an IP address, which clients do not send as SNI",
  "istio/tls-sni-hosts":
    "An entry in sniHosts is invalid or is not covered by the VirtualService's hosts",
  "istio/tracing-sampling": "The trace sampling percentage is outside 0 to 100",
  "istio/tracing-single": "The Telemetry has more than one tracing entry or tracing provider",
  "istio/tracing-tag": "A custom trace tag has an empty name or value",
  "istio/traffic-policy-empty": "A traffic policy is empty",
  "istio/tunnel": "A tunnel has an invalid protocol, target host or target port",
  "istio/tunnel-or-proxy-protocol": "A traffic policy has both tunnel and proxyProtocol",
  "istio/value": "Istio cannot parse a value",
  "istio/virtual-service-delegate": "A VirtualService without hosts has gateways, tls or tcp",
  "istio/virtual-service-gateways": "A Gateway reference is invalid",
  "istio/virtual-service-hosts":
    "A host is invalid, or is * in a VirtualService that applies to sidecars",
  "istio/virtual-service-hosts-unique": "Two hosts of a VirtualService are equal or overlap",
  "istio/virtual-service-routes": "The VirtualService has no routes",
  "istio/warmup": "The warmup settings are invalid",
  "istio/wasm-checksum": "The sha256 value is not a SHA-256 checksum",
  "istio/wasm-env":
    "A Wasm environment variable has an invalid name, or has a value although it is read from the host",
  "istio/wasm-name-length":
    "The pluginName is longer than 256 bytes, or the imagePullSecret is longer than 253",
  "istio/wasm-url": "The Wasm module URL is missing or invalid, or has an unsupported scheme",
  "kubernetes/blocked":
    "An object cannot be written because a CRD, a namespace or a permission is missing, or because of a server error",
  "kubernetes/host-conflict": "A ServiceEntry of another owner in the cluster has the same host",
  "kubernetes/invalid-metadata":
    "An object from a remote source has a name, namespace, label or annotation key that Kubernetes does not allow",
  "kubernetes/name-conflict":
    "The cluster has an object of the same kind and name that belongs to another owner",
  "kubernetes/other-writer":
    "Another process writes under the same owner, or keeps changing an object that the sink owns",
  "kubernetes/rejected": "The API server rejected an object",
  "kubernetes/removal-deferred":
    "Objects that are no longer wanted stay in the cluster until it is safe to delete them",
  "kubernetes/service-host":
    "A host of a ServiceEntry is also the host of a Service in the cluster",
  "pinnace/alias-taken": "An alias shadows a short name or an address of another service",
  "pinnace/ambiguous-port":
    "An endpoint is written as host:port, but the service has several ports, or the endpoint's ports gives another number",
  "pinnace/annotation":
    "An annotation was dropped because its key is not a Kubernetes qualified name",
  "pinnace/cluster-host":
    "A host names a Kubernetes Service in another namespace, or the Kubernetes API server",
  "pinnace/crd-limit": "An object exceeds a limit of Istio's CRDs or of the Kubernetes API server",
  "pinnace/drain-ignored":
    "Draining endpoints still receive traffic because too few others would remain",
  "pinnace/empty-subset": "A subset matches no endpoint, so every request to it would fail",
  "pinnace/encoding": "A value cannot be encoded in the protobuf message that sinks receive",
  "pinnace/endpoint-ports": "An endpoint lists only some of the service's ports",
  "pinnace/envoy-operation": "Istio ignores the patch operation for this applyTo",
  "pinnace/envoy-patch-conflict":
    "A patch value sets mutually exclusive fields, or one field in two spellings",
  "pinnace/envoy-patch-order":
    "An EnvoyFilter without a priority uses an operation that depends on order",
  "pinnace/fault-percent": "The percent field of a fault delay is deprecated",
  "pinnace/fields-conflict":
    "Two mutually exclusive fields are set, or one field is set in both camelCase and snake_case",
  "pinnace/gateway-certificate-shared":
    "Two Gateways on the same workloads use the same certificate",
  "pinnace/gateway-rivals": "Two Gateways serve the same host and port on the same workloads",
  "pinnace/gateway-selector":
    "The Gateway has no selector, so every gateway in the mesh opens its ports and serves its hosts",
  "pinnace/group-address":
    "The template has an address, which is ignored because each workload supplies its own",
  "pinnace/group-entry": "The template has ports or labels that are invalid in a WorkloadEntry",
  "pinnace/host-not-in-gateway":
    "A VirtualService host matches no host that the Gateway allows for its namespace",
  "pinnace/http-abort-type": "A fault abort has no status, so it has no effect",
  "pinnace/label": "An invalid label was dropped from a service or endpoint",
  "pinnace/literal-variable":
    "A service or manifest contains ${NAME}, $NAME or $(NAME) in a field where variables are not expanded",
  "pinnace/locality": "A locality is not of the form region, region/zone or region/zone/subzone",
  "pinnace/manifest-kind":
    "The object seems to be meant for Istio, but has an unknown kind, group or API version",
  "pinnace/manifest-metadata": "The object has metadata that Kubernetes would reject",
  "pinnace/min-healthy":
    "minHealthy: 1 is a share of 100%, not a count, so drain is always ignored",
  "pinnace/mistyped-ip":
    "An endpoint is a valid DNS name that looks like a mistyped IPv4 address or a range",
  "pinnace/name": "The object name is not a valid Kubernetes name",
  "pinnace/namespace": "The namespace is not a DNS-1123 label",
  "pinnace/no-endpoints": "A service has no hosts, endpoints or workloadSelector",
  "pinnace/numeric-name":
    "The last label of an endpoint in services is a number, but the endpoint is not an IPv4 address",
  "pinnace/partial-wildcard":
    "A host has a partial wildcard, which can prevent sidecars from starting",
  "pinnace/policy-method-case": "An HTTP method is not uppercase",
  "pinnace/port-name-protocol":
    "A port of a service is named after a protocol, such as http or grpc-api, but has no protocol",
  "pinnace/repeated-endpoint": "An endpoint is listed twice with the same address and ports",
  "pinnace/repeated-host": "A host is listed twice, ignoring case",
  "pinnace/same-alias": "An alias duplicates the alias or host of another service",
  "pinnace/same-host": "Two services in one namespace have the same host and port number",
  "pinnace/same-name": "Two services, or two objects of one kind, have the same namespace and name",
  "pinnace/selector-matches-nothing":
    "A ServiceEntry selector matches no WorkloadEntry or WorkloadGroup in its namespace",
  "pinnace/selector-rivals":
    "Two objects of one kind select the same workloads, and Istio applies only one",
  "pinnace/service-entry-protocols":
    "Two ServiceEntries visible from one namespace declare different protocols for the same host and port",
  "pinnace/shared-host":
    "Two services in one namespace share a host on different ports, but Istio would not keep them apart",
  "pinnace/short-host":
    "A host of a service or ServiceEntry has no domain, such as rabbitmq or localhost",
  "pinnace/short-sni-host":
    "A VirtualService has http routes and a short host that is also in sniHosts",
  "pinnace/sidecar-port": "A service with a CIDR address uses port 15001 or 15006",
  "pinnace/similar-host":
    "A traffic rule names a host in the cluster domain that no service here has, but one has the same name in another namespace or domain, or a name that differs by a typo",
  "pinnace/split-port": "A service with split has a UDP port, which Istio does not route",
  "pinnace/split-sum": "The weights in split cannot be scaled exactly to a total of 100",
  "pinnace/subset-label":
    "A subset has an invalid label, so Istio would reject the generated DestinationRule",
  "pinnace/subset-matches-nothing": "A DestinationRule subset matches no endpoint of its host",
  "pinnace/tcp-port-taken":
    "Two services use the same plain TCP port and cannot be distinguished by address",
  "pinnace/tls-gateway-credential":
    "A credentialName is used without a workloadSelector, so it applies only to gateways",
  "pinnace/tls-ignored": "TLS mode ISTIO_MUTUAL or DISABLE ignores the configured certificates",
  "pinnace/tls-versions": "The minimum TLS version is above the maximum, so no client can connect",
  "pinnace/traffic-host": "A service with subsets, split or failover has a host without a dot",
  "pinnace/traffic-wildcard":
    "A service with split or failover has a wildcard host that covers the hosts of other services",
  "pinnace/unix-path-length": "A Unix socket path is longer than 107 bytes",
  "pinnace/unknown-delegate":
    "A delegate VirtualService does not exist, has hosts, or is not exported to the delegating namespace",
  "pinnace/unknown-field": "The object has an unknown field, which Istio would silently ignore",
  "pinnace/unknown-gateway": "A VirtualService refers to a Gateway that does not exist",
  "pinnace/unknown-host":
    "A route, mirror or DestinationRule refers to a host that is undefined or not exported to its namespace",
  "pinnace/unknown-port": "A destination refers to a port that its host does not have",
  "pinnace/unknown-subset":
    "A destination refers to a subset that no DestinationRule defines for its host",
  "pinnace/unused-http-routes":
    "A VirtualService has only http routes, but its host has no HTTP port",
  "pinnace/virtual-service-rivals":
    "Two VirtualServices route the same host for sidecars and are visible from the same namespace",
  "pinnace/warmup-ignored": "The load balancer ignores warmup",
  "pinnace/weight-zero":
    "An endpoint has weight 0, which Istio treats as unset and gives a full share of traffic",
  "pinnace/workload-unhealthy":
    "A WorkloadEntry gets no traffic, because it has health checks and its status does not say that it is healthy",
  "receive/body":
    "A resource body is missing, cannot be decoded, or does not have the type of its collection",
  "receive/contested-host":
    "ServiceEntries with different names from different sources share a host",
  "receive/contested-name":
    "Several sources have a resource with the same kind and name, and only one is served",
  "receive/duplicate": "A push contains the same name twice, or both updates and removes it",
  "receive/kind": "A push contains resources of a type that is not an Istio kind",
  "receive/label":
    "A resource has a label that Kubernetes does not allow. istiod accepts it, but the Kubernetes sink cannot write the object",
  "receive/name": "A resource's metadata.name is not a namespace/name",
  "receive/namespace": "A resource is in a namespace that its source may not write to",
  "receive/resource": "An item in a push is empty or is not an istio.mcp.v1alpha1.Resource",
  "receive/unknown-health":
    "A WorkloadEntry from a remote source has health checks, but MCP does not carry the status with their result. istiod behind Pinnace omits the entry, and directly served clients use it",
  "store/damaged": "A stored file is corrupt and was moved aside",
  "store/leftover": "An obsolete file in the store cannot be deleted",
  "store/newer": "A stored file was written by a newer release and is left untouched",
  "store/too-many": "There are more sources than the store can keep",
  "store/unfinished": "A source's resources were only partly saved",
  "store/unlocked":
    "The file system does not support locks, so a second process could use the store",
  "store/unreadable": "A stored file cannot be read",
  "store/unwritable": "The store is not writable, so published snapshots are kept only in memory",
  "view/domain-taken": "Two services have the same short name, address or alias on one port",
  "view/drain-ignored":
    "Draining endpoints of a cluster still receive traffic because none, or fewer than minHealthy, would remain",
  "view/dubbo-failover":
    "Dubbo applications ignore failover and always call endpoints in all localities",
  "view/dubbo-loopback": "An endpoint has a loopback address, which Dubbo applications do not dial",
  "view/dubbo-match":
    "Routes that match on path, method or header are omitted for Dubbo applications",
  "view/dubbo-metadata":
    "Dubbo applications cannot fetch the metadata of some providers, so they do not call them",
  "view/dubbo-port": "A service has no port that a Dubbo application can call",
  "view/dubbo-ports":
    "A service has several ports of the same type, and Dubbo applications call only the first",
  "view/dubbo-size":
    "The routes of all services together exceed the 4 MiB message limit of Dubbo applications",
  "view/dubbo-split": "Dubbo applications ignore the weights of a traffic split",
  "view/dubbo-subject-alt-names":
    "The subjectAltNames of a service are not sent to Dubbo applications",
  "view/dubbo-timeout": "Dubbo applications ignore route timeouts",
  "view/dubbo-unix-endpoint":
    "A Unix socket endpoint is omitted for Dubbo applications, which accept only IP addresses",
  "view/dubbo-weight": "Dubbo applications ignore endpoint weights",
  "view/dubbo-wildcard-host": "A wildcard host cannot be resolved for Dubbo applications",
  "view/dynamic-dns-port":
    "With resolution DYNAMIC_DNS, the port in the Host header overrides targetPort",
  "view/dynamic-dns-tcp": "A plain TCP port is not served with resolution DYNAMIC_DNS",
  "view/endpoint-address":
    "An endpoint is omitted because its address is not valid for the resolution",
  "view/failed":
    "Pinnace could not generate xDS for a service, or for its part of a shared resource",
  "view/grpc-match":
    "A route has a match that gRPC clients cannot evaluate, or that would make them reject all routes",
  "view/grpc-subject-alt-names": "The subjectAltNames of a service are not sent to gRPC clients",
  "view/grpc-unix-endpoint":
    "A Unix socket endpoint is omitted for gRPC clients, which accept only IP addresses from xDS",
  "view/grpc-wildcard-host":
    "A wildcard host is unreachable for gRPC clients, which request the exact name that they dial",
  "view/ignored-object": "Directly served clients ignore an object that only istiod applies",
  "view/match": "A route has a match that would make Envoy reject all routes of the port",
  "view/missing-target": "A route refers to a service, subset or port that does not exist",
  "view/more": "The running process lists 100 findings per client type, and counts the rest",
  "view/name-not-found": "Pinnace cannot resolve the DNS name of an endpoint",
  "view/name-taken": "Two services produce xDS resources with the same name",
  "view/other-rules":
    "A VirtualService's routes, a subset or a traffic policy are ignored because others take precedence",
  "view/port-offset":
    "A port exceeds 65535 after envoy.portOffset is added, so Envoy gets no listener for it",
  "view/port-taken": "Two services use the same TCP port and cannot be distinguished by address",
  "view/repeated-endpoint":
    "An address is listed more than once for a port, and only the first entry is used",
  "view/round-robin-endpoints":
    "With resolution DNS_ROUND_ROBIN, Envoy uses only the first endpoint",
  "view/server-name":
    "TLS connections to a host are not served because it has a partial wildcard or no TLS route",
  "view/shared-port":
    "A TCP port has the same number as another service's HTTP or TLS port, or its port without a protocol",
  "view/too-many-names":
    "More than 10,000 endpoint names need to be resolved for clients that cannot resolve them",
  "view/udp": "A UDP port is not served",
  "view/unserved-traffic":
    "A VirtualService or DestinationRule uses a feature that this client type does not support",
  "view/wildcard-dns":
    "A wildcard host cannot be resolved by DNS, and the service has no endpoints",
};
