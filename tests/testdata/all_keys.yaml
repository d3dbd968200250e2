# Every configuration key, with its default or an example, for the schema tests and the fuzzer.
# The services are those of config.example.yaml. Keys that cannot be combined with the rest, or
# that would change a default which the tests compare, are commented out.

services:
  # Short form. A port is number:targetPort/PROTOCOL.
  # The host is orders.default.svc.cluster.local, and the port is named grpc-443.
  - name: orders
    ports: ["443:8443/GRPC"]
    endpoints:
      - 192.0.2.10 # or with its own port: 192.0.2.10:9443
      - { address: 192.0.2.11, weight: 3, labels: { version: v2 } }

  # Long form, with the field names of Istio's ServiceEntry.
  - name: billing
    namespace: shop
    hosts: [billing.shop.example.com]
    addresses: [240.0.0.10]
    ports:
      - { name: http, number: 80, protocol: HTTP, targetPort: 8080 }
    endpoints:
      - address: 192.0.2.20
        ports: { http: 9080 } # overrides targetPort
        labels: { app: billing }
        locality: eu/fra/a
        network: edge
        serviceAccount: billing
        drain: false             # true: no new requests; open ones continue
    # workloadSelector: { labels: { app: billing } } # instead of endpoints
    location: MESH_EXTERNAL      # or MESH_INTERNAL
    resolution: STATIC           # default: derived from the endpoints; or NONE, DNS, DNS_ROUND_ROBIN, DYNAMIC_DNS
    exportTo: []                 # default: defaults.exportTo
    subjectAltNames: []
    labels: {}                   # values are strings: "1.10", not 1.10
    annotations: {}
    aliases: []                  # extra names for direct xDS clients
    tunnel: true                 # false sends the real addresses to a sink that has a tunnel
    subsets: { blue: { app: billing } } # endpoint labels by subset name
    split: { blue: 100 }         # traffic weights; a name not in subsets selects by the label version
    failover: [eu/fra, eu]       # localities in order of preference; default: no preference
    # toCluster: 5               # percentage for the Kubernetes Service of this name
    # movingFrom: fra            # the site that serves it now, during a move between sites
    minHealthy: 0                # share that drain and health checks leave in service, e.g. 50%
    # trafficPolicy: { connectionPool: { tcp: { connectTimeout: 1s } } } # as in a DestinationRule
    healthCheck:                 # withdraws failing endpoints; default: defaults.healthCheck; false: none
      http: /healthz             # or tcp: true, or grpc: true for the whole server, or grpc: SERVICE
      # host: orders.example.com # the Host header; default: the first host
      # status: [200-299, 302]   # the codes that pass; default: 200-299
      # headers: { X-Forwarded-Proto: https }
      port: http                 # name or number; default: the first port with a suitable protocol
      tls: false                 # as for sinks; default: on for HTTPS and TLS ports, except with tcp
      primary: false             # true serves only the endpoint whose check passes
      interval: 10s
      timeout: 2s
      unhealthyAfter: 3          # consecutive failures
      healthyAfter: 2            # consecutive passes

  # Without endpoints, the host is resolved through DNS.
  - name: search
    hosts: [search.example.com]
    ports: [443/HTTPS]

  # Applications call http://api.pay.example, and their proxy encrypts.
  - name: pay
    hosts: [api.pay.example]
    ports: ["80:443/HTTP", 443/HTTPS]
    exportTo: ["."]              # only these sidecars need the files below
    tls:                         # or true: the caller's proxy encrypts on plaintext ports; default: false
      mode: MUTUAL               # default: MUTUAL with a client certificate, and otherwise SIMPLE
      sni: api.pay.example       # default: the host
      subjectAltNames: [api.pay.example] # default: the service's, or else sni
      caCertificates: /certs/ca.crt # files of each proxy; default: the system CAs
      caCrl: /certs/ca.crl
      clientCertificate: /certs/tls.crt
      privateKey: /certs/tls.key
      # credentialName: configmap://default/pay-ca # instead of files
      # caCertCredentialName: pay-ca
      insecureSkipVerify: false
    timeout: 5s                  # of an HTTP or gRPC request; default: none
    retries:                     # or a number; default: Istio's
      attempts: 2
      perTryTimeout: 2s
      retryOn: connect-failure,503
      backoff: 25ms
      retryRemoteLocalities: false
      retryIgnorePreviousHosts: true

# Ports for istiod and other clients. An address off loopback needs `tls` or `insecure: true`.
listen:
  - 127.0.0.1:15010              # the default
  - address: ":15012"            # all interfaces
    tls: tls/server              # folder with tls.crt, tls.key, ca.crt; or { cert, key, ca }; default: plaintext
    tokens: { ci: tokens/ci }    # bearer token files by holder name; default: {}
    jwt: { jwks: jwks.json, issuer: "https://issuer.example", audience: pinnace } # default: none
    allow:                       # the first match applies; default: every valid certificate or token
      - "spiffe://example.org/ns/istio-system/sa/*" # or DNS names; short for { identity: … }
      - { token: ci, kinds: [ServiceEntry] } # default: all kinds
      - { jwt: "shop-*", namespaces: [shop] } # default: all namespaces
      - { anyone: true, namespaces: [public] } # no authentication
    insecure: false              # true allows plaintext off loopback

# MCP ResourceSinks, dialled with one stream for each IP address, and clusters. Default: none.
sinks:
  - mesh-a.example:9901          # the address is also the name
  - name: mesh-b
    address: mesh-b.example:9901
    tls:                         # or a folder, or true for the system CAs; default: plaintext
      ca: tls/mesh-b/ca.crt      # default: the system CAs
      cert: tls/mesh-b/tls.crt   # client certificate; default: none
      key: tls/mesh-b/tls.key
      serverName: mesh-b         # default: the host dialled
      # folder: tls/mesh-b       # instead of ca, cert and key
    tokenFile: tokens/mesh-b     # bearer token, read for each connection; default: none
    proxy: "http://pinnace:${PROXY_PASSWORD}@proxy.example:3128" # HTTP CONNECT; default: none
    headers: { x-site: "${SITE}" } # gRPC metadata; ${NAME} is an environment variable, $$ is $
    heartbeat: 30s               # idle time before a keepalive
    collections: []              # MCP collections that the sink may get; [] means all
    tunnel: { allowLocal: false } # or true: carries traffic to the endpoints; see docs/reference/tunnel.md; default: false
    wave: 1                      # a wave gets a change after earlier waves accept it
  - name: prod                   # writes to a Kubernetes cluster; see docs/reference/kubernetes.md
    kubernetes:                  # {} means the cluster that Pinnace runs in
      kubeconfig: kube/prod.yaml # default: the pod's service account
      context: prod              # default: the kubeconfig's current-context
      owner: edge-1              # marks this sink's objects; default: instance
      namespaces: [shop]         # the only namespaces to read and write; default: all
      replicated: false          # with receive, the default is true: one of several replicas
      # leaseNamespace: pinnace  # for a replica's Leases; default: that of the pod or context
      # liveness: replica        # a replica renews one Lease; default: source, one for each edge

# Accepts resources pushed by other sources, and serves them with the local ones. Default: disabled.
receive:
  address: ":9901"
  tls: tls/receiver              # as for a listener
  insecure: false                # true allows unauthenticated sources, and plaintext off loopback
  from:                          # default: every source, every namespace
    - "spiffe://example.org/edge/*"
    - { source: edge-lab, namespaces: [lab, "test-*"], kinds: [ServiceEntry] }
    - source: edge-shop          # grants; see docs/reference/grants.md
      exceptNamespaces: [istio-system, "kube-*"]
      confined: true             # like an invited site: only default hosts, and what follows
      hosts: ["*.shop.example.org"]
      addresses: [10.20.0.0/24]
      gateways: [istio-system/ingress]
      metadata: [istio.io/use-waypoint]
      fields: [DestinationRule.trafficPolicy.tls.credentialName]
      callers: [istio-ingress]
      endpointRanges: [10.30.0.0/16]
      allowEndpoints: ["*.db.example.org"]
      quota: { objects: 500, endpoints: 5000 }
    - { source: "edge-fra-*", site: fra } # an HA pair: one connected member is served
  serviceRanges: [10.96.0.0/12]  # refused as endpoints of confined sources; default: ask the cluster
  expect: [edge-lab, fra]        # warm-up waits for these; default: the sites and names in from and tokens
  warmup: 60s                    # warm-up time limit; also 0s or unlimited
  jwt: { jwks: jwks.json, issuer: "https://issuer.example", audience: pinnace } # names a source jwt:SUBJECT; default: none
  tokens: { edge-lab: tokens/edge-lab } # bearer token files by source name; default: {}
  tunnel: # forwards connections to edges that have `tunnel`; default: disabled
    address: 10.0.0.5 # at which the mesh reaches this receiver
    ports: 21000-21999 # one for each port of each endpoint
    portsPerSite: 250
    connectionsPerSite: 2048
    # mesh: ambient              # for a replica in an ambient mesh; default: off
    trustDomain: cluster.local # of that mesh
    forwarded: false             # true if NAT forwards address here; opens the ports on all interfaces
  enrol: # lets sites join with a token, renew and be revoked; default: disabled
    trustDomain: pinnace.local # sites are named spiffe://DOMAIN/edge/NAME
    lifetime: 90d # of a site's certificate
    renewAfterExpiry: 365d # how long an expired certificate can still be renewed
    serverCa: tls/receiver/ca.crt # CAs that sites trust for the receiver; default: those of tls
  merge: refuse                  # on a host conflict the first source wins; endpoints merges them
  mergeSameName: false           # with merge: endpoints, true also merges entries of equal name
  # withdrawAfter: 2m            # with merge: endpoints, a disconnected source leaves shared hosts
  keep: 30d                      # how long a disconnected source is served; default: forever
  collections: []                # MCP collections to request; [] means all

# Filters for clients and sinks. The first matching rule applies. Default: none.
peers:
  - match:                       # all fields must match; * is a wildcard; {} matches every peer
      id: "dubbo-*"              # node id
      annotations: { site: fra } # MCP node annotations
      metadata: { ISTIO_VERSION: "1.1*" } # xDS node metadata
      identity: "spiffe://example.org/*" # name in the client certificate
      listener: 127.0.0.1:15010  # an address of `listen`
      sink: "mesh-*"             # name of an entry of `sinks`
    as: dubbo                    # or istio, envoy, grpc; default: detected from the node
    namespaces: [shop, "team-*"] # default: all
    labels: { tier: web }        # labels that a resource must have; default: {}
    revision: canary             # default: the revision that istiod reports
    wave: 1

# More services and Istio manifests. Each entry is a file, folder or glob relative to this file, or a server
# to pull from, as in [services/, "teams/*/services.yaml", "xds://tier-a.example:15010"]. Default: [].
include:
  - xds: tier-b.example:15012    # tls, tokenFile, proxy and headers as for a sink
    tls: true
    namespaces: [shop]           # namespaces that the server may write to; default: all
  - nacos: nacos.example:8848    # or a list; see docs/reference/registries.md
    tls: true
    nacosNamespaces: [public]    # namespace IDs
    groups: [DEFAULT_GROUP]
    username: pinnace            # or usernameFile: nacos/username
    passwordFile: nacos/password
    grpcPort: 9848               # default: the HTTP port + 1000
    contextPath: /nacos
    listInterval: 5s             # how often to look for new and removed services
  - consul: https://consul.example:8501  # or a list; see docs/reference/registries.md
    tokenFile: consul.token      # an ACL token that may read services and nodes
    datacenter: dc1              # default: that of the agent
    tags: [mesh]                 # take only instances with all of these; default: all instances
    name: vms                    # this key and the following apply to both registries
    services: [orders, "pay-*"]  # default: all
    namespace: shop              # of the ServiceEntries; default: defaults.namespace
    host: "{service}.service.consul"
    port: 80                     # default: the most common port of the first instances
    protocol: HTTP               # default: as the registrations show, or else HTTP
    portHosts: false             # serve further ports only as port-NUMBER.HOST
    pool: true                   # tags never tell ports apart; default: they can
    addresses: [auto, 10.1.0.0/16] # of TCP services; default: auto, except for .consul hosts
    tunnel: true                 # false sends the real addresses to a sink that has a tunnel
    labels: { istio.io/use-waypoint: none }  # of the ServiceEntries
    overrides: { pay-db: { protocol: TCP, port: 5432 } }  # these seven keys and `tls: false`, by service
    location: MESH_EXTERNAL
    grace: 5m                    # how long a missing service stays

# Defaults for services.
defaults:
  namespace: default
  domain: svc.cluster.local
  clusterDomain: cluster.local   # completes short hosts in manifests, and sets the default `domain`
  # exportTo: ["*"]              # default: the mesh decides
  healthCheck: false             # or the keys of a service's healthCheck, for all local services
  # addresses: auto              # or a CIDR: virtual IPs for TCP services; default: none

# The name that peers see. Default: the host name.
instance: edge-${NUMBER:-1}      # an environment variable with a default

push:
  quiet: 100ms                   # debounce; if unset, a safe atomic edit is pushed without it
  max: 1s                        # longest debounce delay
  guard: 50%                     # losing this share of the resources, or more, needs confirmation
  stagePause: 2s                 # scales the pauses between the stages of a route's change
  waves:                         # used if `peers` or `sinks` define several waves
    advance: auto                # or manual: advance with `pinnace snapshots promote`
    hold: 30s                    # bake time between a wave's last ACK and the next wave
  rollback: "off"                # or auto: a NACK returns the wave to its last acknowledged state

# istiod never sends a NACK, so Pinnace can compare its state and treat a difference as one.
# May be a list. Default: none.
verify:
  istiod: http://127.0.0.1:15114 # its monitoring port
  node: "*"                      # pattern for its node id
  tokenFile: tokens/istiod       # bearer token; default: none
  every: 1m                      # polling interval while nothing changes
  within: 5s                     # how long a difference may last

# Posts each alert as JSON when it fires and when it resolves. Default: none.
alerts:
  webhook: "https://alerts.example/${SITE}"
  format: pinnace                # or alertmanager, with a URL such as http://alertmanager:9093
  tokenFile: tokens/alerts       # bearer token; default: none

# Settings for Envoys that connect directly.
envoy:
  bind: 127.0.0.1                # address of Envoy's listeners; off loopback it is an open proxy
  portOffset: 0                  # added to a service's port to get its listener's port
  trustedCa: /etc/ssl/certs/ca-certificates.crt # CA file on Envoy's machine, for subjectAltNames

watch:
  poll: 5s                       # interval for comparing file content

# See docs/reference/limits.md.
limits:
  file: 32MiB                    # largest included file
  message: 16MiB                 # largest message accepted from a peer
  connections: 20000             # across all listeners and the receiver
  connectionsPerAddress: 10000   # per IP address and port
  handshakes: 1000               # unfinished handshakes per port
  handshakeTime: 5s              # time for TLS and the HTTP/2 preface
  firstRequest: 30s              # time to the first stream, and to its first message
  streams: 1000                  # per connection
  requests: 1000                 # per second and connection
  inbound: 8MiB                  # per second and connection
  resets: 100                    # RST_STREAM frames per second
  settings: 10                   # SETTINGS frames per second
  pings: 20                      # PING frames per second
  emptyFrames: 200               # frames per second
  clientTime: 100ms              # per second and identity or address; then others go first
  continuations: 16              # frames per header block
  headers: 64KiB                 # per request
  types: 200                     # per stream
  names: 100000                  # per subscription
  unacked: 600s                  # time for an ACK or NACK; 0s disables the limit
  stalled: 60s                   # time that a response may make no progress
  adminConnections: 256          # one IP address may use a quarter

# Health, metrics and status over HTTP. `admin: false` disables the port.
admin:
  address: 127.0.0.1:15014       # the default
  tls: tls/admin                 # tls, tokens and jwt as for a listener; default: plaintext
  allow: [{ identity: ops.example.org, act: true }] # act permits actions; default: anyone may read on loopback

log:
  level: info                    # debug, info, warn, error
  format: text                   # or json, one object per line
  connections: false             # true logs each tunnelled connection

mcp:
  unknownCollection: empty       # response to a request for an unserved collection; or error
