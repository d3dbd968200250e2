# Routes to other services. Traffic for a missing host, port or subset goes to the remaining targets
# or to an empty cluster, because clients would wait for a missing cluster.
services:
  - name: orders
    namespace: shop
    hosts: [orders.example.com]
    ports: [443/GRPC]
    endpoints: [{ address: 192.0.2.1, labels: { version: v1 } }]
    subsets: { v1: { version: v1 } }
  - name: bills
    namespace: shop
    hosts: ["*.bills.example.com", bills.example.com]
    ports: [444/GRPC]
    endpoints: [{ address: 192.0.2.2, labels: { version: v1 } }]
    subsets: { v1: { version: v1 } }
  - name: hidden
    namespace: shop
    hosts: [hidden.example.com]
    ports: [443/GRPC]
    endpoints: [192.0.2.3]
    exportTo: ["~"]
virtualServices:
  shop/orders-routes:
    hosts: [orders.example.com]
    http:
      - match: [{ uri: { prefix: /never } }]
        route: [{ destination: { host: nowhere.example.com } }]
      - match: [{ uri: { prefix: /hidden } }]
        route: [{ destination: { host: hidden.example.com } }]
      - match: [{ uri: { prefix: /bills } }]
        route: [{ destination: { host: bills.example.com, subset: v1 } }]
      - match: [{ uri: { prefix: /v9 } }]
        route: [{ destination: { host: bills.example.com, subset: v9 } }]
      - match: [{ uri: { prefix: /port } }]
        route: [{ destination: { host: bills.example.com, port: { number: 81 } } }]
      - route:
          - { destination: { host: orders.example.com, subset: v1 }, weight: 90 }
          - { destination: { host: unknown.example.com }, weight: 10 }
