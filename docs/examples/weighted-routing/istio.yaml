apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: orders, namespace: shop }
spec:
  hosts: [orders.shop.example.com]
  location: MESH_INTERNAL
  resolution: STATIC
  ports: [{ number: 80, name: http, protocol: HTTP }]
  endpoints:
    - { address: 192.0.2.11, ports: { http: 8080 }, labels: { version: v1 } }
    - { address: 192.0.2.12, ports: { http: 8080 }, labels: { version: v2 } }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: orders, namespace: shop }
spec:
  host: orders.shop.example.com
  subsets:
    - { name: v1, labels: { version: v1 } }
    - { name: v2, labels: { version: v2 } }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: orders, namespace: shop }
spec:
  hosts: [orders.shop.example.com]
  http:
    # Requests with this header always go to v2, regardless of the weights.
    - match: [{ headers: { x-version: { exact: v2 } } }]
      route: [{ destination: { host: orders.shop.example.com, subset: v2 } }]
    - route:
        - { destination: { host: orders.shop.example.com, subset: v1 }, weight: 90 }
        - { destination: { host: orders.shop.example.com, subset: v2 }, weight: 10 }
