# Routes by path and metadata. Every call is a POST, so Pinnace evaluates method matches itself.
services:
  - name: orders
    namespace: shop
    hosts: [orders.example.com]
    ports: [443/GRPC, 8443/GRPC, 9000]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
    subsets: { v1: { version: v1 }, v2: { version: v2 } }
  - name: bills
    namespace: shop
    hosts: [bills.example.com]
    ports: [444/GRPC]
    endpoints: [192.0.2.3]
virtualServices:
  shop/orders-routes:
    hosts: [orders.example.com]
    http:
      - match:
          - { uri: { exact: /shop.Orders/Put }, headers: { x-user: { exact: alice } } }
          - { uri: { prefix: /shop.Orders/ }, headers: { x-debug: {}, x-tenant: { prefix: eu- } } }
        route: [{ destination: { host: orders.example.com, subset: v2 } }]
        timeout: { seconds: 2, nanos: 500000000 }
      - match: [{ method: { exact: GET } }]
        route: [{ destination: { host: never.example.com } }]
      - match: [{ uri: { regex: "/shop\\.(Orders|Bills)/.*" }, method: { regex: "P.*" }, port: 443 }]
        route:
          - { destination: { host: bills.example.com, port: { number: 444 } }, weight: 1 }
          - { destination: { host: orders.example.com, subset: v1 }, weight: 2 }
          - { destination: { host: bills.example.com, port: { number: 444 } }, weight: 3 }
      - route: [{ destination: { host: orders.example.com } }]
