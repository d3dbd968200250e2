apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: billing, namespace: shop }
spec:
  hosts: [billing.shop.example.com]
  location: MESH_INTERNAL
  resolution: STATIC
  ports: [{ number: 80, name: http, protocol: HTTP }]
  endpoints: [{ address: 192.0.2.71, ports: { http: 8080 } }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: billing, namespace: shop }
spec:
  hosts: [billing.shop.example.com]
  http:
    # Only requests with the x-trouble header get a fault.
    - match: [{ headers: { x-trouble: { exact: abort } } }]
      fault: { abort: { httpStatus: 503, percentage: { value: 100 } } }
      route: [{ destination: { host: billing.shop.example.com } }]
    - match: [{ headers: { x-trouble: { exact: delay } } }]
      fault: { delay: { fixedDelay: 500ms, percentage: { value: 100 } } }
      route: [{ destination: { host: billing.shop.example.com } }]
    - route: [{ destination: { host: billing.shop.example.com } }]
