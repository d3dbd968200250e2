apiVersion: networking.istio.io/v1
kind: Gateway
metadata: { name: edge, namespace: istio-system }
spec:
  selector: { istio: ingressgateway }
  servers:
    - port: { number: 443, name: https, protocol: HTTPS }
      hosts: ["shop/www.example.com"]
      tls: { mode: SIMPLE, credentialName: www-example-com }
    - port: { number: 80, name: http, protocol: HTTP }
      hosts: ["shop/www.example.com"]
      tls: { httpsRedirect: true }
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: www, namespace: shop }
spec:
  hosts: [www.shop.example.com]
  location: MESH_INTERNAL
  resolution: STATIC
  ports: [{ number: 80, name: http, protocol: HTTP }]
  endpoints: [{ address: 192.0.2.31, ports: { http: 8080 } }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: www, namespace: shop }
spec:
  hosts: [www.example.com]
  gateways: [istio-system/edge]
  http:
    - match: [{ uri: { prefix: /old/ } }]
      redirect: { uri: /new/, redirectCode: 301 }
    - route: [{ destination: { host: www.shop.example.com } }]
