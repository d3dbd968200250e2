/**
 * Each rule in one sentence. Made of docs/rules.md by `deno task schema`.
 *
 * @module
 */

/** The first sentence of docs/rules.md on each rule, by its name. */
export const RULE_SUMMARIES: Readonly<Record<string, string>> = {
  "config/aliases": "YAML's aliases (*name) would make far more of the file than is written in it",
  "config/ambiguous":
    "A plain scalar of a manifest is another value in YAML 1.1, as kubectl reads it",
  "config/cut-off":
    "The last line does not end in a newline, though that of the last good content did: the file may still be being written",
  "config/document": "A document of the file is no mapping, or two of them are no manifests",
  "config/duplicate":
    "Two items have the same name, address or header, where each has to be one of a kind",
  "config/duplicate-key": "A mapping has one key twice",
  "config/duplicate-setting": "Two files give the same setting; only one may",
  "config/empty": "The file is empty; services: [] says that there are to be none",
  "config/encoding": "The file is not UTF-8",
  "config/environment": "A variable of the environment (${NAME}) is not set, or its name is none",
  "config/files": "A certificate, key or token that a setting names cannot be used as it is now",
  "config/include": "What include names is not there, cannot be read, or is too much",
  "config/include-gone": "The configuration has lost its key include, which supplied services",
  "config/manifests-gone": "A file that had manifests holds none any more",
  "config/missing": "A key is missing that has to be there",
  "config/never": "A rule is never reached, or fits nothing that could come",
  "config/port-offset": "With envoy.portOffset a listener's port would be above 65535",
  "config/read": "The file or folder is not there, or cannot be read",
  "config/removal-deferred":
    "A removal waits, because the service, object or setting may have moved to a file that cannot be loaded",
  "config/security":
    "A setting leaves open what should not be: plaintext off loopback, a secret in the file",
  "config/services-gone":
    "A file that had services has lost its key services, as a file cut short has",
  "config/size": "The file is larger than limits.file (32 MiB for files of --config itself)",
  "config/syntax": "The file is no YAML or JSON",
  "config/too-many-errors": "So many services of the file have errors that the rest was not read",
  "config/type": "A value is of another type than its key takes",
  "config/unknown-key": "A key is not known; the finding names the nearest one that is",
  "config/value": "A value is not one that its key takes",
  "config/worker": "The part of the program that loads files ended, and was started anew",
  "istio/address":
    "An address is an IP address or a CIDR block, written as Go reads them: no leading zeros, no zone in a block",
  "istio/cidr-resolution": "A CIDR block as address needs resolution NONE or STATIC",
  "istio/connection-pool-empty": "A connection pool has settings: tcp, http or both",
  "istio/connection-pool-keep-alive": "http2KeepAlive has both an interval and a timeout",
  "istio/connection-pool-limit": "Limits of a connection pool are not negative",
  "istio/connection-pool-upgrade":
    "Connections are upgraded to HTTP/2 (h2UpgradePolicy: UPGRADE) or have the protocol of the client (useClientProtocol), not both",
  "istio/destination-host":
    "The host is a domain name, or one whose first label is or begins with *; * alone is every host",
  "istio/dns-host":
    "With resolution DNS and no endpoints the host itself is looked up, so it can be no wildcard",
  "istio/dns-round-robin-endpoints": "Resolution DNS_ROUND_ROBIN takes one endpoint at most",
  "istio/dns-tcp-hosts":
    "With resolution DNS, several hosts share addresses on a TCP port and can't be told apart there",
  "istio/dry-run-annotation":
    "The annotation istio.io/dry-run is for an AuthorizationPolicy only; on anything else Istio refuses the whole object",
  "istio/duration":
    "A duration is whole milliseconds, and one at least. connectionPool.tcp.idleTimeout may be 0s, which lets connections idle for ever",
  "istio/dynamic-dns-addresses":
    "Resolution DYNAMIC_DNS goes by the host alone, so the service has no addresses",
  "istio/dynamic-dns-endpoints":
    "Resolution DYNAMIC_DNS looks up the host that was called, so the service has no endpoints",
  "istio/dynamic-dns-hosts": "Resolution DYNAMIC_DNS takes wildcard hosts only, and at least one",
  "istio/dynamic-dns-location":
    "With resolution DYNAMIC_DNS a service behind a waypoint (label istio.io/use-waypoint) is MESH_EXTERNAL",
  "istio/dynamic-dns-protocol":
    "Resolution DYNAMIC_DNS needs a protocol that names the host: HTTP, HTTP2, GRPC or TLS",
  "istio/endpoint-address":
    "With resolution STATIC an address is an IP address or unix:// and a path; with DNS it is an IP address or a domain name",
  "istio/endpoint-address-required":
    "An endpoint has an address, or a network whose gateway stands for it",
  "istio/endpoint-address-unset":
    "An endpoint with a network and no address is reached through that network's gateway only",
  "istio/endpoint-labels":
    "Keys and values of an endpoint's labels are such as Kubernetes has, but for the length of values",
  "istio/endpoint-port-name":
    "As istio/port-name, for the ports that an endpoint names: my_port → my-port",
  "istio/endpoint-port-number":
    "As istio/port-number, for the ports that an endpoint names: 0 → 8080",
  "istio/endpoint-port-undefined": "An endpoint names a port that the service does not have",
  "istio/endpoint-unix-path":
    "After unix:// comes an absolute path to a socket, or @ and the name of an abstract one",
  "istio/endpoint-unix-ports": "An endpoint on a unix socket has no ports",
  "istio/endpoint-unix-service-port":
    "A service with an endpoint on a unix socket has exactly one port, since a socket has none to tell them by",
  "istio/envoy-filter-internals":
    "Every EnvoyFilter depends on how Istio configures Envoy, which any release may change",
  "istio/envoy-filter-match":
    "A filter is matched by its name; filters within it are those of the HTTP connection manager, for HTTP_FILTER",
  "istio/envoy-filter-match-unused":
    "A filter is matched where the patch applies to a whole listener or filter chain, which has no effect",
  "istio/envoy-filter-name": "A filter is matched by an old name of it",
  "istio/envoy-match-object": "What is matched is not of the class that the patch applies to",
  "istio/envoy-patch-field":
    "Envoy's message has no such field, as far as is known here; an Envoy that does not know it either refuses the configuration",
  "istio/envoy-patch-incomplete":
    "A patch says what it applies to, what it does, and, unless it removes something, with which value",
  "istio/envoy-patch-value":
    "The value is not the message of Envoy's that the patch applies to: a value of a wrong type, a type that is not known, or applyTo is none",
  "istio/envoy-proxy-version": "The expression for versions of proxies cannot be read",
  "istio/envoy-proxy-version-length": "An expression of more than 1,024 bytes is ignored",
  "istio/envoy-typed-config":
    "An extension is named without its configuration, which Envoy no longer finds by the name",
  "istio/export-to": "exportTo lists namespaces; . is the service's own, * all, ~ none",
  "istio/extension-body": "A TrafficExtension is either WebAssembly or Lua",
  "istio/failover-outlier-detection":
    "Endpoints fail over once outlier detection finds them failing; without it they never do",
  "istio/failover-priority-label":
    "failoverPriority does not name topology.kubernetes.io/region, topology.kubernetes.io/zone or topology.istio.io/subzone where the topology is gone by already: beside failover, and in zoneAwareLbSetting",
  "istio/failover-region": "Failover is from one region to another",
  "istio/gateway-bind": "A server binds to an IP address or to a unix socket",
  "istio/gateway-host": "A server has hosts",
  "istio/gateway-https-redirect":
    "httpsRedirect stands at a server of plain HTTP: it sends clients from there to HTTPS",
  "istio/gateway-name":
    "The name of a Gateway is letters, digits and -, without dots, 63 characters at most",
  "istio/gateway-name-form": "A Gateway is named as a domain, as it once was",
  "istio/gateway-port-name": "The port has a name",
  "istio/gateway-port-name-unique": "No two servers of a Gateway have a port of one name",
  "istio/gateway-port-number": "The port is 1 to 65535; that of a unix socket is 0",
  "istio/gateway-port-protocol":
    "The port has a protocol that Istio knows: HTTP, HTTPS, HTTP2, GRPC, GRPC-WEB, HTTP_PROXY, TCP, TLS, MONGO, MYSQL, REDIS or UDP",
  "istio/gateway-port-required": "A server has a port",
  "istio/gateway-servers": "A Gateway has a server",
  "istio/gateway-target-port": "A Gateway opens the port itself: there is no targetPort",
  "istio/gateway-tls": "A server of protocol HTTPS or TLS has tls, others have not",
  "istio/group-labels": "The labels in metadata are such as a workload can have",
  "istio/group-template": "A WorkloadGroup has a template, be it empty",
  "istio/hash-cookie-attribute": "Attributes of that cookie have names, each another",
  "istio/hash-cookie-name": "The cookie of a consistent hash has a name",
  "istio/hash-ring-or-table":
    "consistentHash.minimumRingSize does not stand beside ringHash or maglev",
  "istio/hash-ring-size": "consistentHash.minimumRingSize is out of use",
  "istio/host": "A host is a domain name, or one whose first label is or begins with *",
  "istio/host-partial-wildcard": "The wildcard is not the whole first label",
  "istio/hosts-required": "A ServiceEntry has at least one host",
  "istio/http-authority": "The authority is written in more than one place",
  "istio/http-cors":
    "An origin, method or header of a CORS policy is none, or maxAge is not whole seconds",
  "istio/http-direct-response":
    "The status is not from 200 to 599, or the body has more than 1 MiB",
  "istio/http-fault":
    "A fault is an abort, a delay or both, with a share from 0 to 100 and a status that there is",
  "istio/http-headers":
    "A header cannot be changed (names with a colon, host in responses), or its value is none that Envoy can format",
  "istio/http-match": "A prefix is empty, or an expression cannot be read",
  "istio/http-match-claims": "Claims of tokens can be matched at Gateways only",
  "istio/http-match-headers": "A header's name is none, or its match is not right",
  "istio/http-match-source": "A port, label, Gateway or namespace of a match is none",
  "istio/http-mirror": "A mirror has no destination, or its share is not from 0 to 100",
  "istio/http-mirror-percent": "mirrorPercent is out of date",
  "istio/http-redirect":
    "A redirect does not say where to, says it twice, or has no code, scheme or port of one",
  "istio/http-response-size": "The body has more than 100 KiB, which goes to every proxy",
  "istio/http-retries":
    "Attempts are negative, or 0 with more said of them; a condition is none; a duration is less than 1 ms",
  "istio/http-rewrite":
    "A rewrite says nothing, or both uri and uriRegexRewrite, or its expression cannot be read",
  "istio/http-route":
    "A route sends requests on, redirects, answers or delegates them: one of these",
  "istio/http-timeout": "A duration is not whole milliseconds, one at least",
  "istio/internal-annotation":
    "The annotations internal.istio.io/parents, internal.istio.io/parent-namespace and internal.istio.io/webhook-always-reject are Istio's own marks on objects that it makes itself",
  "istio/jwt-audience": "An audience is empty",
  "istio/jwt-claim-header": "A claim that goes to a header needs the names of both",
  "istio/jwt-issuer": "A rule says whose tokens it is about: an issuer, or where the keys are",
  "istio/jwt-jwks": "jwks is not a set of keys in JSON; a URL belongs into jwksUri",
  "istio/jwt-jwks-uri": "The keys' URL cannot be read, or is no http or https",
  "istio/jwt-location": "A header, parameter or cookie that tokens are taken from has no name",
  "istio/jwt-secret-key": "The set holds the private part of a key, which every proxy is sent",
  "istio/jwt-timeout": "A duration is not whole milliseconds, one at least",
  "istio/locality-distribute-or-failover": "localityLbSetting has distribute or failover, not both",
  "istio/locality-names":
    "A locality is region, region/zone or region/zone/subzone, with * at its end only, and none of a list overlaps with another",
  "istio/locality-or-zone-aware":
    "A load balancer has localityLbSetting or zoneAwareLbSetting, not both",
  "istio/locality-weights": "The shares of one distribute are 1 to 100 and add up to 100",
  "istio/log-filter": "The filter is no expression of CEL",
  "istio/lua-code": "A script is empty or longer than Istio takes",
  "istio/maglev-table-size": "The size of a Maglev table is a prime number below 5000011",
  "istio/match-ineffective": "A route before it has the same match, or a shorter prefix",
  "istio/match-port": "A port is not from 1 to 65535",
  "istio/metric-custom": "A metric of one's own has no name",
  "istio/metric-tag-name": "A tag has no name",
  "istio/metric-tag-value":
    "A tag that is put in or replaced has a value, an expression of CEL, and one that is removed has none",
  "istio/mtls-port": "A key of portLevelMtls is not a port number",
  "istio/mtls-ports-selector": "portLevelMtls is for chosen workloads, not for a whole namespace",
  "istio/multiple-hosts":
    "Several hosts share a port whose protocol does not name the host that is called",
  "istio/none-endpoints":
    "With resolution NONE a connection goes on to the address that the client called, so there is nothing that endpoints could do",
  "istio/none-selector": "As above, for a workloadSelector: with resolution NONE it has no effect",
  "istio/outlier-consecutive-errors": "consecutiveErrors is out of use",
  "istio/outlier-local-failures":
    "consecutiveLocalOriginFailures counts failures to connect, which are counted apart only with splitExternalLocalOriginErrors",
  "istio/outlier-percentage": "maxEjectionPercent and minHealthPercent are 0 to 100",
  "istio/policy-condition":
    "A condition of when has a key and says which values it may, or may not, have",
  "istio/policy-condition-key": "The key of a condition is none that Istio knows",
  "istio/policy-condition-value":
    "A value is not of the form that its key asks for: an address, a port, a namespace with a service account",
  "istio/policy-custom":
    "What a CUSTOM policy cannot look at, such as the identity of the client or claims of its token",
  "istio/policy-deny-tcp":
    "A DENY rule that asks for something of HTTP has nothing to look at on TCP ports, and denies everything there",
  "istio/policy-dry-run":
    'A policy is tried out by the annotation istio.io/dry-run, with "true" or "false", and only with action ALLOW or DENY',
  "istio/policy-operation": "An operation of to is empty",
  "istio/policy-operation-value":
    "A value of an operation is empty, no port, or no path (a pattern as /{*} stands alone between slashes)",
  "istio/policy-provider": "A CUSTOM policy names who decides, and no other one does",
  "istio/policy-rules": "A DENY, AUDIT or CUSTOM policy without rules never comes to pass",
  "istio/policy-service-account-alone":
    "serviceAccounts cannot stand beside namespaces or principals in one source",
  "istio/policy-source": "A source of from is empty",
  "istio/policy-source-value": "A value of a source is empty, no address, or no service account",
  "istio/port-name":
    "A port's name has letters, digits and -, 63 at most, with a letter or digit at either end",
  "istio/port-name-unique":
    "No two ports of a service have the same name: endpoints name their ports by it",
  "istio/port-number": "A port is a number from 1 to 65535",
  "istio/port-number-unique": "No two ports of a service have the same number",
  "istio/port-policy-port": "Each item of portLevelSettings names its port",
  "istio/port-protocol":
    "The protocol is one of HTTP, HTTPS, HTTP2, GRPC, GRPC-WEB, HTTP_PROXY, TCP, TLS, MONGO, MYSQL, REDIS, UDP, in capitals or not; or none, which has it guessed from the traffic",
  "istio/probe-command": "exec has a command",
  "istio/probe-header": "The name of a header that a probe sends is letters, digits and -",
  "istio/probe-method": "A probe has httpGet, tcpSocket or exec",
  "istio/probe-port": "A probe asks a port, 1 to 65535",
  "istio/probe-scheme": "The scheme of httpGet is HTTP or HTTPS, in capitals",
  "istio/probe-times": "Times and thresholds of a probe are not negative",
  "istio/proxy-concurrency": "A proxy cannot have fewer than no threads",
  "istio/proxy-protocol-version": "The PROXY protocol has versions V1 and V2",
  "istio/resolution": "The resolution is NONE, STATIC, DNS, DNS_ROUND_ROBIN or DYNAMIC_DNS",
  "istio/route-destination": "A destination is missing, or its host, subset or port is none",
  "istio/route-unreachable": "A route before it takes everything that it would",
  "istio/route-weights": "A weight is negative, or all of several are 0",
  "istio/selector-empty": "A selector without labels takes every workload of the namespace",
  "istio/selector-export-to": "A rule with a workloadSelector is for its own namespace only",
  "istio/selector-labels": "A selector's labels have a key, and no * in key or value",
  "istio/selector-or-endpoints": "A service has either endpoints or a workloadSelector",
  "istio/sidecar-capture-mode": "What goes to a unix socket cannot be captured by iptables",
  "istio/sidecar-default-endpoint": "defaultEndpoint is a port of this machine, or a unix socket",
  "istio/sidecar-egress-bind":
    "A listener for what goes out binds to an IP address; with port 0, to a unix socket",
  "istio/sidecar-egress-catch-all":
    "A listener for what goes out without a port takes all that is left, so it comes last",
  "istio/sidecar-egress-host":
    "A listener for what goes out has hosts, each with the namespace it is of: * for all of them, . for this one",
  "istio/sidecar-egress-host-all": "*/* is every host there is; others beside it add nothing",
  "istio/sidecar-egress-host-repeated": "A host is listed twice for a namespace, by itself or by *",
  "istio/sidecar-egress-port":
    "The port of a listener for what goes out is 1 to 65535, or 0 for a unix socket, of a protocol that Istio knows or of none, its name letters, digits and -, without a targetPort",
  "istio/sidecar-egress-port-unique":
    "No two listeners for what goes out have one port, or one unix socket",
  "istio/sidecar-egress-proxy": "egressProxy names one host and a port",
  "istio/sidecar-egress-proxy-mode":
    "egressProxy is for what goes out without being known, which needs mode ALLOW_ANY",
  "istio/sidecar-empty":
    "A Sidecar has ingress, egress, outboundTrafficPolicy or inboundConnectionPool",
  "istio/sidecar-ingress-bind": "A listener for what comes in binds to an IP address",
  "istio/sidecar-ingress-port":
    "A listener for what comes in has a port: 1 to 65535, of a protocol that Istio knows or of none, its name letters, digits and -, without a targetPort",
  "istio/sidecar-ingress-port-unique":
    "No two listeners for what comes in have one port, even on different addresses",
  "istio/sidecar-ingress-tls":
    "A listener for what comes in ends TLS with certificates from files, on a port of protocol HTTPS or TLS",
  "istio/sidecar-outbound-mode":
    "The mode of outboundTrafficPolicy is ALLOW_ANY or REGISTRY_ONLY; ALLOW_ANY_DYNAMIC_DNS (3) is for the mesh as a whole",
  "istio/sidecar-pool-protocol": "Settings of HTTP in a connectionPool are for ports of HTTP",
  "istio/subset-labels": "The labels of a subset are such as a workload can have",
  "istio/subset-name": "The name of a subset is letters, digits and -, 63 characters at most",
  "istio/subset-name-unique": "No two subsets of a rule have one name",
  "istio/target-kind": "Nothing of this kind can be a target",
  "istio/target-name": "A target has no name",
  "istio/target-namespace": "A target is in the namespace of the object that names it",
  "istio/target-port":
    "targetPort is a port as well, 1 to 65535; leave it out where it is the same as number",
  "istio/target-single":
    "What a policy is for is said in one way: by selector, targetRef or targetRefs",
  "istio/tcp-route":
    "A TCP route leads nowhere, or a subnet, port, label or Gateway of its matches is none",
  "istio/tcp-without-address":
    "A TCP port without an address of its service can only be told apart by its number, and the sink will not allocate an address: with resolution NONE, or where the label networking.istio.io/enable-autoallocate-ip says false",
  "istio/telemetry-provider": "A provider has no name",
  "istio/tls-certificate-sources":
    "The certificates of a server are given once: as files, as tlsCertificates, as credentialName or as credentialNames",
  "istio/tls-certificates-number":
    "A server has two certificates at most, one for RSA and one for ECDSA",
  "istio/tls-cipher-suite": "Istio leaves out cipher suites that it does not know",
  "istio/tls-cipher-suite-repeated": "A cipher suite is listed once",
  "istio/tls-client-ca":
    "TLS of mode MUTUAL or OPTIONAL_MUTUAL has the CA by which clients are verified: caCertificates, or a credential's name",
  "istio/tls-config-map":
    "A credentialName of the form configmap:// names a ConfigMap of the rule's own namespace",
  "istio/tls-credential-or-files": "Certificates come from credentialName or from files, not both",
  "istio/tls-crl":
    "A revocation list, caCrl, is for certificates of clients, which mode SIMPLE does not ask for, and comes with the credential where that is named",
  "istio/tls-istio-mutual": "Mode ISTIO_MUTUAL takes Istio's own certificates, so none are named",
  "istio/tls-mutual-certificate":
    "TLS of mode MUTUAL has clientCertificate and privateKey, or credentialName",
  "istio/tls-old-version": "TLS 1.0 and 1.1 have none of the ciphers that are used by default",
  "istio/tls-passthrough-certificate":
    "Modes PASSTHROUGH (the default) and AUTO_PASSTHROUGH hand TLS on as it is, so certificates are left aside",
  "istio/tls-route":
    "A TLS route has no match by sniHosts, leads nowhere, or asks for what is none",
  "istio/tls-server-certificate":
    "TLS of mode SIMPLE, MUTUAL or OPTIONAL_MUTUAL has the certificate and the key of the server: serverCertificate and privateKey, tlsCertificates or a credential's name",
  "istio/tls-skip-verify":
    "insecureSkipVerify verifies nothing, so nothing else says what to verify: caCertificates, subjectAltNames, and in mode SIMPLE credentialName",
  "istio/tls-sni-address": "Clients do not ask for addresses by SNI",
  "istio/tls-sni-hosts": "A host of sniHosts is no host, or none of those of the VirtualService",
  "istio/tracing-sampling": "The share of requests traced is not from 0 to 100",
  "istio/tracing-single":
    "Istio looks at the first entry of tracing alone, and at one provider of it",
  "istio/tracing-tag": "A tag needs a name, and says what it holds",
  "istio/traffic-policy-empty":
    "A policy that is there says something: loadBalancer, connectionPool, outlierDetection or tls",
  "istio/tunnel":
    "A tunnel has the protocol CONNECT or POST, a target host that is a domain name or an IP address, and a target port",
  "istio/tunnel-or-proxy-protocol": "A policy has tunnel or proxyProtocol, not both",
  "istio/value":
    "Istio could not read the value: it is of another type, or no duration, number or choice",
  "istio/virtual-service-delegate":
    "A VirtualService without hosts is one that others delegate to: it has HTTP routes alone, and no gateways",
  "istio/virtual-service-gateways": "A Gateway's name is namespace/name, or mesh for sidecars",
  "istio/virtual-service-hosts": "A host is no domain name, or is * where sidecars are meant",
  "istio/virtual-service-hosts-unique": "Two hosts have names in common",
  "istio/virtual-service-routes": "There is no route of any protocol",
  "istio/warmup":
    "warmup has a duration, a minimumPercent of 100 at most and an aggression above 0",
  "istio/wasm-checksum": "It is no SHA-256",
  "istio/wasm-env":
    "A variable needs a name of its own; one that is taken from the host has no value",
  "istio/wasm-name-length": "A name is longer than Istio takes",
  "istio/wasm-url":
    "Nothing says where the module is, or by a scheme that modules are not fetched by",
  "pinnace/alias-taken":
    "An alias is also what another service goes by in short: its name, <name>.<namespace>, <name>.<namespace>.svc, or one of its addresses",
  "pinnace/annotation":
    "An annotation whose key is no qualified name is left out; values may be any text",
  "pinnace/cluster-host":
    "A host of the form <name>.<namespace>.svc.… names a Kubernetes Service of that namespace, and this service lives in another one; or it names the Kubernetes API server",
  "pinnace/drain-ignored":
    "Endpoints drain and are used all the same, since otherwise too few would be left: every endpoint drains; or the share of those that do not is below minHealthy; or every endpoint of a subset that split sends traffic to",
  "pinnace/empty-subset":
    "Said while the file is read: no endpoint is in a subset, be it of subsets or one that split means by the label version",
  "pinnace/encoding":
    'A value does not fit into the message that sinks get, for example text that is not well-formed Unicode ("\\uD800")',
  "pinnace/endpoint-ports": "A service has several ports and an endpoint names some of them only",
  "pinnace/envoy-operation": "Istio ignores the operation for what the patch applies to",
  "pinnace/envoy-patch-conflict":
    "Of fields of the value that exclude each other, or one field in two spellings, Envoy gets one",
  "pinnace/envoy-patch-order":
    "INSERT_BEFORE, INSERT_AFTER, REPLACE and REMOVE need a filter that another EnvoyFilter may add or take away",
  "pinnace/fault-percent": "percent of a delay is out of use",
  "pinnace/fields-conflict":
    "Two fields exclude each other, or one stands there in both of its spellings",
  "pinnace/gateway-certificate-shared": "Two Gateways of the same workloads have one certificate",
  "pinnace/gateway-rivals": "Two Gateways open the same port of the same workloads for one host",
  "pinnace/gateway-selector":
    "Without a selector, every gateway of the mesh opens the ports and serves the hosts",
  "pinnace/group-address":
    "Each workload of the group brings an address of its own; one in the template is not used",
  "pinnace/group-entry":
    "Istio takes a template with ports or labels that it refuses in a WorkloadEntry, and a workload that registers becomes one",
  "pinnace/host-not-in-gateway":
    "A host of a VirtualService fits no host that the Gateway's servers have for its namespace, so that the Gateway gets no route for it",
  "pinnace/http-abort-type": "An abort that does not say how aborts nothing",
  "pinnace/label":
    "A label that no sink would take is left out, so that one bad label does not keep a service from its clients",
  "pinnace/locality": "A locality is region, region/zone or region/zone/subzone",
  "pinnace/manifest-kind":
    "The object is of no kind that is carried, or of a version that is not served: a kind of Kubernetes itself, of the Gateway API, or a slip",
  "pinnace/manifest-metadata":
    "The metadata are not such as a cluster would take: no name (generateName is none), a label that no label can be, a value that is no text, a key that is not known",
  "pinnace/name":
    "The name must be one that Kubernetes would take for an object: a DNS-1123 subdomain, that is small letters, digits, - and ., 253 characters at most",
  "pinnace/namespace":
    "A namespace must be a DNS-1123 label: small letters, digits and -, 63 characters at most",
  "pinnace/partial-wildcard": "Istio passes a host such as *shop.example.com on with a warning",
  "pinnace/policy-method-case": "Methods of HTTP are compared letter by letter",
  "pinnace/repeated-endpoint": "The same address with the same ports is there twice",
  "pinnace/repeated-host": "A host is listed twice, be it in other capitals",
  "pinnace/same-alias": "An alias is also the alias or the host of another service",
  "pinnace/same-host": "Two services of one namespace have the same host",
  "pinnace/same-name": "Two services have the same name in the same namespace",
  "pinnace/selector-matches-nothing":
    "A ServiceEntry selects its endpoints by labels that no WorkloadEntry of its namespace has, and no WorkloadGroup gives, though there are WorkloadEntries",
  "pinnace/selector-rivals":
    "Two Sidecars, PeerAuthentications, ProxyConfigs or Telemetries of a namespace are for the same workloads, by equal selectors or none",
  "pinnace/service-entry-protocols":
    "Two ServiceEntries have one host and port with different protocols, and some namespace sees both",
  "pinnace/short-host":
    "A host without a dot (rabbitmq, localhost) is not what clients outside the namespace call, and sidecars have ignored such hosts silently",
  "pinnace/sidecar-port":
    "With a CIDR block as address, ports 15001 and 15006 collide with the listeners by which every sidecar catches its traffic",
  "pinnace/split-port": "split has no effect on a port of this protocol: Istio does not route UDP",
  "pinnace/split-sum": "The weights do not add up to 100 and cannot be scaled to it without a rest",
  "pinnace/subset-label":
    "A label of a subset is none that an endpoint may have: Istio would refuse the DestinationRule",
  "pinnace/subset-matches-nothing":
    "A subset of a DestinationRule has labels that no endpoint of the host has, where ServiceEntries here list them all",
  "pinnace/tcp-port-taken":
    "Two services have the same plain TCP port, and neither has an address, or their addresses overlap, and some namespace sees both",
  "pinnace/tls-gateway-credential":
    "Without a workloadSelector, a credentialName is for gateways alone",
  "pinnace/tls-ignored":
    "Modes ISTIO_MUTUAL and DISABLE leave certificates that the settings name aside",
  "pinnace/tls-versions":
    "The oldest version that is allowed is later than the newest: no client gets through",
  "pinnace/traffic-host": "A service with subsets, split or failover has a host without a dot",
  "pinnace/traffic-wildcard":
    "A service with split or failover has a wildcard host, and other services have hosts under it",
  "pinnace/unix-path-length":
    "The path of a unix socket has 107 bytes at most: the system's structure holds 108 with the zero at the end, and Envoy refuses a longer one together with its whole cluster",
  "pinnace/unknown-delegate":
    "A VirtualService delegates to one that is not there (a name without a namespace is of its own), that has hosts of its own, or that is not exported to its namespace",
  "pinnace/unknown-field": "Istio does not know the field and would skip it without a word",
  "pinnace/unknown-gateway": "A VirtualService names a Gateway that is not there",
  "pinnace/unknown-host":
    "A route, a mirror or a DestinationRule names a host that no service and no ServiceEntry of the configuration has, or one that the object's namespace does not see",
  "pinnace/unknown-port": "A destination names a port that its host does not have",
  "pinnace/unknown-subset": "A destination names a subset that no DestinationRule of its host has",
  "pinnace/virtual-service-rivals":
    "Two VirtualServices are for one host and for sidecars, and some namespace sees both",
  "pinnace/warmup-ignored":
    "Only the load balancers ROUND_ROBIN and LEAST_REQUEST, which is the default, give new endpoints less than their share at first",
  "pinnace/weight-zero": "Said while the file is read: an endpoint of weight 0 is left out",
  "receive/body":
    "The resource has no body, one of another type than its collection says, or one that cannot be read",
  "receive/contested-host":
    "ServiceEntries of different names from different sources have a host in common",
  "receive/contested-name": "Several sources give a resource of one kind and name",
  "receive/duplicate":
    "Two resources of one push have the same name, or the push both holds and removes one",
  "receive/kind":
    "The push holds resources of a type that is none of Istio's, so nobody could be served them and no rule could check them",
  "receive/label":
    "A label is none that Kubernetes would take: a key is a qualified name, a value has at most 63 letters, digits, -, _ and ., with a letter or digit at either end",
  "receive/name":
    "A resource's metadata.name is namespace/name, with exactly one slash, as Kubernetes has both; otherwise every sink behind us would drop it without a word",
  "receive/namespace":
    "The first entry of receive.from (or of include, where we pull) that fits the source limits it to certain namespaces, and the resource is in none of them",
  "receive/resource":
    "An item of the push holds no resource, or is no istio.mcp.v1alpha1.Resource, the envelope in which MCP has every object, over xDS too",
  "store/damaged": "A stored file is damaged, and set aside",
  "store/leftover": "A file that is not needed any more cannot be removed",
  "store/newer": "A stored file was written by a newer release, and is left as it is",
  "store/too-many": "More sources have given something than the store keeps",
  "store/unfinished": "A source's set was not saved to its end",
  "store/unlocked": "The file system cannot lock files, so a second process is not kept out",
  "store/unreadable": "A stored file cannot be read",
  "store/unwritable": "The store cannot be written: what is published is kept in memory only",
  "view/domain-taken":
    "Two services answer to one name on the same port: a name that follows from theirs (NAME, NAME.NAMESPACE, NAME.NAMESPACE.svc), an address or an alias",
  "view/drain-ignored":
    "Of the endpoints of a cluster (a port, or a subset on a port) so many drain that none, or fewer than minHealthy, would be left, so that all are used",
  "view/dubbo-failover":
    "failover is not followed: endpoints of all localities get calls at all times",
  "view/dubbo-loopback":
    "For an address that begins with 127. a Dubbo application dials the first other address of its own machine",
  "view/dubbo-match":
    "Routes for some calls only are left out: the application would have to tell its calls apart by path, method or header",
  "view/dubbo-metadata":
    "Applications ask every provider for its metadata at one and the same port of its address, their metadataServicePort",
  "view/dubbo-port": "A service has no port that a Dubbo application could call",
  "view/dubbo-ports":
    "A service has several ports of one kind, and an application would take each for an instance of its own: the first alone is called",
  "view/dubbo-size":
    "The routes of all services together are larger than the 4 MiB that a Dubbo application takes in one message",
  "view/dubbo-split": "A Dubbo application knows no weights of clusters",
  "view/dubbo-subject-alt-names":
    "Dubbo applications are not told of subjectAltNames: whether they speak TLS, and whom they trust, is said by their own configuration",
  "view/dubbo-timeout": "The timeout of a route is not followed",
  "view/dubbo-unix-endpoint":
    "Dubbo applications take IP addresses alone: an endpoint on a Unix socket is left out",
  "view/dubbo-weight":
    "Weights of endpoints are not followed, unless the provider itself says its weight",
  "view/dubbo-wildcard-host": "A host with a wildcard cannot be looked up for an application",
  "view/dynamic-dns-port":
    "With resolution DYNAMIC_DNS Envoy sends an HTTP request to the port that its Host names, and to targetPort where it names none",
  "view/dynamic-dns-tcp":
    "With resolution DYNAMIC_DNS a connection has to say the name that it is for",
  "view/endpoint-address":
    "An endpoint has no address that its resolution takes, and is left out: with STATIC an IP address (without a zone) or a Unix socket of at most 107 bytes, else a DNS name or an IP address",
  "view/failed":
    "Nothing could be made of a service, or of what it has in a resource that it shares with others, such as the routes of a port; most likely another source gives it",
  "view/grpc-match":
    "A match of a VirtualService is by something that gRPC clients cannot tell calls apart by, or would refuse their whole routes for: not metadata, not alike in all of gRPC's libraries (user-agent, te, grpc-*, content-type but for exactly application/grpc), or no expression",
  "view/grpc-subject-alt-names":
    "gRPC programs are not told of subjectAltNames: whether they speak TLS, and whom they trust, is said by the credentials that they dial with",
  "view/grpc-unix-endpoint":
    "gRPC clients take IP addresses alone from xDS: an endpoint on a Unix socket is left out",
  "view/grpc-wildcard-host":
    "A gRPC program asks for the very name that it dials, so nobody can call a host with a wildcard",
  "view/match":
    "A match of a VirtualService is one that Envoy would refuse, and with it all routes of the port: an expression that is none in the syntax that every RE2 takes, an expression that may become a program of more than 100 instructions (re2.max_program_size.error_level of an Envoy that is not told otherwise), one with letters beyond ASCII in a class, repeated or in either case, with classes of Unicode (\\pL) or with \\x80 and more (Envoy's RE2 knows bytes), or a header's name that cannot be one",
  "view/missing-target":
    "Traffic should go to a subset or a port that the service does not have, or to another service that is not there or lacks it",
  "view/more":
    "More than are worth showing were found for this kind of client. pinnace render --as envoy shows all",
  "view/name-not-found":
    "Clients that cannot look names up need the addresses of an endpoint's name, and the resolver of Pinnace's machine gives none",
  "view/name-taken":
    "Two services come to resources of one name, for example clusters of the same host and port in two namespaces",
  "view/other-rules":
    "Of several VirtualServices for a service's hosts clients that are served by xDS follow one, of subsets of one name in several DestinationRules with different labels they know one, and of several trafficPolicy of a host they follow one",
  "view/port-offset":
    "With envoy.portOffset the listener of a port would have a number above 65535, so that Envoys get none",
  "view/port-taken":
    "Two services have a TCP port of one number and no addresses to tell them apart by, or the same ones",
  "view/repeated-endpoint": "An address is listed more than once for a port; the first counts",
  "view/round-robin-endpoints":
    "With resolution DNS_ROUND_ROBIN Envoy has one endpoint, so that only the first is used",
  "view/server-name":
    "Envoy takes a wildcard in a TLS server name only in place of whole labels, and refuses the whole listener for any other",
  "view/shared-port": "A service has a TCP port of the number of other services' HTTP or TLS ports",
  "view/too-many-names":
    "More than 10,000 names would have to be looked up for clients that cannot do so",
  "view/udp": "A UDP port is not served: xDS as Pinnace serves it is about TCP",
  "view/unserved-traffic":
    "A VirtualService or DestinationRule asks for something that these clients are not given; the finding names it and the object",
  "view/wildcard-dns":
    "A host with a wildcard is no name that can be looked up, and the service has no endpoints of its own",
};
