# Every port can be dialled. The default is the first gRPC port.
services:
  - name: orders
    namespace: shop
    hosts: [orders.shop.example.com]
    ports: [80/HTTP, 9000, "443:8443/GRPC", { name: second, number: 444, protocol: HTTP2 }]
    endpoints:
      - 192.0.2.1
      - { address: 192.0.2.2, ports: { grpc-443: 9443 } }
