# Traffic policies of DestinationRules.
services:
  - name: limits
    ports: [80/HTTP, 81/GRPC, 5432/TCP]
    endpoints: [192.0.2.1, 192.0.2.2]
  - { name: least, ports: [80/HTTP], endpoints: [192.0.2.3, 192.0.2.4] }
  - { name: hashed, ports: [80/HTTP, 5432/TCP, 443/TLS], endpoints: [{ address: 192.0.2.5, labels: { version: v1 } }, 192.0.2.6], split: { v1: 100 } }
  - { name: cookie, ports: [80/HTTP], endpoints: [192.0.2.7] }
  - { name: query, ports: [80/HTTP], endpoints: [192.0.2.8] }
  - { name: secure, hosts: [secure.example.com], ports: ["80:443/HTTP", "81:444/HTTP2", "82:445/TCP"], endpoints: [secure.example.com] }
  - { name: mutual, ports: [80/HTTP], endpoints: [192.0.2.9], subjectAltNames: [a.example.com] }
  - { name: blind, ports: [80/HTTP], endpoints: [192.0.2.10] }
  - { name: plain, ports: [80/HTTP], endpoints: [192.0.2.11], subjectAltNames: [a.example.com] }
  - { name: through, ports: [80/HTTP], endpoints: [192.0.2.12] }
  - { name: proxied, ports: [80/HTTP], endpoints: [192.0.2.13] }
destinationRules:
  default/limits:
    host: limits
    trafficPolicy:
      connectionPool:
        tcp:
          maxConnections: 10
          connectTimeout: { seconds: 3 }
          tcpKeepalive: { probes: 3, time: { seconds: 60 }, interval: { seconds: 10 } }
          maxConnectionDuration: { seconds: 600 }
          idleTimeout: { seconds: 120 }
        http:
          http1MaxPendingRequests: 11
          http2MaxRequests: 12
          maxRequestsPerConnection: 13
          maxRetries: 14
          idleTimeout: { seconds: 30 }
          h2UpgradePolicy: UPGRADE
          maxConcurrentStreams: 15
          http2KeepAlive: { interval: { seconds: 20 }, timeout: { seconds: 5 } }
      outlierDetection:
        consecutive5xxErrors: { value: 7 }
        consecutiveGatewayErrors: { value: 0 }
        interval: { seconds: 5 }
        baseEjectionTime: { seconds: 15 }
        maxEjectionPercent: 50
        minHealthPercent: 20
        splitExternalLocalOriginErrors: true
        consecutiveLocalOriginFailures: { value: 4 }
      retryBudget: { percent: { value: 25 }, budgetInterval: { seconds: 10 } }
  default/least:
    host: least
    trafficPolicy:
      loadBalancer: { simple: LEAST_CONN, warmup: { duration: { seconds: 30 }, minimumPercent: { value: 5 }, aggression: { value: 2 } } }
      connectionPool: { http: { useClientProtocol: true } }
  default/a-hashed:
    host: hashed
    trafficPolicy:
      loadBalancer: { consistentHash: { httpHeaderName: x-user } }
      portLevelSettings:
        - { port: { number: 5432 }, loadBalancer: { consistentHash: { useSourceIp: true, maglev: { tableSize: 5003 } } } }
        - { port: { number: 443 }, loadBalancer: { simple: RANDOM } }
  default/cookie:
    host: cookie
    trafficPolicy:
      loadBalancer:
        consistentHash: { httpCookie: { name: who, path: /, ttl: { seconds: 0 }, attributes: [{ name: SameSite, value: Strict }] }, ringHash: { minimumRingSize: 64 } }
  default/query:
    host: query
    trafficPolicy: { loadBalancer: { consistentHash: { httpQueryParameterName: who }, warmupDurationSecs: { seconds: 10 } } }
  default/secure:
    host: secure.example.com
    trafficPolicy:
      tls: { mode: SIMPLE, caCertificates: /etc/ours/ca.pem, subjectAltNames: [secure.example.com], caCrl: /etc/ours/crl.pem }
      portLevelSettings:
        - { port: { number: 81 }, tls: { mode: SIMPLE, sni: other.example.com } }
        - { port: { number: 82 }, tls: { mode: SIMPLE } }
  default/mutual:
    host: mutual
    trafficPolicy: { tls: { mode: MUTUAL, clientCertificate: /etc/ours/tls.crt, privateKey: /etc/ours/tls.key, caCertificates: system } }
  default/blind:
    host: blind
    trafficPolicy: { tls: { mode: SIMPLE, insecureSkipVerify: { value: true } } }
  default/plain:
    host: plain
    trafficPolicy: { tls: { mode: DISABLE } }
  default/through:
    host: through
    trafficPolicy: { loadBalancer: { simple: PASSTHROUGH } }
  default/proxied:
    host: proxied
    trafficPolicy: { proxyProtocol: { version: V2 }, tls: { mode: SIMPLE } }
