# version 03c7afa54986258e
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: orders
  namespace: edge
spec:
  hosts:
    - orders.edge.mesh.example.org
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 10.0.0.1
  exportTo:
    - '.'
---
# version 54bc7e93ae69c12f
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: billing
  namespace: shop
spec:
  hosts:
    - billing.shop.mesh.example.org
  ports:
    - number: 80
      protocol: HTTP
      name: http-80
  location: MESH_EXTERNAL
  resolution: STATIC
  endpoints:
    - address: 10.0.0.1
  exportTo:
    - '*'
