# Matches that gRPC clients cannot evaluate are omitted with a finding.
services:
  - name: orders
    namespace: shop
    hosts: [orders.example.com]
    ports: [443/GRPC]
    endpoints: [{ address: 192.0.2.1, labels: { version: v1 } }]
    subsets: { v1: { version: v1 } }
  - name: closed
    namespace: shop
    hosts: [closed.example.com]
    ports: [443/GRPC]
    endpoints: [192.0.2.1]
virtualServices:
  shop/orders-routes:
    hosts: [orders.example.com]
    http:
      - match:
          - { uri: { regex: "/shop(?=Orders)" } }
          - { headers: { token-bin: { exact: x } } }
          - { authority: { exact: orders.example.com } }
          - { headers: { User-Agent: { prefix: grpc } } }
          - { headers: { content-type: { prefix: application/grpc } } }
          - { headers: { content-type: { exact: application/grpc } } }
          - { headers: { te: { exact: trailers } } }
          - { headers: { grpc-timeout: {} } }
          - { headers: { host: { exact: orders.example.com } } }
          - { headers: { connection: {} } }
          - { uri: { exact: /shop.Orders/Get } }
        route: [{ destination: { host: orders.example.com, subset: v1 } }]
      - match: [{ headers: { x-a: { regex: "a**" } } }]
        route: [{ destination: { host: orders.example.com } }]
      - route:
          - { destination: { host: orders.example.com, subset: v3 } }
  shop/closed-routes:
    hosts: [closed.example.com]
    http:
      - match: [{ method: { exact: GET } }]
        route: [{ destination: { host: closed.example.com } }]
