image:
  # Required. Build packaging/Containerfile and push it to your registry.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  # "sha256:…". It replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

replicas: 2

# The Leases that a replica renews. `source` renews one for each edge, every 5 s. `replica` renews
# one for each pod, so idle edges cause no writes. Choose `replica` for a new installation.
liveness: source

# Lets sites join with `pinnace invite` and `pinnace join`. It also takes the keys of Pinnace's
# `receive.enrol`, such as trustDomain.
enrol:
  enabled: false

receive:
  # Required without enrol. The edges with a certificate from tls.ca that may connect, with any
  # grants, as in Pinnace's `receive.from`:
  #   - { source: "spiffe://example.org/edge/fra", namespaces: [fra] }
  from: []
  # `endpoints` lets several sites serve one host. Default: the first site gets the host.
  merge: ""
  # With merge, how long a disconnected site's endpoints stay in hosts that other sites also serve,
  # such as 2m. At least 5s. Default: forever.
  withdrawAfter: ""

# Carries the mesh's connections to sites behind NAT; see docs/reference/tunnel.md. It also takes the keys of
# Pinnace's `receive.tunnel`, such as portsPerSite. The address is that of the pod.
tunnel:
  enabled: false
  # All sites share these ports. Each port of each endpoint takes one.
  ports: 21000-21999
  # `ambient` puts the pods into Istio's ambient mesh. Those ports then require mutual TLS, and admit
  # only each site's callers. Also set trustDomain if the mesh's is not cluster.local.
  mesh: ""
  networkPolicy:
    enabled: true
    # `from` lists the NetworkPolicy peers that may connect to those ports. Default: the pods in
    # `namespaces`; without those, it is required. It does not apply to clients in the ambient mesh.
    # from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: shop } } }]

# Creates the ServiceAccount RELEASE-viewer, which may only read, for `pinnace check --files`; see
# docs/git.md. It needs enrol.
preview:
  enabled: false

statusPage:
  # A Secret in the release namespace with the key `token`. Every pod accepts that token for reading
  # the status page, the admin API and the metrics. It permits no actions.
  existingSecret: ""

# Required: either existingSecret, or cert, key and ca.
tls:
  # A Secret in the release namespace with tls.crt, tls.key and ca.crt.
  existingSecret: ""
  # The receiver's certificate and key, in PEM format.
  cert: ""
  key: ""
  # The CA that signs the edges' certificates, in PEM format.
  ca: ""

# The namespaces that the receiver may write to. They must exist. An empty list allows all.
namespaces: []

# The Istio kinds that the receiver requests and may write. The default is what Pinnace generates
# from `services`.
kinds: [ServiceEntry, VirtualService, DestinationRule]

# Allows reading Services and their EndpointSlices. The receiver can then warn when a host collides
# with one, and give the machines the traffic of a moving service while no pod is ready.
readServices: true

# With `namespaces`, adds a ClusterRole that may list one of istiod's Leases, which shows whether the
# mesh has ambient mode. Without it, a new service with TLS may wait 65 s for istiod to say so.
readIstioLease: false

# Further Pinnace settings, such as `log`, `limits`, `push.stagePause` or `admin.allow`.
config: {}

# The container's ports.
ports:
  receive: 9901
  admin: 15014

# The Service that edges connect to. A load balancer must pass TLS through.
service:
  type: ClusterIP
  port: 9901
  # With type NodePort or LoadBalancer. 0 lets Kubernetes choose.
  nodePort: 0
  loadBalancerSourceRanges: []
  annotations: {}
  labels: {}
  # Any field of the Service's spec, such as loadBalancerClass or externalTrafficPolicy. It replaces
  # the chart's own field of that name.
  spec: {}

resources:
  requests: { cpu: 100m, memory: 256Mi }
  limits: { memory: 1Gi }

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: { type: RuntimeDefault }

# The receiver stays outside the mesh, unless tunnel.mesh is set.
podLabels:
  sidecar.istio.io/inject: "false"
  istio.io/dataplane-mode: none
podAnnotations: {}

# The replicas are spread over these node labels where possible.
topologyKeys: [kubernetes.io/hostname, topology.kubernetes.io/zone]
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""

# For variables and files that `config` refers to.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
