# With subjectAltNames, Envoy originates TLS unless clients already use TLS on that port.
envoy: { trustedCa: /etc/mesh/ca.pem }
services:
  - name: orders
    hosts: [orders.example.com]
    ports: [80/HTTP, 81/GRPC, 82/TCP, 443/TLS]
    endpoints: [192.0.2.1]
    subjectAltNames: ["spiffe://example.org/ns/shop/sa/orders", orders.example.com]
  - name: any
    hosts: ["*.any.example.com"]
    resolution: DYNAMIC_DNS
    ports: [80/HTTP]
    subjectAltNames: [any.example.com]
