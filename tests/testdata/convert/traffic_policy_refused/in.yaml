# Istio's validation, and the fields that other keys own.
services:
  - { name: empty, ports: [80/HTTP], tls: { sni: a.example }, trafficPolicy: {} }
  - name: unreadable
    ports: [80/HTTP]
    trafficPolicy:
      connectionPool: { tcpKeepalive: { time: 60s }, tcp: { connectTimeout: 5 } }
      loadBalancer: { simple: RANDOM, consistentHash: { useSourceIp: true } }
  - name: invalid
    ports: [80/HTTP]
    trafficPolicy:
      outlierDetection: { maxEjectionPercent: 101, consecutiveLocalOriginFailures: 2 }
      portLevelSettings: [{ connectionPool: { tcp: { maxConnections: -1 } } }]
  - name: owned
    hosts: [api.vendor.example]
    ports: [80/HTTP]
    endpoints: [{ address: 192.0.2.1, locality: eu }]
    failover: [eu]
    tls: true
    trafficPolicy:
      tls: { mode: DISABLE }
      loadBalancer: { localityLbSetting: { enabled: false } }
      portLevelSettings:
        - { port: { number: 80 }, tls: { mode: SIMPLE }, loadBalancer: { zoneAwareLbSetting: {} } }
