# The first catch-all route applies, and all calls go to its largest share.
services:
  - { name: orders, ports: [50051/GRPC], endpoints: [192.0.2.1] }
  - { name: orders-next, ports: [50051/GRPC], endpoints: [192.0.2.2] }
  - { name: billing, ports: [50051/GRPC], endpoints: [192.0.2.3] }
  - { name: ledger, ports: [20880/TCP], endpoints: [192.0.2.4] }
virtualServices:
  default/orders:
    hosts: [orders.default.svc.cluster.local]
    http:
      - match: [{ headers: { x-canary: { exact: "1" } } }]
        route: [{ destination: { host: orders-next.default.svc.cluster.local } }]
      - route:
          - { destination: { host: orders.default.svc.cluster.local }, weight: 10 }
          - { destination: { host: orders-next.default.svc.cluster.local }, weight: 90 }
        timeout: { seconds: 3, nanos: 0 }
  default/billing:
    hosts: [billing.default.svc.cluster.local]
    http:
      - match: [{ uri: { prefix: /billing.Admin/ } }]
        route: [{ destination: { host: orders.default.svc.cluster.local } }]
  default/ledger:
    hosts: [ledger.default.svc.cluster.local]
    tcp:
      - route: [{ destination: { host: ledger.default.svc.cluster.local, subset: gone } }]
