# One rule holds trafficPolicy, tls, failover and the subsets.
services:
  - name: alone
    ports: [5432]
    endpoints: [192.0.2.1]
    trafficPolicy: { connection_pool: { tcp: { tcp_keepalive: { time: 1m30s } } } }
  - name: ledger
    hosts: [db.vendor.example]
    ports: ["6379:6380/TCP", 443/HTTPS]
    tls: true
    trafficPolicy: { connectionPool: { tcp: { tcpKeepalive: { time: 60s } } } }
  - name: all
    hosts: [api.vendor.example]
    ports: ["80:443/HTTP", "81:8443/HTTP", 443/HTTPS]
    endpoints:
      - { address: 192.0.2.1, locality: eu, labels: { version: v1 } }
      - { address: 192.0.2.2, locality: us, labels: { version: v1 } }
    subsets: { v1: { version: v1 } }
    failover: [eu]
    minHealthy: 30%
    tls: true
    trafficPolicy:
      loadBalancer: { simple: RANDOM }
      outlierDetection: { consecutiveLocalOriginFailures: 2, maxEjectionPercent: 0 }
      portLevelSettings:
        - { port: { number: 81 }, connectionPool: { tcp: { maxConnections: 5 } } }
        - port: { number: 443 }
          outlierDetection: { splitExternalLocalOriginErrors: false, consecutive5xxErrors: 3 }
  # Without a standby there are no priorities, but the written field still needs its defaults.
  - name: no-standby
    ports: [80/HTTP]
    endpoints: [{ address: 192.0.2.1, locality: eu }]
    failover: [eu]
    trafficPolicy: { outlierDetection: { consecutiveLocalOriginFailures: 2 } }
  # Port settings would drop proxyProtocol.
  - name: whole-host
    hosts: [mail.vendor.example]
    ports: ["25:465/TCP"]
    tls: true
    trafficPolicy: { proxyProtocol: { version: V2 } }
  - name: warned
    hosts: [pay.vendor.example]
    ports: ["80:8443/HTTP", 443/HTTPS]
    tls: true
    trafficPolicy:
      retryBudget: { percent: 10 }
      outlierDetection: { consecutiveErrors: 3 }
      portLevelSettings: [{ port: { number: 8443 }, loadBalancer: { simple: RANDOM } }]
