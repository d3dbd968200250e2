# HTTP on a port is routed by host. HTTP/2 and gRPC ports use HTTP/2 upstream.
services:
  - name: orders
    ports: [80/HTTP, 50051/GRPC]
    endpoints: [192.0.2.1, { address: 192.0.2.2, weight: 3 }, "2001:db8::1"]
  - name: billing
    namespace: shop
    hosts: [billing.shop.example.com, pay.example.com]
    addresses: [240.0.0.10, "fd00::7", 240.1.0.0/16]
    ports: ["80:8080/HTTP2"]
    endpoints: [192.0.2.3]
    aliases: [billing-provider]
  - name: any
    hosts: ["*.any.example.com"]
    resolution: STATIC
    ports: [80/HTTP]
    endpoints: [192.0.2.4]
