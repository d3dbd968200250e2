# yaml-language-server: $schema=./config.schema.json
#
# A first configuration: three services. Everything else is commented out and shows its default;
# docs/config.md explains every key. Save the file while Pinnace runs, and every sink has the change.

services:
  # The short form: port:targetPort/PROTOCOL, and addresses.
  # Its host is orders.default.svc.cluster.local, its port is named grpc-443.
  - name: orders
    ports: ["443:8443/GRPC"]
    endpoints:
      - 192.0.2.10
      - { address: 192.0.2.11, weight: 3, labels: { version: v2 } }

  # The long form: every field of Istio's ServiceEntry under its own name.
  - name: billing
    namespace: shop
    hosts: [billing.shop.example.com]
    addresses: [240.0.0.10]
    ports:
      - { name: http, number: 80, protocol: HTTP, targetPort: 8080 }
    endpoints:
      - address: 192.0.2.20
        ports: { http: 9080 } # where it differs from targetPort
        labels: { app: billing }
        locality: eu/fra/a
        network: edge
        serviceAccount: billing
        # drain: false             # true: no new requests, what it has goes on
    # workloadSelector: { labels: { app: billing } } # instead of endpoints
    # location: MESH_EXTERNAL      # or MESH_INTERNAL
    # resolution: STATIC           # default: by the endpoints; or NONE, DNS, DNS_ROUND_ROBIN, DYNAMIC_DNS
    # exportTo: ["*"]              # default: defaults.exportTo
    # subjectAltNames: []
    # labels: {}                   # values are text: "1.10", not 1.10
    # annotations: {}
    # aliases: []                  # further names for clients that are served by xDS directly
    # subsets: { blue: { app: billing } } # subsets of the endpoints, by their labels
    # split: { blue: 100 }         # shares of the traffic; a name without a subset means the label version
    # failover: [eu/fra, eu]       # localities, the preferred first; default: all alike
    # minHealthy: 0                # or 50%: share of the endpoints below which drain is ignored

  # Without endpoints the host itself is looked up in DNS.
  - name: search
    hosts: [search.example.com]
    ports: [443/HTTPS]

# Where sinks and clients connect: host:port. What is not loopback needs `tls`, or `insecure: true`.
# listen:
#   - 127.0.0.1:15010              # the default
#   - address: "0.0.0.0:15012"
#     tls: tls/server              # a folder with tls.crt, tls.key, ca.crt; or { cert: …, key: …, ca: … }; default: plaintext
#     tokens: { ci: tokens/ci }    # files with bearer tokens, by the holder's name; default: {}
#     jwt: { jwks: jwks.json, issuer: "https://issuer.example", audience: pinnace } # default: none
#     allow:                       # the first that matches counts; default: every valid certificate or token
#       - "spiffe://example.org/ns/istio-system/sa/*" # or DNS names; short for { identity: … }
#       - { token: ci, kinds: [ServiceEntry] } # default: all kinds
#       - { jwt: "shop-*", namespaces: [shop] } # default: all namespaces
#       - { anyone: true, namespaces: [public] } # without any proof
#     insecure: false              # true: plaintext that leaves this machine is meant

# ResourceSinks that Pinnace dials; every address behind a name gets a stream of its own. Default: none.
# sinks:
#   - mesh-a.example:9901          # the address is also the name
#   - name: mesh-b
#     address: mesh-b.example:9901
#     tls:                         # default: plaintext; true: by the system's CAs; or a folder, as of a listener
#       ca: tls/mesh-b/ca.crt      # default: the system's CAs
#       cert: tls/mesh-b/tls.crt   # shown with its key; default: none is shown
#       key: tls/mesh-b/tls.key
#       serverName: mesh-b         # default: the host dialled
#       # folder: tls/mesh-b       # instead of ca, cert and key
#     tokenFile: tokens/mesh-b     # sent as a bearer token; read at each attempt; default: none
#     proxy: "http://pinnace:${PROXY_PASSWORD}@proxy.example:3128" # HTTP CONNECT; default: none
#     headers: { x-site: "${SITE}" } # gRPC metadata; ${NAME} is an environment variable, $$ a $
#     heartbeat: 30s               # a stream idle this long is asked for a sign of life
#     collections: []              # MCP collections that it may have; []: all
#     wave: 1                      # later waves get a change when earlier ones have accepted it

# Be a ResourceSink: other sources dial in, and what they give is served along with our own. Default: not.
# receive:
#   address: "0.0.0.0:9901"
#   tls: tls/receiver              # as of a listener
#   insecure: false                # true: it is meant that sources can prove nothing, or use plaintext
#   from:                          # default: every source, every namespace
#     - "spiffe://example.org/edge/*"
#     - { source: edge-lab, namespaces: [lab, "test-*"], kinds: [ServiceEntry] }
#     - { source: "edge-fra-*", site: fra } # an HA pair: one connected member is served
#   expect: [edge-lab, fra]        # awaited after a start without stored state; default: the names in from and tokens
#   warmup: 60s                    # how long they are awaited; 0s or unlimited
#   jwt: { jwks: jwks.json, issuer: "https://issuer.example", audience: pinnace } # names a source jwt:SUBJECT; default: none
#   tokens: { edge-lab: tokens/edge-lab } # files with bearer tokens, by the source's name; default: {}
#   merge: refuse                  # equal hosts from two sources; or endpoints
#   keep: 720h                     # how long the set of a source that is away is kept; default: for ever
#   collections: []                # MCP collections asked for; []: all

# Rules for peers, whoever dialled; the first that matches counts. Default: none.
# peers:
#   - match:                       # all that is given; * stands for any text; {}: every peer
#       id: "dubbo-*"              # node id
#       annotations: { site: fra } # of an MCP sink's node
#       metadata: { ISTIO_VERSION: "1.1*" } # of an xDS node
#       identity: "spiffe://example.org/*" # of the client's certificate
#       listener: 127.0.0.1:15010  # an address of `listen`
#       sink: "mesh-*"             # name of a sink, where we dialled
#     as: dubbo                    # or istio, envoy, grpc; default: by what it says of itself
#     namespaces: [shop, "team-*"] # default: all
#     labels: { tier: web }        # that a resource must have; default: {}
#     revision: canary            # default: what an istiod says of itself
#     wave: 1

# Further files with services: files, folders (their *.yaml, *.yml, *.json) and patterns, relative to this file,
# as in [services/, "teams/*/services.yaml"]; and servers to pull from, as in ["xds://tier-a.example:15010"]. Default: [].
# include:
#   - xds: tier-b.example:15012    # tls, tokenFile, proxy, headers as of a sink
#     tls: true
#     namespaces: [shop]           # that it may fill; default: all

# What services get that do not say it themselves.
# defaults:
#   namespace: default
#   domain: svc.cluster.local
#   exportTo: ["*"]

# Our name to peers. Default: the host's name.
# instance: edge-1

# push:
#   quiet: 100ms                   # a change waits until the files have been quiet for this long
#   max: 1s                        # but never longer than this
#   guard: 0.5                     # a load that removes this share of what is published, or more, waits for a person
#   waves: # where `peers` or `sinks` name more than one
#     advance: auto # or manual: a change leaves a wave by `pinnace snapshots promote`
#     hold: 30s # how long a wave has a change, from its last ACK on, before the next gets it
#   rollback: "off" # or auto: when a peer refuses a change, its wave goes back to what it ACKed last

# An istiod never refuses; ask it what it holds, and count a difference as a refusal. One, or a list. Default: none.
# verify:
#   istiod: http://127.0.0.1:15114 # its monitoring port
#   node: "*" # the node id under which it dials us
#   tokenFile: tokens/istiod # sent as a bearer token; default: none
#   every: 1m # how often it is asked while nothing changes
#   within: 5s # how long a difference may last before it counts

# Alerts are posted here as JSON, when they begin and when they end. Default: nowhere.
# alerts:
#   webhook: "https://alerts.example/${SITE}"
#   tokenFile: tokens/alerts # sent as a bearer token; default: none

# What Envoys are told that Pinnace serves directly.
# envoy:
#   bind: 127.0.0.1                # that their listeners bind to; off loopback such an Envoy is an open proxy
#   portOffset: 0                  # added to the port of a service to get that of its listener
#   trustedCa: /etc/ssl/certs/ca-certificates.crt # on the Envoy's machine: who vouches for endpoints with subjectAltNames

# watch:
#   poll: 5s                       # how often files are compared even without an event

# limits:
#   file: 32MiB                    # largest included file
#   message: 16MiB                 # largest message taken from a peer
#   connections: 20000             # of all listeners and the receiver; docs/limits.md explains each
#   connectionsPerAddress: 10000   # of one address to one port
#   handshakes: 1000               # connections of one port that are not ready yet
#   handshakeTime: 5s              # for TLS and the HTTP/2 preface
#   firstRequest: 30s              # to the first stream, and to its first message
#   streams: 1000                  # of one connection
#   requests: 1000                 # a second, of one connection
#   inbound: 8MiB                  # a second, of one connection
#   resets: 100                    # frames a second
#   settings: 10                   # frames a second
#   pings: 20                      # frames a second
#   emptyFrames: 200               # frames a second
#   continuations: 16              # frames of one header block
#   headers: 64KiB                 # of one request
#   types: 200                     # of one stream
#   names: 100000                  # of one subscription
#   unacked: 600s                  # for the answer to a push; 0s: no limit
#   stalled: 60s                   # that a peer may take nothing of a response
#   adminConnections: 256          # of the admin listener; a quarter for one address

# Health, metrics and status over HTTP; false: none.
# admin:
#   address: 127.0.0.1:15014       # the default
#   tls: tls/admin                 # tls, tokens, jwt as of a listener; default: plaintext
#   allow: [{ identity: ops.example.org, act: true }] # act: actions too; default: reading is free on loopback

# log:
#   level: info                    # debug, info, warn, error
#   format: text                   # or json: a line of JSON each

# mcp:
#   unknownCollection: empty       # answer to a request for a collection that is not served; or error
