# A host with capital letters keeps its split and yields one domain.
services:
  - name: orders
    namespace: shop
    hosts: [Orders.Shop.Example.com]
    ports: [80/HTTP, 443/TLS]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
    split: { v1: 100, v2: 0 }
