# Faults, retries, header hashing and a request limit are served. Features that some libraries lack
# produce findings.
services:
  - name: orders
    hosts: [orders.example.com]
    ports: [443/GRPC]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 }, weight: 2 }
      - { address: 192.0.2.2, labels: { version: v2 } }
    subsets: { v1: { version: v1 } }
virtualServices:
  default/orders-routes:
    hosts: [orders.example.com]
    http:
      - match: [{ uri: { prefix: /fault }, ignoreUriCase: true }]
        fault: { delay: { fixedDelay: { seconds: 1 }, percentage: { value: 50 } }, abort: { grpcStatus: UNAVAILABLE, percentage: { value: 1 } } }
        route: [{ destination: { host: orders.example.com } }]
      - match: [{ uri: { prefix: /retry } }]
        retries: { attempts: 2, retryOn: "unavailable,gateway-error,503", perTryTimeout: { seconds: 1 }, backoff: { nanos: 50000000 } }
        route: [{ destination: { host: orders.example.com, subset: v1 }, headers: { request: { set: { x-a: "1" } } } }]
      - match: [{ uri: { prefix: /usual } }]
        retries: { attempts: 2 }
        mirror: { host: orders.example.com }
        route: [{ destination: { host: orders.example.com } }]
      - match: [{ uri: { prefix: /moved } }]
        redirect: { uri: /there }
      - match: [{ withoutHeaders: { x-debug: {}, x-user: { exact: anna } } }]
        route: [{ destination: { host: orders.example.com } }]
      - match: [{ queryParams: { q: { exact: a } } }]
        route: [{ destination: { host: orders.example.com } }]
      - match: [{ uri: { prefix: /tls }, scheme: { exact: https } }, { uri: { prefix: /agent }, withoutHeaders: { user-agent: { prefix: a } } }]
        route: [{ destination: { host: orders.example.com } }]
      - route: [{ destination: { host: orders.example.com } }]
destinationRules:
  default/a-orders:
    host: orders.example.com
    trafficPolicy:
      connectionPool: { http: { http2MaxRequests: 100, maxRetries: 3 } }
      loadBalancer: { consistentHash: { httpHeaderName: X-User, minimumRingSize: 128 } }
      outlierDetection: { consecutive5xxErrors: { value: 5 } }
      tls: { mode: SIMPLE }
