# version f116fef3188238ef
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: billing
  namespace: shop
  labels:
    team: money
  annotations:
    owner: money@example.com
spec:
  hosts:
    - billing.shop.example.com
  addresses:
    - 240.0.0.10
  ports:
    - number: 80
      protocol: HTTP
      name: http
      targetPort: 8080
  location: MESH_INTERNAL
  resolution: STATIC
  endpoints:
    - address: 10.0.0.7
      ports:
        http: 9080
      labels:
        app: billing
        version: v1
      network: edge
      locality: eu/fra/a
      weight: 5
      serviceAccount: billing
  exportTo:
    - '.'
  subjectAltNames:
    - spiffe://cluster.local/ns/shop/sa/billing
