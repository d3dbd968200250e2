# A host with capital letters keeps its split and can be dialled as written or in lower case.
services:
  - name: orders
    namespace: shop
    hosts: [Orders.Shop.Example.com]
    ports: [443/GRPC]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
    split: { v1: 100, v2: 0 }
