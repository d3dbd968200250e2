# DestinationRule settings that are not served to Envoy.
services:
  - { name: meshed, ports: [80/HTTP], endpoints: [192.0.2.1] }
  - { name: secret, ports: [80/HTTP], endpoints: [192.0.2.2] }
  - { name: near, ports: [80/HTTP], endpoints: [192.0.2.3] }
  - { name: anywhere, hosts: ["*.example.com"], ports: [80/HTTP], resolution: NONE }
  - { name: bare, ports: [80/HTTP], endpoints: [192.0.2.4] }
destinationRules:
  default/meshed:
    host: meshed
    trafficPolicy: { tls: { mode: ISTIO_MUTUAL }, tunnel: { targetHost: a.example.com, targetPort: 443 } }
  default/secret:
    host: secret
    trafficPolicy: { tls: { mode: MUTUAL, credentialName: ours } }
  default/near:
    host: near
    trafficPolicy:
      loadBalancer: { simple: RANDOM, localityLbSetting: { distribute: [{ from: eu, to: { us: 100 } }] }, warmup: { duration: { seconds: 1 } } }
      outlierDetection: { consecutiveErrors: 3, outlierDetectionHttpErrorCodes: [429], failurePercentageThreshold: { value: 10 } }
  default/anywhere:
    host: "*.example.com"
    trafficPolicy: { loadBalancer: { consistentHash: { httpHeaderName: x-user } } }
  default/bare:
    host: bare
    trafficPolicy: { tls: { mode: MUTUAL }, loadBalancer: { consistentHash: { httpHeaderName: "a b", maglev: { tableSize: 100 } } }, connectionPool: { tcp: { connectTimeout: {} }, http: { http2KeepAlive: { interval: { seconds: 1 } } } } }
