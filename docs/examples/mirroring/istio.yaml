apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: search, namespace: shop }
spec:
  hosts: [search.shop.example.com]
  location: MESH_INTERNAL
  resolution: STATIC
  ports: [{ number: 80, name: http, protocol: HTTP }]
  endpoints: [{ address: 192.0.2.61, ports: { http: 8080 } }]
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: search-next, namespace: shop }
spec:
  hosts: [search-next.shop.example.com]
  location: MESH_INTERNAL
  resolution: STATIC
  ports: [{ number: 80, name: http, protocol: HTTP }]
  endpoints: [{ address: 192.0.2.62, ports: { http: 8080 } }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: search, namespace: shop }
spec:
  hosts: [search.shop.example.com]
  http:
    - route: [{ destination: { host: search.shop.example.com } }]
      # Copies every request to search-next and discards its response.
      mirrors:
        - { destination: { host: search-next.shop.example.com }, percentage: { value: 100 } }
